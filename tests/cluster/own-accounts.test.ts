import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { SYSTEMCTL } from "../integrations/ssh-host.ts";
import { isMissing } from "../support/requirements.ts";
import { type Account, createAccounts } from "./harness/accounts.ts";
import { writeBootTools } from "./harness/boot-tools.ts";
import { Lab } from "./harness/lab.ts";
import { isIsolated, isolatedCommand } from "./harness/network.ts";
import { installBinary } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/**
 * Ann owns a cluster, and Bea and Cy have personal workers. Root only creates the accounts; every
 * command runs as an ordinary user.
 */

const NAMES = ["ann", "bea", "cy"] as const;
const STEP_MILLIS = 300_000;

/** The module exists only in her virtual environment, and only she can read the key. */
const PROJECT = `python3 -m venv --without-pip .venv
echo "NAME = 'module-of-$USER'" >"$(echo .venv/lib/*/site-packages)/own.py"
(umask 077; echo "key-of-$USER" >key)
cat >report.py <<END
import os, pwd, own
print(pwd.getpwuid(os.getuid()).pw_name, own.NAME, open("key").read().strip())
END
cat >report.yaml <<END
schedules:
  report-$USER: {cron: "0 0 * * *", paused: true, team: data, here: ., run: python report.py}
END`;
const APPLY = ". .venv/bin/activate; nl apply -f report.yaml";
const UP = "nl up --nodes 1 --driver process";

const lab = new Lab();
afterAll(() => lab.close());

if (isIsolated) {
  const team = createAccounts(lab, NAMES);
  beforeAll(async () => {
    await installBinary(lab.path("bin", "nl"));
    writeBootTools(lab.path("bin"));
    await run(team.ann, UP);
    for (const name of NAMES) await run(team[name], PROJECT);
  }, STEP_MILLIS);
  describe("the first day", () => firstDay(team));
  describe("maintenance", () => maintenance(team));
  describe("changes to a user", () => userChanges(team));
  describe("services", () => services(team));
} else {
  test.skipIf(isMissing("root", "ip", "python", "sandbox"))(
    "three colleagues run their schedules under their own accounts",
    async () => {
      const command = isolatedCommand(process.execPath, "test", "--bail", import.meta.path);
      const child = Bun.spawn(command, { stdout: "ignore", stderr: "pipe" });

      const [output, code] = await Promise.all([child.stderr.text(), child.exited]);

      expect(code, output).toBe(0);
      expect(output).toContain("19 pass");
    },
    900_000,
  );
}

type Team = Record<(typeof NAMES)[number], Account>;

function step(title: string, body: () => Promise<void>): void {
  test(title, body, STEP_MILLIS);
}

/** Requires the exit code, and returns all that was printed. */
async function run(account: Account, script: string, expected = 0): Promise<string> {
  const { code, stdout, stderr } = await account.shell(script);
  expect(code, `${script}\n${stdout}${stderr}`).toBe(expected);
  return stdout + stderr;
}

function backfill(name: string, date: string): string {
  return `nl schedule backfill report-${name} --from ${date} --to ${date} --wait`;
}

async function expectReports(team: Team, date: string): Promise<void> {
  for (const name of NAMES) {
    const script = `${backfill(name, date)}; nl logs report-${name} --date ${date}`;
    expect(await run(team[name], script)).toContain(`${name} module-of-${name} key-of-${name}`);
  }
}

/** A script that starts the command of a unit. The mount exists only in this namespace. */
function installSystemd(): void {
  expect(Bun.spawnSync(["mount", "-t", "tmpfs", "none", "/run"]).success).toBe(true);
  mkdirSync("/run/systemd/system", { recursive: true });
  writeFileSync(lab.path("bin", "systemctl"), SYSTEMCTL);
  writeFileSync(lab.path("bin", "loginctl"), "#!/bin/sh\necho yes\n");
}

