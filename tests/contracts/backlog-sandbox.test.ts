import { afterAll, describe, expect, test } from "bun:test";
import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { $ } from "bun";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import type { SandboxReuse } from "../../engine/model/node/node-config.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import type { Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import type { TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab, firstOutput, type Ran } from "./driver-lab.ts";
import { ELEMENT_VIEW, HARMLESS, OWN_PROCESS, PERMANENT } from "./element-traces.ts";
import { SANDBOXES } from "./sandboxes.ts";
import { ownWorkContract, SANDBOX_ID, warmSandboxContract } from "./warm-sandbox.ts";

/** A separate job gives the same output and outcome in a new and in a warm sandbox. */

const MIB = 1024 * 1024;
const WARM = "(nl-starter) ";
const NEW = "(nl-launcher) ";
const ALONE = { backlog: "" };

/** This one waits for a signal that only the init of a container passes on. */
const { "a signal to init": _, ...JOBS } = { ...HARMLESS, ...PERMANENT, ...OWN_PROCESS };
/** Process ids rise, and only the starter of a container has sockets. */
const JOB_VIEW = `${ELEMENT_VIEW.replace("$((pid - group))", "$group").replace("own=2", "own=0")}
  cut -d ' ' -f 2- /proc/self/autogroup`;

const cgroups = Cgroups.open(`backlog-${process.pid}`);
const labs: DriverLab[] = [];
afterAll(async () => {
  for (const lab of labs) {
    await lab.driver.close?.();
    lab.remove();
  }
  await cgroups?.removeAll();
});

function labOf(sandbox: Sandbox, settings: { sandboxReuse?: SandboxReuse } = {}): DriverLab {
  const create = (hostDirectory: string) =>
    new ProcessDriver({ sandbox, cgroups, hostDirectory, settings });
  const lab = new DriverLab(create, "", "user/alice");
  labs.push(lab);
  return lab;
}

const sh = (script: string): readonly string[] => ["sh", "-c", script];

/** The first job of its kind gets a new sandbox. */
const afterFirst =
  (run: (command: readonly string[]) => Promise<Ran>) => async (scripts: readonly string[]) =>
    (await Array.fromAsync(["true", ...scripts].map(sh), (command) => run(command))).slice(1);

for (const [name, sandbox] of SANDBOXES) {
  describe.skipIf(isMissing("root", name, "perl"))(`a backlog in ${name}`, () => {
    const lab = labOf(sandbox());
    const observe = async (script: string, launch: Partial<TaskLaunch> = {}) => {
      const { stdout, stderr, exit } = await lab.run(sh(`${SANDBOX_ID}; ${script}`), {}, launch);
      const { exitCode, signal, oomKilled, killedProcesses = [] } = exit;
      const [sandboxId = "", ...lines] = stdout.split("\n");
      expect(sandboxId).toStartWith(launch === ALONE ? NEW : WARM);
      return { lines, stderr, exitCode, signal, oomKilled, killed: killedProcesses.length };
    };
    let newView: ReturnType<typeof observe> | undefined;

    warmSandboxContract(
      afterFirst((command) => lab.run(command)),
      { mayWatchStarter: true },
    );
    ownWorkContract(afterFirst((command) => lab.runInWork(command)));

    test.each(Object.entries(name === "unshare" ? JOBS : OWN_PROCESS))(
      "a job with %s ends as in a new sandbox, and leaves no trace",
      async (_, script) => {
        newView ??= observe(JOB_VIEW, ALONE);
        await lab.run(["true"]);

        const warm = [await observe(script), await observe(JOB_VIEW)];

        expect(warm).toEqual([await observe(script, ALONE), await newView]);
      },
    );
  });
}

