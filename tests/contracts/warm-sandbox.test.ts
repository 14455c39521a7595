import { afterAll, describe, expect, test } from "bun:test";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { isRoot, type Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import type { TaskLaunch } from "../../engine/task-host/drivers/task-driver.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab, firstOutput, type Ran } from "./driver-lab.ts";
import { commandLines } from "./process-list.ts";
import { ownWorkContract, SANDBOX_ID, warmSandboxContract } from "./warm-sandbox.ts";

const cgroups = Cgroups.open(`warm-${process.pid}`);
const labs: DriverLab[] = [];
afterAll(async () => {
  for (const lab of labs) {
    await lab.driver.close?.();
    lab.remove();
  }
  await cgroups?.removeAll();
});

function labOf(sandbox: Sandbox, limits = cgroups): DriverLab {
  const create = (hostDirectory: string) =>
    new ProcessDriver({ sandbox, cgroups: limits, hostDirectory });
  const lab = new DriverLab(create, "a");
  labs.push(lab);
  return lab;
}

const sh = (script: string): readonly string[] => ["sh", "-c", script];

describe.skipIf(isMissing("unshare", "perl"))("an array in a sandbox", () => {
  const lab = labOf(unshareSandbox());
  const idOf = async (spec: Partial<JobSpec> = {}, launch: Partial<TaskLaunch> = {}) =>
    (await lab.run(sh(SANDBOX_ID), spec, launch)).stdout;

  describe("a warm sandbox", () => {
    warmSandboxContract(async (scripts) => {
      const results: Ran[] = [];
      for (const script of scripts) results.push(await lab.run(sh(script)));
      return results;
    });
    ownWorkContract(async (scripts) => {
      const results: Ran[] = [];
      for (const script of scripts) results.push(await lab.runInWork(sh(script)));
      return results;
    });
  });

  test("only elements of one array with the same options share a sandbox", async () => {
    const first = await idOf();

    const others = [await idOf({}, { array: "b" }), await idOf({ tmpBytes: 1 << 20 })];
    const single = await idOf({ env: { NL_ARRAY_ID: "a" } }, { array: "" });

    expect(new Set([first, ...others]).size).toBe(3);
    expect(single).toStartWith("(nl-launcher) ");
    expect(await idOf({ env: { NL_ARRAY_ITEM: "x" } })).toBe(first);
  });

  test("an element has the identity and signal mask of a task in a new sandbox", async () => {
    // A shell would clear the signal mask.
    const show = ["grep", "-E", "^(Uid|Gid|Groups|Sig[BI]|Cap|NoNew)", "/proc/self/status"];
    const groups = process.getgroups?.() ?? [];
    if (isRoot()) process.setgroups?.([4242]);

    const warm = await lab.run(show, {}, { array: "identity" });
    const single = await lab.run(show, {}, { array: "" });

    if (isRoot()) process.setgroups?.(groups);
    expect(warm.stdout).toBe(single.stdout);
  });

  test("an element has its own session, and none of the starter's variables", async () => {
    const session = await lab.run(["cut", "-d", " ", "-f", "1,6", "/proc/self/stat"]);
    const { stdout } = await lab.run(["env"]);

    expect(session.stdout).toMatch(/^(\d+) \1\n$/);
    const names = stdout.match(/^\w+/gm)?.sort();
    expect(names?.join(" ")).toBe("HOME NL_ATTEMPT NL_FENCE NL_JOB_ID PATH PWD");
  });

  test("an element runs the first usable program on its PATH", async () => {
    const source = join(lab.directory, "programs");
    const programs = { a: ["", 0o644], b: ["", 0o755], c: ["#!/bin/sh\n", 0o755] } as const;
    for (const [name, [head, mode]] of Object.entries(programs)) {
      mkdirSync(join(source, name), { recursive: true });
      writeFileSync(join(source, name, "7"), `${head}echo ${name} $# "$V"`, { mode });
    }
    const mounts = [{ source, target: "/p", readOnly: true }];
    const run = async (path: string) => {
      const env = { PATH: path, V: "x=y" };
      const { stdout, exit } = await lab.run(["7", "", "0"], {}, { mounts, env });
      return stdout || exit.exitCode;
    };

    const results = await Array.fromAsync(["/x:/p/c:/p/b", "/p/b:/p/c", "/p/a:/p/c", "/x"], run);

    expect(results).toEqual(["c 2 x=y\n", "b 2 x=y\n", "c 2 x=y\n", 127]);
  });

  test.each([
    ["an element", {}],
    ["a single job", { array: "" }],
  ])("%s runs a program with = in its path, and no binary as a script", async (_, kind) => {
    const source = join(lab.directory, "unusual");
    mkdirSync(source, { recursive: true });
    writeFileSync(join(source, "n=1"), "#!/bin/cat /proc/self/environ\n", { mode: 0o755 });
    writeFileSync(join(source, "foreign"), "\x7fELF\0\ntrue\n", { mode: 0o755 });
    const launch = { ...kind, mounts: [{ source, target: "/p", readOnly: true }] };

    const dotted = await lab.run(["/p/n=1"], {}, { ...launch, env: { "a.b": "1", PATH: "/x" } });
    const dashed = await lab.run(["env"], {}, { ...launch, env: { "-a": "1" } });
    const foreign = await lab.run(["/p/foreign"], {}, launch);

    expect(dotted.stdout.split("\0")).toContain("a.b=1");
    expect(dashed.stdout).toContain("-a=1\n");
    expect(foreign.exit.exitCode).toBe(126);
  });

  test("elements that run at once do not share a sandbox", async () => {
    const running = await lab.start(sh(`${SANDBOX_ID}; sleep 1000`));
    await firstOutput(running);

    const other = await idOf();
    await running.task.kill();

    expect((await lab.end(running)).stdout).not.toBe(other);
  });

  test.each(["terminate", "kill", "exec"] as const)("is discarded after %s", async (how) => {
    const running = await lab.start(sh(`${SANDBOX_ID}; until [ -e end ]; do sleep 0.01; done`));
    await firstOutput(running);

    await (how === "exec" ? lab.open(running, ["touch", "end"]) : running.task[how]());
    const { stdout } = await lab.end(running);

    expect(await idOf()).not.toBe(stdout);
  });

  test.if(cgroups !== null).each([
    ["memory", '$x = "x" x shift'],
    ["inodes", 'mkdir "/tmp/" . "x" x 200 . $n++ while 1'],
  ])("is discarded after an element ran out of %s", async (_, program) => {
    const resources = { cpuMillis: 2000, memoryBytes: 32 * 1024 * 1024, pids: 32 };
    const before = await idOf({ resources });

    const { exit } = await lab.run(["perl", "-e", program, "100000000"], { resources });
    const next = await lab.run(sh(SANDBOX_ID), { resources });

    expect(exit).toMatchObject({ oomKilled: true, signal: "SIGKILL" });
    expect(next.exit).toMatchObject({ oomKilled: false, exitCode: 0 });
    expect(next.stdout).not.toBe(before);
  });

  test.if(cgroups !== null)("an element's process limit is not reported for the next", async () => {
    const resources = { cpuMillis: 2000, memoryBytes: 64 * 1024 * 1024, pids: 8 };
    const forks = "while (defined($pid = fork)) { $pid or sleep } exit 1";

    const first = await lab.run(["perl", "-e", forks], { resources, killGraceMillis: 0 });
    const next = await lab.run(["false"], { resources, killGraceMillis: 0 });

    expect([first.exit.hasHitPids, next.exit.hasHitPids]).toEqual([true, false]);
  });

  test.if(cgroups !== null)("is discarded after an element left memory charged to it", async () => {
    const source = mkdtempSync("/dev/shm/nl-warm-");
    chmodSync(source, 0o777);
    const launch = { mounts: [{ source, target: "/data", readOnly: false }] };

    const first = await lab.run(sh(`${SANDBOX_ID}; head -c 24M /dev/zero >/data/x`), {}, launch);
    const next = await idOf({}, launch);

    rmSync(source, { recursive: true });
    expect(first.stdout).toStartWith("(nl-starter) ");
    expect(next).not.toBe(first.stdout);
  });

  test.if(cgroups !== null)("an element is held to its CPU limit", async () => {
    const resources = { cpuMillis: 100, memoryBytes: 64 * 1024 * 1024, pids: 32 };

    const { exit } = await lab.run(["perl", "-e", "1 while (times)[0] < 0.02"], { resources });

    expect(exit.throttledMillis).toBeGreaterThan(0);
  });

  test("a line of 64 MB arrives whole, and takes none of the element's memory", async () => {
    const resources = { cpuMillis: 2000, memoryBytes: 32 * 1024 * 1024, pids: 32 };
    const before = await idOf({ resources });
    let bytes = 0;
    const onOutput: TaskLaunch["onOutput"] = (_, chunk) => {
      bytes += chunk.length;
    };

    const { exit } = await lab.run(sh("head -c 64000000 /dev/zero"), { resources }, { onOutput });

    expect([exit.exitCode, bytes]).toEqual([0, 64_000_000]);
    expect(await idOf({ resources })).toBe(before);
  });

  test("an element sees a volume that was replaced after the one before", async () => {
    const source = join(lab.directory, "volume");
    const mounts = [{ source, target: "/data", readOnly: true }];
    const read = async (text: string): Promise<string> => {
      mkdirSync(source);
      writeFileSync(join(source, "file"), text);
      const { stdout } = await lab.run(["cat", "/data/file"], {}, { mounts });
      renameSync(source, `${source}-${text}`);
      return stdout;
    };

    expect([await read("old"), await read("new")]).toEqual(["old", "new"]);
  });

  test("an element runs in a sandbox of its own if the starter does not work", async () => {
    const sandbox = unshareSandbox();
    const broken = labOf({
      ...sandbox,
      warm(launch) {
        const plan = sandbox.warm?.(launch) ?? null;
        return plan && { ...plan, enter: () => (steps) => void steps.call("exit", 1) };
      },
    });

    expect((await broken.run(sh(SANDBOX_ID))).stdout).toStartWith("(nl-launcher) ");
  });

  test("an element keeps its /work if the starter dies before it has mounted it", async () => {
    const sandbox = unshareSandbox();
    const broken = labOf({
      ...sandbox,
      warm(launch) {
        const plan = sandbox.warm?.(launch) ?? null;
        return plan && { ...plan, enter: (one) => plan.enter({ ...one, mounts: [] }) };
      },
    });

    const { stdout, stderr } = await broken.runInWork(sh(`${SANDBOX_ID}; touch made`));

    expect(stdout).toStartWith("(nl-launcher) ");
    expect(stderr).toBe("input made");
    expect(readdirSync(join(broken.directory, "warm"))).toEqual([]);
  });
});

describe("an array with here, without cgroups", () => {
  const lab = labOf(plainSandbox(), null);
  const { username: name, uid, gid } = userInfo();
  const account = { principal: "user/a", name, uid, gid, home: "/h", needsAdmin: true };
  const run = (script: string) => lab.run(sh(script), { here: lab.directory }, { account });

  test("reuses its starter, in the job's directory", async () => {
    const show = 'cat /proc/$PPID/comm; echo $PPID "$PWD" "$HOME" "$USER"';

    const [first, second] = [await run(show), await run(show)];

    expect(first.stdout).toMatch(new RegExp(`^nl-starter\n\\d+ ${lab.directory} /h ${name}\n$`));
    expect(second.stdout).toBe(first.stdout);
  });

  test.each(["a", ""])("has the job's umask, or else 022 (array: %j)", async (array) => {
    const umaskOf = async (umask: string) =>
      (await lab.run(sh("umask; umask 0"), { here: "/", umask }, { account, array })).stdout;

    const umasks = [await umaskOf("077"), await umaskOf(""), await umaskOf("077")];

    expect(umasks).toEqual(["0077\n", "0022\n", "0077\n"]);
  });

  test.skipIf(isMissing("root"))(
    "has only the rights of another account, as has its starter",
    async () => {
      const directory = mkdtempSync(join(tmpdir(), "nl-here-"));
      const [closed, id] = [join(directory, "closed"), 65_534];
      chmodSync(directory, 0o755);
      mkdirSync(closed, { mode: 0o700 });
      const other = {
        account: { ...account, name: "nobody", uid: id, gid: id, needsAdmin: false },
      };
      const show = `cat /proc/$PPID/comm; echo $PPID
      grep -hE '^(Uid|Gid|Groups|CapPrm|CapEff)' /proc/$PPID/status /proc/self/status | xargs`;
      const runIn = (here: string) => lab.run(sh(show), { here }, other);

      const [first, second] = [await runIn(directory), await runIn(directory)];
      const denied = await runIn(closed).catch(String);
      chmodSync(directory, 0o700);
      const deniedLater = await runIn(directory).catch(String);

      rmSync(directory, { recursive: true });
      const [ids, none] = [` ${id}`.repeat(4), "0".repeat(16)];
      const rights = `Uid:${ids} Gid:${ids} Groups: ${id} CapPrm: ${none} CapEff: ${none}`;
      expect(first.stdout).toMatch(new RegExp(`^nl-starter\n\\d+\n${rights} ${rights}\n$`));
      expect(second.stdout).toBe(first.stdout);
      for (const error of [denied, deniedLater]) expect(error).toContain("cannot enter it");
    },
  );

  test.each([
    ["an element", "a", ""],
    ["an element that kills its starter", "a", "kill -KILL $PPID"],
    ["a single job", "", ""],
  ])("%s leaves no process behind, even without the job's variables", async (_, array, last) => {
    const sleep = `2000.${process.pid}`;
    // The pipe closes only when the daemon has its own session and environment.
    const daemon = `(env -i setsid sh -c 'exec sleep ${sleep} >/dev/null 2>&1' &) | cat`;

    await lab.run(sh(`${daemon}; ${last}`), { here: "/" }, { account, array });

    expect(commandLines().filter((line) => line.includes(sleep))).toEqual([]);
  });

  test("an element that kills its starter runs once, and the next one runs", async () => {
    const { exit } = await run("echo ran >>count; kill -KILL $PPID; exec sleep 1000");

    expect(exit.signal).toBe("SIGKILL");
    expect((await run("cat count")).stdout).toBe("ran\n");
  });
});
