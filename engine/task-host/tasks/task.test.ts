import { afterEach, beforeEach, describe, expect, spyOn, test } from "bun:test";
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import type { AttemptId, UnixMillis } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOT_MEASURED } from "../../model/usage/measured-use.ts";
import { DriverLadder } from "../drivers/driver-ladder.ts";
import {
  EMPTY_SANDBOX,
  type RunningTask,
  type StartFailure,
  type TaskDriver,
  type TaskExit,
  type TaskLaunch,
} from "../drivers/task-driver.ts";
import { TaskOutput } from "../output/task-output.ts";
import { beganNow } from "./began.ts";
import { Task, type TaskWorld } from "./task.ts";

/** Tests the races of one task, with a driver that the test controls. */

const EXITED: TaskExit = {
  exitCode: 0,
  signal: "",
  oomKilled: false,
  ...NOT_MEASURED,
  lostDetail: "",
};

class FakeRunning implements RunningTask {
  readonly pid = 1;
  readonly usage = () => ({});
  readonly signals: string[] = [];
  readonly exited: Promise<TaskExit>;
  isAlive = true;
  exit: (exit: Partial<TaskExit>) => void = () => undefined;

  constructor() {
    const { promise, resolve } = Promise.withResolvers<TaskExit>();
    this.exited = promise;
    this.exit = (exit) => {
      this.isAlive = false;
      resolve({ ...EXITED, ...exit });
    };
  }

  async open() {
    return err("no programs here");
  }

  async terminate(): Promise<boolean> {
    this.signals.push("TERM");
    return this.isAlive;
  }

  async signal(signal: string): Promise<boolean> {
    this.signals.push(signal);
    return this.isAlive;
  }

  async kill(): Promise<boolean> {
    const wasAlive = this.isAlive;
    this.signals.push("KILL");
    if (wasAlive) this.exit({ exitCode: 137, signal: "SIGKILL" });
    return wasAlive;
  }
}

/** Starts on demand, unless `mayStart` returns false by then. */
class FakeDriver implements TaskDriver {
  readonly name = "plain";
  readonly outlivesHost = false;
  readonly running = new FakeRunning();
  readonly requested = Promise.withResolvers<void>();
  launch: TaskLaunch | null = null;
  readonly #go = Promise.withResolvers<void>();

  go(): void {
    this.#go.resolve();
  }

  async probe() {
    const status = { name: this.name, usable: true, detail: "", limits: [] } as const;
    return { status, runsUnnamed: true };
  }