describe.skipIf(isMissing("root", "unshare", "perl"))("the jobs of a backlog", () => {
  const settings: { sandboxReuse?: SandboxReuse } = {};
  const lab = labOf(unshareSandbox(), settings);
  const idOf = async (spec: Partial<JobSpec> = {}, launch: Partial<TaskLaunch> = {}) =>
    (await lab.run(sh(SANDBOX_ID), spec, launch)).stdout;
  const warmUp: typeof idOf = async (...options) => {
    await idOf(...options);
    const id = await idOf(...options);
    expect(id).toStartWith(WARM);
    return id;
  };

  test("share a sandbox whatever their names, labels, variables and timeouts", async () => {
    const first = await warmUp();

    const own = { name: "b", labels: { a: "1" }, env: { A: "1" }, timeoutMillis: 7000 };

    expect(await idOf(own)).toBe(first);
  });

  test("share none with another owner, an array or other options", async () => {
    const ids = [
      await warmUp(),
      await warmUp({}, { backlog: "user/bob" }),
      await warmUp({}, { backlog: "", array: "user/alice" }),
      await warmUp({ tmpBytes: MIB }),
    ];

    expect(new Set(ids).size).toBe(ids.length);
  });

  test("get no starter while each has other options", async () => {
    for (const shmBytes of [MIB, 2 * MIB]) expect(await idOf({ shmBytes })).toStartWith(NEW);
  });

  test("get no starter after a long job", async () => {
    const spec = { shmBytes: 3 * MIB };

    await lab.run(["sleep", "3"], spec);

    expect(await idOf(spec)).toStartWith(NEW);
  });

  test("get new sandboxes as soon as the setting is off", async () => {
    await warmUp();

    settings.sandboxReuse = "off";
    const id = await idOf();
    settings.sandboxReuse = "auto";

    expect(id).toStartWith(NEW);
  });

  test("get no starter without a sandbox", async () => {
    const plain = labOf(plainSandbox());

    const [ran] = await afterFirst((command) => plain.run(command))(["echo $PPID"]);

    expect(ran?.stdout).toBe(`${process.pid}\n`);
  });

  test("get a working directory that does not exist yet", async () => {
    const spec = { tmpBytes: 3 * MIB };
    await warmUp(spec);

    const { stdout } = await lab.run(["pwd"], { ...spec, workdir: "/tmp/a/b" });

    expect(stdout).toBe("/tmp/a/b\n");
  });

  test("can be entered, and get their grace period", async () => {
    const id = await warmUp();
    const running = await lab.start(
      sh(`trap 'cat x; exit 5' TERM; sleep 99 & ${SANDBOX_ID}; wait`),
    );
    await firstOutput(running);

    await lab.open(running, sh("echo entered >x"));
    await running.task.terminate();

    expect(await lab.end(running)).toMatchObject({
      stdout: `${id}entered\n`,
      exit: { exitCode: 5 },
    });
  });

  test.if(cgroups !== null).each([4, 14])(
    "have all their memory after a job that left %d MiB behind",
    async (left) => {
      const source = mkdtempSync("/dev/shm/nl-backlog-");
      chmodSync(source, 0o777);
      const launch = { mounts: [{ source, target: "/data", readOnly: false }] };
      const spec = { resources: { cpuMillis: 2000, memoryBytes: 32 * MIB, pids: 32 } };
      const write = async (size: number, path: string, kind = {}) => {
        const command = sh(`head -c ${size}M /dev/zero >${path}`);
        return (await lab.run(command, spec, { ...launch, ...kind })).exit.oomKilled;
      };
      await warmUp(spec, launch);

      await write(left, "/data/x");
      const killed = [await write(29, "x"), await write(29, "x", ALONE), await write(41, "x")];

      rmSync(source, { recursive: true });
      expect(killed).toEqual([false, false, true]);
    },
  );

  test("see a file of the node that was replaced after the job before", async () => {
    const directory = mkdtempSync("/var/tmp/nl-backlog-");
    const path = join(directory, "pip.conf");
    const launch = { etcPaths: [path] };
    writeFileSync(path, "old");
    await warmUp({}, launch);

    writeFileSync(`${path}.new`, "new");
    renameSync(`${path}.new`, path);
    const { stdout } = await lab.run(["cat", path], {}, launch);

    rmSync(directory, { recursive: true });
    expect(stdout).toBe("new");
  });

  test("see what was mounted in a volume after the job before", async () => {
    const source = join(lab.directory, "volume");
    const launch = { mounts: [{ source, target: "/data", readOnly: true }] };
    mkdirSync(join(source, "disk"), { recursive: true });
    await warmUp({}, launch);

    await $`mount -t tmpfs none ${source}/disk && touch ${source}/disk/file`;
    const listing = lab.run(["ls", "/data/disk"], {}, launch);
    const { stdout } = await listing.finally(() => $`umount ${source}/disk`);

    expect(stdout).toBe("file\n");
  });
});
