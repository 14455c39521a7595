import { err, ok, type Result } from "../../lib/result.ts";
import { type AttemptId, parseAttemptId, type UnixMillis } from "../../model/ids.ts";
import { NOTHING_RAN } from "../../model/run-facts.ts";
import type { TaskSignal } from "../../model/task-signals.ts";
import type { TaskUsage } from "../../model/usage/local-usage.ts";
import type { OutputChunk, OutputReader } from "../../platform/output-reader.ts";
import type {
  ExecCall,
  ExecUpdate,
  InputChunk,
  InputTaken,
  TaskAccess,
} from "../../platform/task-access.ts";
import type {
  TaskHost,
  TaskHostError,
  TaskHostEvent,
  TaskRequest,
  TaskSecret,
  TaskStatus,
} from "../../platform/task-host.ts";
import type { ExecLaunch, RunningExec } from "../../task-host/drivers/task-driver.ts";
import { ExecSessions } from "../../task-host/exec/exec-sessions.ts";

type FakeTask = {
  status: TaskStatus;
  output: Buffer;
  /** The stream of the whole output. */
  stream: OutputChunk["stream"];
  readonly leavesFiles: boolean;
  readonly changed: Set<() => void>;
};

/**
 * Tasks without processes: `echo …` writes and exits 0, `exit N` exits, `hold` runs until the test
 * makes it write or exit, and `cat` copies its input.
 */
export class FakeTaskHost implements TaskHost, TaskAccess {
  readonly #tasks = new Map<AttemptId, FakeTask>();
  readonly #secrets = new Map<string, readonly TaskSecret[]>();
  readonly #programs = new ExecSessions();
  #onEvent: (event: TaskHostEvent) => void = () => {};