function firstDay(team: Team): void {
  const { ann, bea, cy } = team;

  step("the login, nl apply and a waiting job name the command", async () => {
    expect(await run(bea, "nl login ''", 2)).toContain("is empty");
    for (const name of ["bea", "cy"] as const) {
      const { stdout: link } = await ann.shell(`nl user invite ${name} --team data -q`);
      expect(await run(team[name], `nl login '${link.trim()}'`)).toContain("nl worker up");
    }

    expect(await run(bea, APPLY)).toContain("nl worker up");
    await run(bea, "nl run --here --pending-timeout 10m -- id -un >waiting 2>&1 &");
    await until("the hint", async () => /hint: .*nl worker up/.test(await run(bea, "cat waiting")));
  });

  step("nothing joins without consent, or with an invalid setting", async () => {
    expect(await run(bea, "nl worker up", 2)).toContain("run commands as bea");
    await run(bea, "nl worker up --yes --slots 0", 2);

    expect(await run(ann, "nl node ls -q")).toBe("n1\n");
  });

  step("one command starts a worker, which takes the waiting job", async () => {
    expect(await run(bea, "nl worker up --yes --slots 3")).toContain("ran a test job as bea");
    expect(await run(cy, "nl worker up --yes")).toContain("ran a test job as cy");

    await until("her job has run", () => run(bea, "cat waiting; grep -qx bea waiting"));
  });

  step("each schedule has its owner's key and modules, and one overview has all", async () => {
    for (const name of NAMES) expect(await run(team[name], APPLY)).not.toContain("no node");

    await expectReports(team, "2026-03-01");

    const overview = await run(cy, "nl schedule ls -o wide");
    for (const name of NAMES) expect(overview).toMatch(new RegExp(`report-${name} .*completed`));
    expect(await run(ann, `cat ${bea.home}/key`, 1)).toContain("Permission denied");
  });

  step("a team member repairs a run, which executes as its owner", async () => {
    await run(
      bea,
      `mv key away; if ${backfill("bea", "2026-03-02")}; then exit 1; fi; mv away key`,
    );

    await run(cy, "nl rerun report-bea --date 2026-03-02 --wait");

    const output = await run(cy, "nl logs report-bea --date 2026-03-02");
    expect(output).toContain("bea module-of-bea key-of-bea");
  });

  step("repeating the command keeps the worker, its settings and its running job", async () => {
    const job = "echo start >>starts; until test -e end; do sleep 0.2; done";
    await run(bea, `nl submit -q --here -- sh -c '${job}' >id`);
    await until("the job runs", () => run(bea, "cat starts"));

    expect(await run(bea, "nl worker up")).toContain("started w1");

    await run(bea, 'touch end; nl wait "$(cat id)"');
    expect(await run(bea, "cat starts")).toBe("start\n");
    expect(await run(bea, "crontab -l")).toMatch(/^@reboot .* --slots=3 .*\n$/);
  });

  step("a job cannot restart its worker, which would end with it", async () => {
    expect(await run(bea, "nl run --here -- nl worker up", 4)).toContain("a job cannot restart");

    await run(bea, "nl run --here -- true");
  });
}

