import { afterEach, beforeEach, expect, spyOn, test } from "bun:test";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ok } from "../../../lib/result.ts";
import type { AttemptId } from "../../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../../model/job-fields/spec-defaults.ts";
import { SPEC_FILES_BYTES_MAX } from "../../../model/job-spec.ts";
import { storedInput } from "../standard-input.ts";
import { EMPTY_SANDBOX, type TaskLaunch } from "../task-driver.ts";
import { launchProcess } from "./launch-process.ts";
import { plainSandbox } from "./plain.ts";
import { ProcessDriver } from "./process-driver.ts";
import { readProcess } from "./process-table.ts";
import type { Sandbox, SandboxEntry } from "./sandbox.ts";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-process-driver-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** A sandbox that is entered by running `argv`. */
function sandboxOf(argv: readonly string[], isNamespace = false): Sandbox {
  const entry: SandboxEntry = (plan) => void plan.call("execve", argv[0] ?? "", [...argv, 0], [0]);
  return {
    name: "plain",
    caveat: "",
    isNamespace,
    ownLimits: [],
    programs: [],
    enter: () => ok(entry),
    join: () => entry,
  };
}

const driverOf = (argv: readonly string[], hostDirectory = directory, isNamespace = false) =>
  new ProcessDriver({ sandbox: sandboxOf(argv, isNamespace), cgroups: null, hostDirectory });

const launch = (): TaskLaunch => ({
  attemptId: "testtesttest.1" as AttemptId,
  fence: 1,
  clusterId: "c",
  directory,
  env: {},
  spec: { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {} },
  onOutput: () => undefined,
  ...EMPTY_SANDBOX,
});

test("a task gets its stored input although its host does nothing after the spawn", async () => {
  const copy = join(directory, "copy");
  const input = "x".repeat(SPEC_FILES_BYTES_MAX);
  const script = `head -c ${input.length} >"$0.part"; mv "$0.part" "$0"`;

  const launched = launchProcess({
    sandbox: sandboxOf(["/bin/sh", "-c", script, copy]),
    launch: { ...launch(), stdin: storedInput(Buffer.from(input)) },
    cgroup: null,
    signal: new AbortController().signal,
  });
  // Blocks the event loop, as if the host had been killed.
  const deadline = performance.now() + 50_000;
  while (!existsSync(copy) && performance.now() < deadline) Bun.sleepSync(5);
  const received = existsSync(copy) ? readFileSync(copy, "utf8") : "";
  await launched;

  expect(received.length).toBe(input.length);
});

test("a background process of another user is neither reported as killed nor signalled", async () => {
  const pidFile = join(directory, "pid");
  const script = `sleep 60 >/dev/null 2>&1 & echo $! >"$0"`;
  const delivery = (): number => Number(readFileSync(pidFile, "utf8"));
  const base = { ...launch(), env: { NL_JOB_ID: directory, PATH: "/usr/bin:/bin" } };
  const realKill = process.kill.bind(process);
  // What the kernel answers for the delivery process of a setuid sendmail.
  const kill = spyOn(process, "kill").mockImplementation((pid, signal) => {
    if (pid === delivery()) throw Object.assign(new Error("kill"), { code: "EPERM" });
    return realKill(pid, signal);
  });

  const launched = await launchProcess({
    sandbox: plainSandbox(() => true),
    launch: { ...base, spec: { ...base.spec, command: ["/bin/sh", "-c", script, pidFile] } },
    cgroup: null,
    signal: new AbortController().signal,
  });
  const exit = launched.ok ? await launched.value.exited : null;
  const kills = kill.mock.calls.filter(([, signal]) => signal === "SIGKILL");
  kill.mockRestore();
  process.kill(delivery(), "SIGKILL");

  expect(exit).toMatchObject({ exitCode: 0, killedProcesses: [] });
  expect(kills).toEqual([]);
});

test("an unwritable disk makes the driver temporarily unusable, with the reason", async () => {
  const driver = driverOf(["/bin/true"], join(directory, "missing"));

  const { status } = await driver.probe();

  expect(status.usable).toBe(false);
  expect(status.detail).toContain("ENOENT");
});

test("a failure to spawn a process is a node failure, so the job runs elsewhere", async () => {
  const rejection = new Error("EAGAIN: resource temporarily unavailable, posix_spawn '/bin/sh'");
  const spawning = spyOn(Bun, "spawn").mockImplementation(() => {
    throw rejection;
  });
  const gate = { mayStart: () => true, signal: new AbortController().signal };

  const started = await driverOf(["/bin/true"]).start(launch(), gate);

  spawning.mockRestore();
  expect(started).toMatchObject({ ok: false, error: { kind: "aborted" } });
});

test("a sandbox that hangs during setup is killed when the start is aborted", async () => {
  const driver = driverOf(["/bin/sh", "-c", "/bin/sleep 600 & wait"]);
  const stop = new AbortController();
  const starting = driver.start(launch(), { mayStart: () => true, signal: stop.signal });

  setTimeout(() => stop.abort(), 50);

  expect(await starting).toMatchObject({ ok: false, error: { kind: "aborted" } });
});

