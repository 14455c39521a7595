import type { Result } from "../../engine/lib/result.ts";
import { type NlError, nlError } from "../../engine/model/error-code.ts";

/** Carries an expected failure to `report`, which prints it and picks the exit code. */
export class NlFailure extends Error {
  readonly error: NlError;
  /** Further errors in the same input. */
  readonly others: NlError[] = [];
  /** The path of the invalid field in its document; otherwise empty. */
  readonly path: readonly string[];

  constructor(error: NlError, path: readonly string[] = []) {
    super(error.message);
    this.error = error;
    this.path = path;
  }
}

export const nlFailure = (...error: Parameters<typeof nlError>): NlFailure =>
  new NlFailure(nlError(...error));

/** Returns the value or throws the error, for commands, which handle every failure alike. */
export function orFail<T>(result: Result<T, NlError>): T {
  if (!result.ok) throw new NlFailure(result.error);
  return result.value;
}

/** For `catch`: returns an expected failure, and throws anything else again. */
export function asFailure(cause: unknown): NlFailure {
  if (cause instanceof NlFailure) return cause;
  throw cause;
}
