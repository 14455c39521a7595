import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AttemptId } from "../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import {
  EMPTY_SANDBOX,
  type ExecLaunch,
  type OutputStream,
  type RunningTask,
  type TaskDriver,
  type TaskExit,
  type TaskLaunch,
} from "../../engine/task-host/drivers/task-driver.ts";

export type Ran = { readonly exit: TaskExit; readonly stdout: string; readonly stderr: string };

export type StartedTask = {
  readonly task: RunningTask;
  readonly launch: TaskLaunch;
  readonly output: Record<OutputStream, Buffer[]>;
};

type ExecOptions = { readonly input?: string; readonly terminal?: ExecLaunch["terminal"] };

/** A start returns just before the command runs. The first output proves that it is running. */
export async function firstOutput({ output }: StartedTask): Promise<void> {
  while (output.stdout.length === 0) await Bun.sleep(5);
}

export async function* typed(text: string): AsyncGenerator<Uint8Array> {
  if (text !== "") yield Buffer.from(text);
}

/**
 * Unique across drivers and test processes, so that leftovers of one never collide with another.
 */
let attemptCount = process.pid * 1_000;

/** Runs commands with one driver, each as its own attempt. */
export class DriverLab {
  readonly #create: (directory: string) => TaskDriver;
  readonly #array: string;
  readonly #backlog: string;
  #made: { readonly directory: string; readonly driver: TaskDriver } | null = null;

  /** With `array`, every command is an element of that array. Likewise for `backlog`. */
  constructor(create: (directory: string) => TaskDriver, array = "", backlog = "") {
    this.#backlog = backlog;
    this.#array = array;
    this.#create = create;
  }

  get driver(): TaskDriver {
    return this.#open().driver;
  }

  get directory(): string {
    return this.#open().directory;
  }

  async start(
    command: readonly string[],
    spec: Partial<JobSpec> = {},
    overrides: Partial<TaskLaunch> = {},
  ): Promise<StartedTask> {
    const output = { stdout: [], stderr: [] } as Record<OutputStream, Buffer[]>;
    const launch = { ...this.launch(command, spec, output), ...overrides };
    const gate = { mayStart: () => true, signal: new AbortController().signal };
    const started = await this.driver.start(launch, gate);
    if (!started.ok) throw new Error(`${started.error.kind}: ${started.error.detail}`);
    return { task: started.value, launch, output };
  }

  async run(
    command: readonly string[],
    spec: Partial<JobSpec> = {},
    launch: Partial<TaskLaunch> = {},
  ): Promise<Ran> {
    return this.end(await this.start(command, spec, launch));
  }

  /**
   * Runs a command in its own /work, which has the file `input`. `stderr` ends with the names that
   * the host finds there afterwards.
   */
  async runInWork(command: readonly string[], mounts: TaskLaunch["mounts"] = []): Promise<Ran> {
    const { attemptId, directory } = this.launch(command);
    const source = join(directory, "work");
    mkdirSync(source);
    chmodSync(source, 0o1777);
    writeFileSync(join(source, "input"), "");
    const all = [{ source, target: "/work", readOnly: false }, ...mounts];
    const ran = await this.run(
      command,
      { workdir: "/work" },
      { attemptId, directory, mounts: all },
    );
    chmodSync(source, 0o700);
    return { ...ran, stderr: `${ran.stderr}${readdirSync(source).sort().join(" ")}` };
  }

  /** Runs an exec command to completion. */
  async open(
    { task }: StartedTask,
    command: readonly string[],
    { input = "", terminal = null }: ExecOptions = {},
  ) {
    const output: Record<OutputStream, Buffer[]> = { stdout: [], stderr: [] };
    const opened = await task.open({
      command,
      terminal,
      stdin: typed(input),
      onOutput: (stream, bytes) => void output[stream].push(Buffer.from(bytes)),
    });
    if (!opened.ok) throw new Error(opened.error);
    const code = await opened.value.exited;
    const text = (stream: OutputStream) => Buffer.concat(output[stream]).toString();
    return { code, stdout: text("stdout"), stderr: text("stderr") };
  }

  async end({ task, launch, output }: StartedTask): Promise<Ran> {
    const exit = await task.exited;
    await this.driver.remove(launch.attemptId);
    const text = (stream: OutputStream) => Buffer.concat(output[stream]).toString("latin1");
    return { exit, stdout: text("stdout"), stderr: text("stderr") };
  }

  launch(
    command: readonly string[],
    spec: Partial<JobSpec> = {},
    output: Record<OutputStream, Buffer[]> = { stdout: [], stderr: [] },
  ): TaskLaunch {
    attemptCount += 1;
    const attemptId = `testtesttest.${attemptCount}` as AttemptId;
    const directory = join(this.directory, attemptId);
    mkdirSync(directory);
    return {
      attemptId,
      fence: attemptCount,
      clusterId: "testcluster",
      array: this.#array,
      backlog: this.#backlog,
      spec: { ...SPEC_DEFAULTS, name: "", image: "", env: {}, labels: {}, ...spec, command },
      directory,
      env: { ...spec.env, NL_JOB_ID: "testtesttest", NL_ATTEMPT: `${attemptCount}`, NL_FENCE: "9" },
      onOutput: (stream, bytes) => void output[stream].push(Buffer.from(bytes)),
      ...EMPTY_SANDBOX,
    };
  }

  remove(): void {
    if (this.#made !== null) rmSync(this.#made.directory, { recursive: true, force: true });
  }

  /** Opens on first use, so that a skipped suite leaves nothing behind. */
  #open(): { readonly directory: string; readonly driver: TaskDriver } {
    if (this.#made === null) {
      const directory = mkdtempSync(join(tmpdir(), "nl-driver-"));
      this.#made = { directory, driver: this.#create(directory) };
    }
    return this.#made;
  }
}
