import { err, ok, type Result } from "../../lib/result.ts";
import { type AttemptId, parseAttemptId, type UnixMillis } from "../../model/ids.ts";
import { NOTHING_RAN } from "../../model/jobs/run-facts.ts";
import type { TaskSignal } from "../../model/jobs/task-signals.ts";
import type { TaskUsage } from "../../model/usage/local-usage.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Done } from "../../platform/completion.ts";
import type { OutputChunk, OutputReader } from "../../platform/output-reader.ts";
import type {
  ExecCall,
  ExecUpdate,
  InputChunk,
  InputTaken,
  TaskAccess,
} from "../../platform/task-access.ts";
import type {
  Declined,
  DriverStatus,
  Lease,
  TaskHost,
  TaskHostError,
  TaskHostEvent,
  TaskPhase,
  TaskRequest,
  TaskSecret,
  TaskStatus,
  Turn,
} from "../../platform/task-host.ts";
import type { Timers } from "../../platform/timers.ts";
import type { ExecLaunch, RunningExec } from "../../task-host/drivers/task-driver.ts";
import { ExecSessions } from "../../task-host/exec/exec-sessions.ts";
import { WaitingStarts } from "../../task-host/tasks/waiting-starts.ts";
import { FakeOutput } from "./fake-output.ts";

/** A status with defaults for everything that a test does not care about. */
export function taskStatus(attemptId: string, phase: TaskPhase): TaskStatus {
  const isFinished = phase === "exited";
  return {
    attemptId: attemptId as AttemptId,
    fence: 7,
    phase,
    ...NOTHING_RAN,
    end: isFinished ? "exited" : null,
    exitCode: isFinished ? 0 : null,
    driver: "plain",
  };
}

/**
 * Tasks without processes. They run for `runMillis` and exit with `exitCode`, or immediately when
 * stopped. Like the real host, it outlives the executors that connect to it.
 */
export class FakeTaskHost implements TaskHost, TaskAccess {
  startMillis = 1;
  /**
   * With null, the command decides: `echo …` writes and exits 0, `exit N` exits, and any other
   * copies its input until that ends or the test makes it exit.
   */
  runMillis: number | null = 100;
  exitCode = 0;
  /** The limits that its driver claims to enforce. */
  limits: DriverStatus["limits"] = ["memory"];
  /** Called before a task starts, so it may set the fields above. */
  onStart: (request: TaskRequest) => void = () => {};
  onLease: (lease: Lease) => void = () => {};
  readonly starts: AttemptId[] = [];
  readonly stops: { readonly attemptId: AttemptId; readonly reason: string }[] = [];
  readonly declined: Declined[] = [];
  readonly removed: AttemptId[] = [];
  readonly leases: Lease[] = [];
  readonly tasks = new Map<AttemptId, TaskStatus>();
  readonly #outputs = new Map<AttemptId, FakeOutput>();
  readonly #withFiles = new Set<AttemptId>();
  readonly #secrets = new Map<string, readonly TaskSecret[]>();
  readonly #execSessions = new ExecSessions();
  readonly #timers: Timers;
  readonly #clock: Clock;
  readonly #waiting: WaitingStarts;
  #onEvent: (event: TaskHostEvent) => void = () => {};