  start(onEvent: (event: TaskHostEvent) => void): void {
    this.#onEvent = onEvent;
    setImmediate(() => {
      const plain = { name: "plain", usable: true, detail: "fake", limits: [] } as const;
      onEvent({ kind: "connected", drivers: [plain] });
      for (const { status } of this.#tasks.values()) onEvent({ kind: "task", task: status });
      onEvent({ kind: "listed" });
    });
  }

  startTask(...[request, done, secrets = []]: Parameters<TaskHost["startTask"]>): void {
    this.#secrets.set(parseAttemptId(request.attemptId).jobId, secrets);
    setImmediate(() => {
      done(ok(undefined));
      if (!this.#tasks.has(request.attemptId)) this.#run(request);
    });
  }

  startInTurn(...[, , done]: Parameters<TaskHost["startInTurn"]>): void {
    setImmediate(done);
  }

  stopTask(
    stop: Parameters<TaskHost["stopTask"]>[0],
    done: Parameters<TaskHost["stopTask"]>[1],
  ): void {
    setImmediate(() => {
      done(ok(undefined));
      if (this.#tasks.has(stop.attemptId)) {
        this.#set(stop.attemptId, { phase: "exited", end: "cancelled", signal: "SIGTERM" });
      }
    });
  }

  decline(...[{ attemptId, fence, end }, done]: Parameters<TaskHost["decline"]>): void {
    setImmediate(() => {
      done(ok(undefined));
      if (this.#tasks.has(attemptId)) return;
      const task = { ...NOTHING_RAN, attemptId, fence, phase: "exited", end } as const;
      this.#onEvent({ kind: "task", task });
    });
  }

  removeTask(_attemptId: AttemptId, done: Parameters<TaskHost["removeTask"]>[1]): void {
    setImmediate(() => done(ok(undefined)));
  }

  renewLease(): void {}

  stop(): void {}

  /** The running attempts. */
  get running(): readonly AttemptId[] {
    return [...this.#tasks]
      .filter(([, { status }]) => status.phase === "running")
      .map(([id]) => id);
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
    text: string | Uint8Array,
    stream: OutputChunk["stream"] = "stdout",
  ): void {
    const task = this.#task(attemptId);
    task.stream = stream;
    task.output = Buffer.concat([task.output, Buffer.from(text)]);
    for (const notify of [...task.changed]) notify();
  }

  exit(attemptId: AttemptId, exitCode: number): void {
    this.#set(attemptId, { phase: "exited", end: "exited", exitCode });
  }

  async writeInput({
    attemptId,
    offset,
    data,
    end,
  }: InputChunk): Promise<Result<InputTaken, string>> {
    const task = this.#task(attemptId);
    const taken = task.output.length;
    if (offset > taken) return err(`the input before byte ${offset} is lost`);
    this.write(attemptId, Buffer.from(data.subarray(taken - offset)).toString());
    if (end) this.exit(attemptId, 0);
    return ok({ offset: task.output.length, closed: end });
  }

  /** Each task writes the signals that it receives. */
  async readUsage(): Promise<readonly TaskUsage[]> {
    return [];
  }

  async signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>> {
    this.write(attemptId, `${signal}\n`);
    return ok(undefined);
  }

  /** An exec program echoes its input, and exits at the end of it. */
  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>> {
    const isRunning = this.running.includes(call.attemptId);
    return this.#programs.exchange(call, isRunning ? runEcho : null);
  }

  async *readArtifacts(): AsyncGenerator<never> {}

  packArtifacts(): Promise<never> {
    return Promise.reject(new Error("these tasks leave no files"));
  }

  async countArtifacts(attemptId: AttemptId): Promise<number | null> {
    return this.#tasks.get(attemptId)?.leavesFiles ? 0 : null;
  }

  readFinishedOutput({ attemptId }: TaskStatus): AsyncGenerator<OutputChunk> {
    const { signal } = new AbortController();
    return this.read({ attemptId, offset: 0, tailBytes: 0, follow: false, holds: false, signal });
  }

  async *read(request: Parameters<OutputReader["read"]>[0]): AsyncGenerator<OutputChunk> {
    const { attemptId, follow, signal } = request;
    const task = this.#task(attemptId);
    let offset = request.offset;
    for (;;) {
      const isFinished = task.status.phase === "exited";
      const data = task.output.subarray(offset);
      const complete = isFinished || !follow;
      yield { offset, stream: task.stream, data, skippedBytes: 0, skippedCause: "", complete };
      offset += data.length;
      if (complete || signal.aborted) return;
      await new Promise<void>((resolve) => {
        const notify = (): void => {
          task.changed.delete(notify);
          resolve();
        };
        task.changed.add(notify);
        signal.addEventListener("abort", notify);
      });
    }
  }

  #run(request: TaskRequest): void {
    const { attemptId, fence, spec } = request;
    const status: TaskStatus = {
      attemptId,
      fence,
      phase: "running",
      ...NOTHING_RAN,
      startedAt: Date.now() as UnixMillis,
      driver: "plain",
    };
    this.#tasks.set(attemptId, {
      status,
      output: Buffer.alloc(0),
      stream: "stdout",
      leavesFiles: spec.artifacts.length > 0,
      changed: new Set(),
    });
    this.#onEvent({ kind: "task", task: status });
    const [program, ...words] = spec.command;
    if (program === "echo") this.write(attemptId, `${words.join(" ")}\n`);
    if (program === "echo") this.exit(attemptId, 0);
    if (program === "exit") this.exit(attemptId, Number(words[0]));
  }

  #set(attemptId: AttemptId, change: Partial<TaskStatus>): void {
    const task = this.#task(attemptId);
    if (task.status.phase === "exited") return;
    const finishedAt = Date.now() as UnixMillis;
    task.status = { ...task.status, ...change, finishedAt, stdoutBytes: task.output.length };
    this.#onEvent({ kind: "task", task: task.status });
    for (const notify of [...task.changed]) notify();
  }

  #task(attemptId: AttemptId): FakeTask {
    const task = this.#tasks.get(attemptId);
    if (task === undefined) throw new Error(`no task ${attemptId}`);
    return task;
  }
}

async function runEcho(program: ExecLaunch): Promise<Result<RunningExec, string>> {
  const said = async (): Promise<number> => {
    await program.onOutput("stderr", Buffer.from(`${program.command.join(" ")}\n`));
    for await (const chunk of program.stdin) await program.onOutput("stdout", chunk);
    return 7;
  };
  return ok({ exited: said(), resize: async () => {}, kill: async () => {} });
}
