import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { chownSync, mkdirSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { runSteps } from "./harness/manual-page.ts";
import { installBinary } from "./harness/program.ts";

/** Root only gives the second machine its host name. Its node runs as an ordinary account. */

const NOBODY = 65_534;
const SETUP_MILLIS = 180_000;
const DESK = hostname();

const lab = new Lab();
const { portBase } = await LocalCluster.allocate(lab, "unused");
afterAll(() => lab.close());

const PROGRAMS = {
  systemctl: "exit 1",
  loginctl: "exit 1",
  crontab: "exit 1",
  ssh: `for command; do :; done; cd ${lab.path("spare")}
HOME=$PWD exec unshare --uts sh -ec 'hostname spare; exec "$@"' sh \\
  setpriv --reuid=${NOBODY} --regid=${NOBODY} --clear-groups sh -c "$command"`,
};

const shell = (command: string, ...expected: readonly string[]): Promise<string> =>
  runSteps([{ command, expected }], {
    cwd: lab.directory,
    env: { ...lab.env, PATH: `${lab.path("bin")}:/usr/bin:/bin` },
  });

function apply(here: string, machine?: readonly string[]): Promise<string> {
  const schedules = { etl: { every: "1d", here, machine, run: "hostname" } };
  writeFileSync(lab.path("etl.json"), JSON.stringify({ schedules }));
  return shell("nl apply -f etl.json");
}

const RUN = "nl schedule run etl --wait; nl logs etl";

describe.skipIf(isMissing("root", "unshare"))("a second machine with an ordinary login", () => {
  beforeAll(async () => {
    await installBinary(lab.path("bin", "nl"));
    for (const [name, script] of Object.entries(PROGRAMS)) {
      writeFileSync(lab.path("bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    mkdirSync(lab.path("spare"));
    chownSync(lab.path("spare"), NOBODY, NOBODY);
    await shell(`NL_SLOTS=1 nl up --nodes 1 --driver process --port-base ${portBase}`);
    await shell(`nl cluster add me@spare --name box --listen 127.0.0.1:${portBase + 4}`);
  }, SETUP_MILLIS);

  test("gets only the jobs with here that name it", async () => {
    writeFileSync(
      lab.path("job.yaml"),
      "{here: ., machine: spare, pending_timeout: 30s, run: id -u}",
    );

    await shell("nl logs -f $(nl submit -f job.yaml)", `${NOBODY}`);
    const hosts = await shell("nl map --here --shell -- 'hostname #{}' ::: 1 2 3 4", DESK);

    expect(hosts).not.toContain("spare");
  });

  test("a schedule that gets a list is not reported as moved, but loses the shell's variables", async () => {
    await apply(".");

    const output = await apply(".", [DESK, "spare"]);

    expect(output).toMatch(/warning: schedule etl no longer gets your .*PATH/);
    expect(output).toContain(`cannot fail over if ${DESK} is lost`);
    expect(output).not.toMatch(/moves|takes machine|would fail|cannot run/);
  });

  test("runs that schedule only while the first machine is drained", async () => {
    await shell(RUN, DESK);
    await shell(`nl drain n1 --yes; ${RUN}`, "spare");
    await shell(`nl undrain n1; ${RUN}`, DESK);
    await shell("nl schedule export etl | nl apply -f -", "nothing to change");
  });

  test("nl apply names each machine that would fail, and leaves no test job", async () => {
    mkdirSync(lab.path("private"), { mode: 0o700 });

    const output = await apply("private", [DESK, "spare", "typo"]);

    expect(output).toMatch(/would fail on spare: .*private/);
    expect(output).toContain("cannot run on typo: no node for your jobs has that host name");
    expect(output).not.toContain(`on ${DESK}`);
    expect(await shell("nl ps --all")).not.toContain("nl-apply");
  });

  test("nl apply names a machine whose account was removed", async () => {
    await shell("nl cluster add me@spare --account=");

    const output = await apply(".", [DESK, "spare"]);

    expect(output).toContain("cannot run on spare: box does not offer a Unix account");
  });
});