test("a sandbox aborted during setup is killed completely once it is ready", async () => {
  const stands = join(directory, "stands");
  const enter = `sleep 0.2; : >${stands}; echo $$ >&3; exec 3>&-; exec /bin/sleep 600`;
  const stop = new AbortController();
  // The driver asks immediately before it begins the setup.
  const mayStart = (): boolean => {
    queueMicrotask(() => stop.abort());
    return true;
  };
  const gate = { mayStart, signal: stop.signal };

  const starting = driverOf(["/bin/sh", "-c", enter]).start(launch(), gate);

  expect(await starting).toMatchObject({ ok: false, error: { kind: "aborted" } });
  expect(existsSync(stands)).toBe(true);
});

test("a kill reaches the processes in a sandbox before they are tied to their parent", async () => {
  const pidFile = join(directory, "pid");
  const main = `echo $$ >${pidFile}; echo $$ >&3; exec 3>&-; exec /bin/sleep 600`;
  const argv = ["/bin/sh", "-c", `(/bin/sh -c '${main}'; :) & wait`];
  const gate = { mayStart: () => true, signal: new AbortController().signal };
  const started = await driverOf(argv, directory, true).start(launch(), gate);
  if (!started.ok) throw new Error(started.error.detail);

  expect(await started.value.kill()).toBe(true);

  await started.value.exited;
  const left = () => readProcess(Number(readFileSync(pidFile, "utf8")));
  // Unlike in a real sandbox, the kernel does not wait for it, so KILL takes a moment.
  while (left()?.isZombie === false) await Bun.sleep(1);
  expect(left()?.isZombie ?? true).toBe(true);
});

test("no signal is sent to the pid of an exited process, which may have been reused", async () => {
  const holder = "setsid env -i /bin/sleep 0.5 & exit 3";
  const driver = driverOf(["/bin/sh", "-c", `echo $$ >&3; exec 3>&-; ${holder}`]);
  const gate = { mayStart: () => true, signal: new AbortController().signal };
  const started = await driver.start(launch(), gate);
  if (!started.ok) throw new Error(started.error.detail);
  const { pid, exited, kill, terminate } = started.value;
  while (existsSync(`/proc/${pid}`)) await Bun.sleep(1);
  const signals = spyOn(process, "kill");

  const found = [await terminate(), await kill()];

  const signalled = signals.mock.calls.map(([number]) => number);
  signals.mockRestore();
  expect(found).toEqual([false, false]);
  expect(signalled).not.toContain(pid);
  expect(await exited).toMatchObject({ exitCode: 3 });
});

test("a shell on a terminal finishes when it exits, not when its background jobs do", async () => {
  const shell = "trap '' HUP; while sleep 0.2; do echo; done & echo $!; exit 3";
  const enter = `echo $$ >&3; exec 3>&-; test -t 1 || exec /bin/sleep 600; ${shell}`;
  const gate = { mayStart: () => true, signal: new AbortController().signal };
  const started = await driverOf(["/bin/sh", "-c", enter]).start(launch(), gate);
  if (!started.ok) throw new Error(started.error.detail);

  let output = "";
  const opened = await started.value.open({
    command: ["sh"],
    terminal: { columns: 80, rows: 24 },
    stdin: new ReadableStream(),
    onOutput: (_, bytes) => {
      output += Buffer.from(bytes).toString();
    },
  });

  if (!opened.ok) throw new Error(opened.error);
  expect(await opened.value.exited).toBe(3);
  // The window may be resized before the client learns of the exit.
  await opened.value.resize({ columns: 81, rows: 25 });
  expect(process.kill(Number(output), "SIGKILL")).toBe(true);
  await started.value.kill();
  await started.value.exited;
});

test("a terminal that is not being read buffers little input", async () => {
  const enter = "echo $$ >&3; exec 3>&-; test -t 1 || exec /bin/sleep 600; exec /bin/sleep 0.3";
  const gate = { mayStart: () => true, signal: new AbortController().signal };
  const started = await driverOf(["/bin/sh", "-c", enter]).start(launch(), gate);
  if (!started.ok) throw new Error(started.error.detail);
  let chunks = 0;
  async function* typed(): AsyncGenerator<Uint8Array> {
    for (; chunks < 100; chunks++) yield Buffer.alloc(64 * 1024, "a\n");
  }

  const opened = await started.value.open({
    command: ["sh"],
    terminal: { columns: 80, rows: 24 },
    stdin: typed(),
    onOutput: () => undefined,
  });

  expect(opened.ok && (await opened.value.exited)).toBe(0);
  expect(chunks).toBeLessThan(10);
  await started.value.kill();
  await started.value.exited;
});

test("kills what a task left behind, also under an earlier release, but not on another node", async () => {
  const marks = { NL_JOB_ID: crypto.randomUUID(), NL_ATTEMPT: "1", NL_FENCE: "9" };
  const [own, earlier, foreign] = [{ NL_NODE_KEY: "a" }, {}, { NL_NODE_KEY: "b" }].map((key) =>
    Bun.spawn(["/bin/sleep", "60"], { env: { ...marks, ...key } }),
  );

  await driverOf([]).adopt({ ...launch(), env: { ...marks, NL_NODE_KEY: "a" } });
  foreign?.kill("SIGTERM");

  const processes = [own, earlier, foreign];
  await Promise.all(processes.map((child) => child?.exited));
  expect(processes.map((child) => child?.signalCode)).toEqual(["SIGKILL", "SIGKILL", "SIGTERM"]);
});
