import type { Result } from "../lib/result.ts";
import type { AttemptId } from "../model/ids.ts";
import type { TaskSignal } from "../model/jobs/task-signals.ts";
import type { TaskUsageReader } from "../model/usage/local-usage.ts";
import type { ArtifactReader } from "./artifact-reader.ts";
import type { OutputReader } from "./output-reader.ts";
import type { TaskHostError } from "./task-host.ts";

/** All operations on this machine's tasks, other than starting and stopping them. */
export type TaskAccess = TaskControl & OutputReader & ArtifactReader & TaskUsageReader;

/** Interacts with a running task on this machine. */
export interface TaskControl {
  /** As fast as the task reads it. Fails with a message when the task host is unavailable. */
  writeInput(chunk: InputChunk): Promise<Result<InputTaken, string>>;
  /** The task decides how to handle the signal. */
  signalTask(attemptId: AttemptId, signal: TaskSignal): Promise<Result<void, TaskHostError>>;
  /** Runs a program inside the task's sandbox. */
  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>>;
}

/** A chunk of a task's standard input. The same chunk may be sent again. */
export type InputChunk = {
  readonly attemptId: AttemptId;
  /** Position of the first byte of `data`. */
  readonly offset: number;
  readonly data: Uint8Array;
  /** True for the last chunk. */
  readonly end: boolean;
  /** The CRC-32C of the input before `offset`. Without it, the input is not compared. */
  readonly prefixCrc?: number | undefined;
};

export type InputTaken = {
  /** The offset of the next chunk. If unchanged, the task is slow and the chunk must be resent. */
  readonly offset: number;
  /** The task has stopped reading, or has finished. */
  readonly closed: boolean;
  /** Another sender has written other input, so `closed` is set for this one. */
  readonly differs?: boolean | undefined;
};

/** One request of an exec session in a task's sandbox. Every part is safe to repeat. */
export type ExecCall = {
  readonly attemptId: AttemptId;
  /** Chosen by the caller; each ID starts at most one program. */
  readonly programId: string;
  /** Empty once the program has started. */
  readonly command: readonly string[];
  /** The size of its terminal; 0 = it has none. */
  readonly columns: number;
  readonly rows: number;
  readonly inputOffset: number;
  readonly input: Uint8Array;
  readonly inputEnd: boolean;
  /** Acknowledges the output before this offset, which can then be discarded. */
  readonly outputOffset: number;
  readonly waitMillis: number;
  readonly stop: boolean;
};

export type ExecUpdate = {
  readonly inputOffset: number;
  readonly inputClosed: boolean;
  readonly output: readonly { readonly stream: number; readonly data: Uint8Array }[];
  /** Set once the program has exited and all of its output has been read. */
  readonly exitCode?: number | undefined;
};
