import type { Result } from "../lib/result.ts";
import type { AttemptId } from "../model/ids.ts";
import type { TaskHostError } from "./task-host.ts";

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

/** Runs programs inside the sandbox of a running task on this machine. */
export interface TaskExec {
  exchange(call: ExecCall): Promise<Result<ExecUpdate, TaskHostError>>;
}