function maintenance(team: Team): void {
  const { ann, bea, cy } = team;

  step("after a restart, a running worker returns, and so does one that cron starts", async () => {
    await run(bea, "nl node stop");
    await run(ann, `nl down; ${UP}`);
    await run(bea, `sh -c "exec $(crontab -l | cut -d' ' -f2-)" >/dev/null 2>&1 &`);

    await expectReports(team, "2026-03-03");
  });

  step("a drain names the workers on the same machine", async () => {
    expect(await run(ann, "nl drain n1 --detach; nl undrain n1")).toContain("w1 (bea), w2 (cy)");
  });

  step("the start of a drained worker names the command that ends the drain", async () => {
    await run(bea, "nl drain w1 --detach");

    expect(await run(bea, "nl worker up")).toContain("nl undrain w1");

    await run(bea, "nl undrain w1");
  });

  step("reports do not treat a personal worker as a faulty common node", async () => {
    expect(await run(ann, "nl cluster members")).toMatch(/^n1 .*\nw1 +- +personal /m);
    await run(ann, "nl run --all-nodes -- true");
    expect(await run(bea, "nl doctor")).toMatch(/jobs +run under your account/);
  });

  step("a worker that is off holds up only its owner", async () => {
    await run(cy, "nl worker down");
    await until("w2 is down", async () => /^w2 +offline/m.test(await run(ann, "nl node ls")));

    expect(await run(cy, "crontab -l")).toBe("");
    expect(await run(cy, 'nl explain "$(nl submit -q --here -- true)"')).toContain("nl worker up");
    await run(ann, "nl status; nl config reload; nl run --all-nodes -- true");
    const upgrade = await run(ann, "nl cluster upgrade");
    expect(upgrade).toContain("skipping the personal workers w1 (bea), w2 (cy)");
    expect(upgrade).not.toContain("not healthy");
    expect(await run(ann, "! nl cluster restart w2")).toContain("nl worker up");
  });

  step("a worker that has missed a CA rotation joins again", async () => {
    await run(ann, "nl certs rotate --authority");
    for (const account of [bea, cy]) await run(account, "nl certs rotate");
    const finished = await run(ann, "nl certs rotate --authority --finish");

    expect(finished).toContain("the personal worker w2 (cy)");
    expect(await run(cy, "nl worker up --yes")).toMatch(/removed w2.*joined as w3/s);
    await expectReports(team, "2026-03-04");
  });

  step("after a restore, the workers join again, in any order", async () => {
    const identity = await generateX25519Identity();
    await run(
      ann,
      `(umask 077; echo ${identity} >identity)
      nl snapshot save nl.age --recipient ${await identityToRecipient(identity)}
      nl down
      data=~/.local/share/nl/dev; mv $data $data.old
      nl snapshot restore nl.age --identity identity --nodes 1 --dir $data
      ${UP}
      test ! -e $data/resume.json || nl snapshot resume $data/resume.json`,
    );

    for (const account of [cy, bea]) {
      expect(await run(account, "nl worker up --yes")).toMatch(/joined as.*ran a test job/s);
    }

    await expectReports(team, "2026-03-05");
    const history = await run(cy, "nl schedule history report-bea");
    expect(history.match(/2026-03-0\d.*completed/g)).toHaveLength(4);
    expect(history).toMatch(/2026-03-02.*repaired/);
  });
}

function userChanges({ ann, cy }: Team): void {
  const add = "nl schedule add tidy --replace --every 24h --here -- true";
  const start = "nl schedule run tidy --wait";

  step("a promotion names the worker, and its restart names the schedules to apply", async () => {
    await run(cy, add);

    expect(await run(ann, "nl user set cy --role admin")).toMatch(/warning: .*token.*worker up/);

    expect(await run(cy, "nl worker up")).toMatch(/tidy cannot run now.*apply/);
    await run(cy, `${add}; ${start}`);
  });

  step("after a demotion, both commands say that the worker must join again", async () => {
    expect(await run(ann, "nl user set cy --role submitter")).toContain("nl worker down --remove");

    expect(await run(cy, "nl worker up", 4)).toContain("nl worker down --remove");
    await run(cy, `nl worker down --remove; nl worker up --yes; ${start}`);
  });

  step("disabling names the removed worker, and enabling the schedules that wait", async () => {
    expect(await run(ann, "nl user disable cy")).toContain("removes the personal worker");
    await until("it has left", async () => (await run(ann, "nl node ls -q | wc -l")) === "2\n");

    expect(await run(ann, "nl user enable cy")).toMatch(/tidy cannot run now.*nl worker up/);

    await run(cy, `nl worker up --yes; ${start}`);
  });
}

function services({ ann, bea, cy }: Team): void {
  step("once the machine has systemd, a user service replaces the crontab line", async () => {
    installSystemd();

    expect(await run(bea, "nl worker up")).toContain("starts at boot (systemd user service)");

    expect(await run(bea, "crontab -l; ls .config/systemd/user")).toMatch(
      /^nl-worker-\w+\.service\n$/,
    );
  });

  step("a worker is removed with its results kept, and stops even without a cluster", async () => {
    await run(bea, "nl worker down --remove");
    expect(await run(bea, "ls .config/systemd/user")).toBe("");
    expect(await run(cy, "nl logs report-bea --date 2026-03-05")).toContain("key-of-bea");
    expect(await run(ann, "nl node ls -q | wc -l")).toBe("2\n");

    await run(ann, "nl down");
    expect(await run(cy, "! nl worker down --remove")).toMatch(/stopped w.*cannot remove w/s);

    await until("no process is left", () => lab.processes().length === 0);
  });
}
