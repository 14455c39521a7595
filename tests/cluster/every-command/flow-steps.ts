import { ID, type Runner } from "./runner.ts";

export async function runFlows(r: Runner): Promise<void> {
  const jobs = { gate: { approve: "Ship it?" }, ship: { run: "echo shipped", after: "gate" } };
  await Bun.write(r.lab.path("release.yaml"), JSON.stringify({ name: "release", jobs }));

  const approved = await r.nl("flow run -q release.yaml", ID);
  await r.nl("flow ls", "release");
  await r.nl(`approve --yes --flow ${approved}`, "approved");
  await r.nl(`flow wait ${approved}`, "completed");

  const rejected = await r.nl(`flow rerun -q ${approved}`, ID);
  await r.nl(`reject --yes --flow ${rejected}`, "rejected");
  await r.nl(`flow show ${rejected}`, /gate.*rejected/);

  const cancelled = await r.nl("flow run -q release.yaml", ID);
  await r.nl(`flow cancel ${cancelled}`, /gate +cancelled/);
}

/** The schedules are due on leap days only, so that they start nothing by themselves. */
export async function manageSchedules(r: Runner): Promise<void> {
  const crontab = { stdin: "0 3 29 2 * echo imported\n" };
  await Bun.write(r.lab.path("cron.yaml"), await r.nl("schedule import -", "0 3 29 2 *", crontab));
  await r.nl("apply -f cron.yaml", "echo-imported");
  await r.nl(
    ["schedule", "add", "leap", "--cron", "0 4 29 2 *", "--driver", "auto", "--", "echo", "leapt"],
    "leap",
  );
  await r.nl("schedule next leap 1 --after 2030-01-01", "2032-02-29");
  await r.nl("schedule export leap", 'cron: "0 4 29 2 *"');
  await r.nl("schedule edit leap", /changed +schedule +leap +timezone/, {
    env: { EDITOR: "sed -i 's|timezone: .*|timezone: Europe/London|'" },
  });
  await r.nl("schedule run leap --follow", "leapt");
  await r.nl("schedule backfill leap --from 2024-02-29 --to 2024-02-29 --wait", "completed");
  await r.nl("schedule history leap", /2024-02-29.*completed/);
  await r.nl("schedule pause leap", "paused");
  await r.nl("schedule get leap", "paused");
  await r.nl("schedule resume leap", "resumed");
  await r.nl("schedule ls", /imported +0 3 29 2.*leap +0 4 29 2 \* +\d{4}-02-29/s);
  await r.remove("schedule rm leap", '"leap"', () => r.client.listSchedules());
  await r.nl("schedule changes leap", /2 .* removed/);
  await r.nl("schedule undo leap", /created +schedule +leap/);
  await r.nl("schedule rm leap", "nl schedule undo leap");
}

export async function manageTemplates(r: Runner): Promise<void> {
  await Bun.write(r.lab.path("greet.yaml"), "parameters: [{name: who}]\nrun: echo hello ${who}\n");
  await r.nl("template apply greet.yaml", "greet");
  await r.nl("template get greet", "name: who");
  await r.nl("template render greet -p who=you", "you");
  await r.nl("template ls", /^greet /m);
  await r.remove("template rm greet", '"greet"', () => r.client.listTemplates());
}
