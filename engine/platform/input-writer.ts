import type { Result } from "../lib/result.ts";
import type { AttemptId } from "../model/ids.ts";

/** A chunk of a task's standard input. The same chunk may be sent again. */
export type InputChunk = {
  readonly attemptId: AttemptId;
  /** Position of the first byte of `data`. */
  readonly offset: number;
  readonly data: Uint8Array;
  /** True for the last chunk. */
  readonly end: boolean;
};

export type InputTaken = {
  /** The offset of the next chunk. If unchanged, the task is slow and the chunk must be resent. */
  readonly offset: number;
  /** The task has stopped reading, or has finished. */
  readonly closed: boolean;
};

/** Writes standard input to a task on this machine, as fast as the task reads it. */
export interface InputWriter {
  /** Fails with a message when the task host is unavailable. */
  writeInput(chunk: InputChunk): Promise<Result<InputTaken, string>>;
}
