import type { Client } from "../../engine/client/client.ts";
import { alertText } from "../../engine/ui/view/schedule-text.ts";
import { firstArgument, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import type { World } from "../cli/world.ts";
import { usingClient } from "../connection/with-client.ts";
import { newId } from "../jobs/new-id.ts";
import { readParameters, TYPE_ARGS } from "../templates/type-flags.ts";
import { printRemarksOfJobs } from "./print-remarks.ts";
import { awaitRun } from "./wait-for-run.ts";

export const scheduleRun = command({
  name: "run",
  summary: "Run a schedule now and print the job ids; regular runs are unaffected",
  operation: {
    "": "Schedules.RunSchedule",
    "--param": "Schedules.PutSchedule",
    "--previous-result": "Schedules.PutSchedule",
    "--unset-previous-result": "Schedules.PutSchedule",
  },
  examples: [
    "nl schedule run nightly",
    "nl schedule run etl -p region=us",
    "nl schedule run nightly --follow",
    "nl schedule run orders --previous-result 5000",
  ],
  args: {
    param: { ...TYPE_ARGS.param, description: "Set a parameter for this run; may be repeated" },
    "previous-result": valueFlag("VALUE", "Replace the carried result, and start from it"),
    "unset-previous-result": switchFlag("Remove the carried result, and start without one"),
    wait: switchFlag("Wait for the run to finish; exit 0 if it completed"),
    follow: switchFlag("Like --wait, and print the output of its jobs"),
  },
  positionals: { name: "NAME", min: 1, max: 1 },
  run: usingClient(async (client, { args, world }) => {
    const name = firstArgument(args);
    const jobId = newId();
    const parameters = readParameters(args.param ?? []);
    const previousResult = args["previous-result"] ?? undefined;
    const unsetPreviousResult = args["unset-previous-result"] === true || undefined;
    const { jobIds, queuedAt } = orFail(
      await client.runSchedule(name, jobId, parameters, { previousResult, unsetPreviousResult }),
    );
    for (const id of jobIds) world.out(`${id}\n`);
    await noteStuckDependents(client, name, world);
    if (args.wait || args.follow) {
      const at = queuedAt ?? (await scheduledTime(client, name, jobIds));
      return awaitRun(client, { name, at }, { args, world });
    }
    if (args.param !== undefined) await printRemarksOfJobs(client, jobIds.slice(0, 1), world);
    if (jobIds.length === 0) {
      const history = asTyped(`nl schedule history ${name}`, world.env);
      world.err(`no job has started yet; for the reason, see: ${history}\n`);
    }
    return 0;
  }),
});

/** A manual run stands for the present, so it does not replace the run that an earlier one needs. */
async function noteStuckDependents(client: Client, name: string, world: World): Promise<void> {
  const listed = await client.listSchedules();
  const alerts = (listed.ok ? listed.value.schedules : [])
    .filter(
      ({ definition, blockedRuns }) => blockedRuns && definition?.triggers?.needs.includes(name),
    )
    .flatMap((schedule) => schedule.alerts.filter(({ kind }) => kind === "stuck"));
  for (const alert of alerts)
    world.err(`nl: this run releases no earlier one; ${alertText(alert)}\n`);
}

async function scheduledTime(
  client: Client,
  name: string,
  [id]: readonly string[],
): Promise<number> {
  const at = id === undefined ? undefined : orFail(await client.getJob(id)).job?.scheduledAt;
  if (at !== undefined) return at;
  throw nlFailure(
    "wrong_state",
    `the run of ${name} cannot be followed`,
    `nl schedule history ${name}`,
  );
}