  async start(
    launch: TaskLaunch,
    gate: { readonly mayStart: () => boolean; readonly signal: AbortSignal },
  ): Promise<Result<RunningTask, StartFailure>> {
    this.launch = launch;
    this.requested.resolve();
    const aborted = new Promise<void>((resolve) =>
      gate.signal.addEventListener("abort", () => resolve()),
    );
    await Promise.race([this.#go.promise, aborted]);
    if (gate.signal.aborted || !gate.mayStart()) return err({ kind: "aborted", detail: "" });
    return ok(this.running);
  }

  async adopt() {
    return null;
  }
  async remove() {}
  async sweep() {}
}

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-task-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

type World = Partial<Pick<TaskWorld, "leaseHolds" | "watchDisk" | "onEnd" | "prepare">>;

function prepared(spec: Partial<JobSpec> = {}, world: World = {}) {
  const driver = new FakeDriver();
  const task = new Task({
    request: {
      attemptId: "testtesttest.1" as AttemptId,
      fence: 7,
      clusterId: "c",
      principal: "user/alice",
      spec: { ...SPEC_DEFAULTS, name: "", command: ["x"], image: "", env: {}, labels: {}, ...spec },
    },
    directory,
    output: new TaskOutput(directory, { keepBytes: 1024 }),
    world: {
      ladder: new DriverLadder([driver], { choice: "plain", plainFor: "everyone" }),
      now: () => Date.now() as UnixMillis,
      nodeKey: "key",
      leaseHolds: world.leaseHolds ?? (() => true),
      watchDisk: world.watchDisk ?? (() => () => undefined),
      userCache: () => undefined,
      prepare:
        world.prepare ??
        (async ({ spec: wanted }) => ok({ ...EMPTY_SANDBOX, variables: {}, spec: wanted })),
      onStarted: async () => true,
      onChange: () => undefined,
      mayInline: () => true,
      onEnd: world.onEnd ?? (async () => undefined),
    },
  });
  return { task, driver, running: driver.running };
}

function create(spec: Partial<JobSpec> = {}, world: World = {}) {
  const parts = prepared(spec, world);
  return { ...parts, run: parts.task.run() };
}

async function started(spec: Partial<JobSpec> = {}) {
  const parts = create({ driver: "plain", ...spec });
  parts.driver.go();
  while (parts.task.status.phase !== "running") await Promise.resolve();
  return parts;
}

test("S5: a task gets its job, attempt and fence, regardless of its spec", () => {
  const { task } = prepared({ env: { NL_FENCE: "8", NL_NODE_KEY: "other", A: "1" } });

  expect(task.launch().env).toMatchObject({
    NL_JOB_ID: "testtesttest",
    NL_ATTEMPT: "1",
    NL_FENCE: "7",
    NL_NODE_KEY: "key",
    A: "1",
  });
});

test.each([
  [{}, "1"],
  [{ PYTHONUNBUFFERED: "" }, ""],
])("with the variables %j, PYTHONUNBUFFERED is %j", async (env, value) => {
  const { driver, running, run } = await started({ env });

  running.exit({});
  await run;

  expect(driver.launch?.env["PYTHONUNBUFFERED"]).toBe(value);
});

test("a node's failure to prepare the files does not name the driver", async () => {
  using _pause = spyOn(Bun, "sleep").mockResolvedValue();
  const detail = "the upload on this node is damaged";
  const { task, run } = create(
    { driver: "plain" },
    { prepare: () => Promise.reject(new Error(detail)) },
  );

  await run;

  expect(task.status).toMatchObject({ end: "agent-fault", detail });
});

test("the detail of a task that succeeds has all its notes", async () => {
  const { task, driver, running, run } = await started({});
  const note = "a note of the driver";

  driver.launch?.onNote?.(note);
  running.exit({ killedProcesses: ["sort"] });
  await run;

  expect(task.status.detail).toBe(note);
  expect(task.status.killedProcesses).toBe("1 background process (sort)");
});

test("a stop between the exit and its record sends no signal", async () => {
  const onEnd = async (): Promise<void> => task.stop("cancelled", 0);
  const { task, driver, running, run } = create({ driver: "plain" }, { onEnd });

  driver.go();
  running.exit({ exitCode: 4 });
  await run;

  expect(running.signals).toEqual([]);
  expect(task.status).toMatchObject({ phase: "exited", end: "exited", exitCode: 4 });
});

test("an exit before the first signal is the task's own", async () => {
  const { task, running, run } = await started();

  running.isAlive = false;
  task.stop("cancelled", 1000);
  running.exit({ exitCode: 4 });

  await run;
  expect(task.status).toMatchObject({ end: "exited", exitCode: 4, phase: "exited" });
});

test("the unpacked upload is removed at the end, whatever the task left in it", async () => {
  mkdirSync(join(directory, "upload/target"), { recursive: true });
  writeFileSync(join(directory, "upload/target/large"), "built");
  const { running, run } = await started({ upload: "0".repeat(64) });

  running.exit({ exitCode: 0 });

  await run;
  expect(existsSync(join(directory, "upload"))).toBe(false);
});

test("an exit during a machine shutdown is not the task's own", async () => {
  const { task, running, run } = await started();

  running.isAlive = false;
  task.stop("shutdown", 1000);
  running.exit({ exitCode: 143, signal: "SIGTERM" });

  await run;
  expect(task.status).toMatchObject({ end: "drained", signal: "SIGTERM" });
});

test("a task that a shutdown kills before the host is signalled does not fail", async () => {
  const { task, running, run } = await started();

  running.exit({ exitCode: 129, signal: "SIGHUP" });
  await new Promise(setImmediate);
  task.stop("shutdown", 1000);

  await run;
  expect(task.status).toMatchObject({ end: "drained", detail: "the node was shut down" });
});

test("a task that exits with 0 in the turn of the host's signal is not completed", async () => {
  const { task, running, run } = await started();

  setImmediate(() => task.stop("shutdown", 1000));
  running.exit({ exitCode: 0 });

  await run;
  expect(task.status).toMatchObject({ end: "drained", exitCode: 0 });
});

test("an exit after the signal is attributed to nl, whatever the code", async () => {
  const { task, running, run } = await started();

  task.stop("cancelled", 1000);
  running.exit({ exitCode: 0 });

  await run;
  expect(task.status).toMatchObject({ end: "cancelled", exitCode: 0 });
  expect(running.signals).toEqual(["TERM"]);
});

test("KILL follows TERM after the grace period", async () => {
  const { task, running, run } = await started();

  task.stop("drain", 20);

  await run;
  expect(running.signals).toEqual(["TERM", "KILL"]);
  expect(task.status).toMatchObject({ end: "drained", signal: "SIGKILL" });
});

test("a stricter stop brings the kill forward and keeps the first reason", async () => {
  const { task, run } = await started();

  task.stop("cancelled", 60_000);
  task.stop("lease", 10);

  await run;
  expect(task.status.end).toBe("cancelled");
});

test("a stop before the start means that nothing starts", async () => {
  const { task, driver, run } = create({ driver: "plain" });
  await driver.requested.promise;

  task.stop("cancelled", 1000);

  await run;
  expect(task.status).toMatchObject({ end: "cancelled", startedAt: null, exitCode: null });
});

test("a task does not start after its start timeout", async () => {
  const { task, run } = create({ driver: "plain", startTimeoutMillis: 20 });

  await run;

  expect(task.status).toMatchObject({ end: "start-timeout", startedAt: null });
  expect(task.status.detail).toContain("0.02 s");
});

test("a lease that expires at the last moment prevents the start", async () => {
  const { task, driver, run } = create({ driver: "plain" }, { leaseHolds: () => false });

  driver.go();

  await run;
  expect(task.status).toMatchObject({ end: "lease-lost", startedAt: null });
});

test("the timeout counts from the start", async () => {
  const { task, running, run } = await started({ timeoutMillis: 30, killGraceMillis: 10 });

  await run;

  expect(task.status).toMatchObject({ end: "timeout", signal: "SIGKILL" });
  expect(running.signals).toEqual(["TERM", "KILL"]);
});

test("a stopping task keeps its grace period when another host adopts it", async () => {
  const { task, running } = prepared();
  const ending = { end: "drained", detail: "" } as const;

  const run = task.resume(running, "docker", { ...beganNow(1 as UnixMillis), ending });
  await Promise.resolve();
  const signals = [...running.signals];
  running.exit({ exitCode: 0 });

  await run;
  expect(signals).toEqual(["TERM"]);
  expect(task.status).toMatchObject({ end: "drained" });
});

test("a driver that the configuration forbids ends the attempt with a message", async () => {
  const { task, run } = create({ driver: "docker" });

  await run;

  expect(task.status.end).toBe("no-docker");
  expect(task.status.detail).toContain("configured");
});

describe("a job whose machine has no disk space to start it", () => {
  async function waiting(pause: Promise<void>) {
    const sleeping = spyOn(Bun, "sleep").mockReturnValue(pause);
    const { task, driver, run } = create({ driver: "plain" });
    driver.start = () => Promise.reject(new Error("ENOSPC: no space left on device"));
    const isFinished = () => sleeping.mock.calls.length > 0 || task.status.phase === "exited";
    while (!isFinished()) await Promise.resolve();
    sleeping.mockRestore();
    return { task, run };
  }

  test("keeps its slot for a while, then runs elsewhere", async () => {
    const pause = Promise.withResolvers<void>();
    const { task, run } = await waiting(pause.promise);
    const { phase } = task.status;
    pause.resolve();

    await run;
    expect(phase).toBe("starting");
    expect(task.status.end).toBe("agent-fault");
    expect(task.status.detail).toContain("ENOSPC");
  });

  test("ends immediately when it is cancelled", async () => {
    const { task, run } = await waiting(new Promise(() => undefined));

    task.stop("cancelled", 60_000);

    await run;
    expect(task.status.end).toBe("cancelled");
  });
});

test("a signal that cannot be sent does not abandon the task", async () => {
  const { task, running, run } = await started();
  running.terminate = () => Promise.reject(new Error("too many open files"));

  task.stop("cancelled", 20);

  await run;
  expect(task.status).toMatchObject({ end: "cancelled", signal: "SIGKILL" });
});

test("a task that the disk guard stops is killed, with the cause and a remedy", async () => {
  const watchDisk: TaskWorld["watchDisk"] = ({ stop }) => {
    void stop("cache");
    return () => undefined;
  };
  const { task, driver } = create({ artifacts: ["*"] }, { watchDisk });

  driver.go();
  await task.ended;

  const detail = expect.stringContaining("prune it with a job");
  expect(task.status).toMatchObject({ end: "output-limit", signal: "SIGKILL", detail });
});

test("S20: a command that succeeds is a node failure if its output cannot be synced", async () => {
  // Opening it fails, as a sync does on a failing disk.
  symlinkSync("missing", join(directory, "stderr.head"));
  const { task, driver, running, run } = create();
  driver.go();

  running.exit({});
  await run;

  expect(task.status).toMatchObject({ end: "agent-fault", exitCode: null });
  expect(task.status.detail).toContain("its output cannot be written to disk");
});

test.each([
  [0, { exitCode: 1, isOverruled: true }, "the command exited with 0, but its output may be"],
  [3, { exitCode: 3 }, "its output may be"],
])("a task that exits with %d and has lost output ends with %j", async (exitCode, facts, start) => {
  const { task, running, run } = await started();

  running.exit({ exitCode, outputLoss: "a cause" });
  await run;

  const detail = `${start} incomplete: a cause`;
  expect(task.status).toMatchObject({ ...facts, end: "exited", outputAtLeast: true, detail });
});

test("a task whose exit code is unknown fails, and says so", async () => {
  const { task, running, run } = await started();

  running.exit({ exitCode: 255, isCodeUnknown: true });
  await run;

  const detail = expect.stringContaining("the command's exit code is unknown");
  const facts = { end: "exited", exitCode: 1, isOverruled: true };
  expect(task.status).toMatchObject({ ...facts, detail });
});

test.each(["00", "01"])("a task's trace context has its submitter's flags %s", (flags) => {
  const { task } = prepared({
    env: { TRACEPARENT: `00-${"a".repeat(32)}-${"b".repeat(16)}-${flags}` },
  });

  expect(task.launch().env["TRACEPARENT"]).toEndWith(`-${flags}`);
});