  constructor(world: { readonly timers: Timers; readonly clock: Clock }) {
    this.#timers = world.timers;
    this.#clock = world.clock;
    this.#waiting = new WaitingStarts({
      hasEnded: (attemptId) => this.tasks.get(attemptId)?.phase === "exited",
      nowMillis: () => world.clock.monotonicMillis(),
      after: (millis, callback) => world.timers.after(millis, callback),
    });
  }

  start(onEvent: (event: TaskHostEvent) => void): void {
    this.#onEvent = onEvent;
    this.connect();
  }

  connect(): void {
    const { limits } = this;
    const drivers = [{ name: "plain", usable: true, detail: "", limits }] as const;
    this.#emit({ kind: "connected", drivers });
    for (const task of this.tasks.values()) this.#emit({ kind: "task", task });
    this.#emit({ kind: "listed" });
  }

  disconnect(): void {
    this.#waiting.dropAll();
    this.#emit({ kind: "disconnected", detail: "broken pipe" });
  }

  startTask(...[request, done, secrets = []]: Parameters<TaskHost["startTask"]>): void {
    this.#later(done);
    const { attemptId, fence, spec } = request;
    this.#secrets.set(parseAttemptId(attemptId).jobId, secrets);
    if (this.tasks.has(attemptId)) return;
    this.onStart(request);
    this.starts.push(attemptId);
    this.#outputs.set(attemptId, new FakeOutput());
    if (spec.artifacts.length > 0) this.#withFiles.add(attemptId);
    if (this.runMillis === null) {
      this.#runCommand(request);
      return;
    }
    this.#show({ ...taskStatus(attemptId, "starting"), fence });
    this.#timers.after(this.startMillis, () => this.#change(attemptId, { phase: "running" }));
    this.#timers.after(this.runMillis, () => this.exit(attemptId, this.exitCode));
  }

  startInTurn(request: TaskRequest, turn: Turn, done: () => void): void {
    this.#waiting.add(request.attemptId, turn, (isDue) => {
      if (isDue) this.startTask(request, done);
      else this.#timers.soon(done);
    });
  }

  stopTask(
    stop: { readonly attemptId: AttemptId; readonly graceMillis: number; readonly reason: string },
    done: Done<void, TaskHostError>,
  ): void {
    this.stops.push(stop);
    this.#later(done);
    const end = stop.reason === "cancelled" ? "cancelled" : "drained";
    this.#exit(stop.attemptId, { end, exitCode: null, signal: "SIGTERM" });
  }

  decline(declined: Declined, done: Done<void, TaskHostError>): void {
    this.declined.push(declined);
    this.#waiting.drop(declined.attemptId);
    this.#later(done);
    if (this.tasks.has(declined.attemptId)) return;
    const { attemptId, fence, end } = declined;
    this.#show({ ...NOTHING_RAN, attemptId, fence, end, phase: "exited" });
  }

  removeTask(attemptId: AttemptId, done: Done<void, TaskHostError>): void {
    this.removed.push(attemptId);
    this.tasks.delete(attemptId);
    this.#later(done);
  }

  renewLease(lease: Lease, onApplied?: () => void): void {
    this.leases.push(lease);
    this.onLease(lease);
    onApplied?.();
  }

  stop(): void {
    this.#waiting.dropAll();
    this.#onEvent = () => {};
  }

  /** The running attempts. */
  get running(): readonly AttemptId[] {
    return [...this.tasks].filter(([, { phase }]) => phase === "running").map(([id]) => id);
  }

  /** The job's running attempt. A job that was assigned ahead and recalled first runs as attempt 2. */
  attemptOf(jobId: string): AttemptId | undefined {
    return this.running.find((id) => parseAttemptId(id).jobId === jobId);
  }

  /** The secrets of the job's latest start. */
  secretsOf(jobId: string): readonly TaskSecret[] | undefined {
    return this.#secrets.get(jobId);
  }

  write(
    attemptId: AttemptId,
    data: string | Uint8Array,
    stream: OutputChunk["stream"] = "stdout",
  ): void {
    this.#output(attemptId).write(data, stream);
  }

  exit(attemptId: AttemptId, exitCode: number): void {
    this.#exit(attemptId, { exitCode });
  }

  async writeInput(chunk: InputChunk): Promise<Result<InputTaken, string>> {
    const { attemptId, offset, data, end } = chunk;
    const output = this.#output(attemptId);
    if (offset > output.length) return err(`the input before byte ${offset} is lost`);
    output.write(data.subarray(output.length - offset), "stdout");
    if (end) this.exit(attemptId, 0);
    return ok({ offset: output.length, closed: end });
  }

  async readUsage(): Promise<readonly TaskUsage[]> {
    return [];
  }

  /** Each task writes the signals that it receives. */
  async signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>> {
    this.write(attemptId, `${signal}\n`);
    return ok(undefined);
  }

  /** An exec program echoes its input, and exits at the end of it. */
  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>> {
    const isRunning = this.running.includes(call.attemptId);
    return this.#execSessions.exchange(call, isRunning ? runEcho : null);
  }

  async *readArtifacts(): AsyncGenerator<never> {}

  packArtifacts(): Promise<never> {
    return Promise.reject(new Error("these tasks leave no files"));
  }

  async artifactSizes(attemptId: AttemptId): Promise<readonly number[] | null> {
    return this.#withFiles.has(attemptId) ? [] : null;
  }

  readFinishedOutput({ attemptId }: TaskStatus): AsyncGenerator<OutputChunk> {
    const { signal } = new AbortController();
    return this.read({ attemptId, offset: 0, tailBytes: 0, follow: false, holds: false, signal });
  }

  async *read(request: Parameters<OutputReader["read"]>[0]): AsyncGenerator<OutputChunk> {
    yield* this.#output(request.attemptId).read(request);
  }

  #runCommand({ attemptId, fence, spec }: TaskRequest): void {
    this.#show({ ...taskStatus(attemptId, "running"), fence, startedAt: this.#clock.now() });
    const [program, ...words] = spec.command;
    if (program === "echo") this.write(attemptId, `${words.join(" ")}\n`);
    if (program === "echo") this.exit(attemptId, 0);
    if (program === "exit") this.exit(attemptId, Number(words[0]));
  }

  #output(attemptId: AttemptId): FakeOutput {
    const output = this.#outputs.get(attemptId);
    if (output === undefined) throw new Error(`no task ${attemptId}`);
    return output;
  }

  #exit(attemptId: AttemptId, how: Partial<TaskStatus>): void {
    const finishedAt: UnixMillis = this.#clock.now();
    const output = this.#outputs.get(attemptId);
    const stdoutBytes = output?.length ?? 0;
    this.#change(attemptId, { end: "exited", ...how, finishedAt, stdoutBytes, phase: "exited" });
    output?.close();
    this.#waiting.releaseDue();
  }

  #change(attemptId: AttemptId, change: Partial<TaskStatus>): void {
    const task = this.tasks.get(attemptId);
    if (task === undefined || task.phase === "exited") return;
    const startedAt = task.startedAt ?? this.#clock.now();
    this.#show({ ...task, startedAt, ...change });
  }

  #show(task: TaskStatus): void {
    this.tasks.set(task.attemptId, task);
    this.#emit({ kind: "task", task });
  }

  #emit(event: TaskHostEvent): void {
    this.#timers.soon(() => this.#onEvent(event));
  }

  #later(done: Done<void, TaskHostError>): void {
    this.#timers.soon(() => done(ok(undefined)));
  }
}

async function runEcho(program: ExecLaunch): Promise<Result<RunningExec, string>> {
  const echo = async (): Promise<number> => {
    await program.onOutput("stderr", Buffer.from(`${program.command.join(" ")}\n`));
    for await (const chunk of program.stdin) await program.onOutput("stdout", chunk);
    return 7;
  };
  return ok({ exited: echo(), resize: async () => {}, kill: async () => {} });
}
