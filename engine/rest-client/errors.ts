import type { ErrorCode, Outcome } from "./index.d.ts";

export class NlError extends Error {
  override readonly name: string = "NlError";
  readonly code: ErrorCode;
  readonly hint: string;

  constructor(code: ErrorCode, message: string, hint = "") {
    super(message);
    this.code = code;
    this.hint = hint;
  }
}

export class JobError extends Error {
  override readonly name: string = "JobError";
  readonly outcomes: readonly Outcome[];

  constructor(message: string, outcomes: readonly Outcome[]) {
    super(message);
    this.outcomes = outcomes;
  }
}

export const hasCode = (error: unknown, code: ErrorCode): boolean =>
  error instanceof NlError && error.code === code;
