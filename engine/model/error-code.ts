import { type Err, err } from "../lib/result.ts";

/** Every error code, with its gRPC status, HTTP status and exit code. */
export const ERROR_CODES = {
  invalid_argument: { grpc: 3, http: 400, exit: 2 },
  invalid_spec: { grpc: 3, http: 400, exit: 2 },
  too_large: { grpc: 3, http: 413, exit: 2 },
  ambiguous_id: { grpc: 3, http: 400, exit: 2 },
  not_found: { grpc: 5, http: 404, exit: 3 },
  expired: { grpc: 5, http: 410, exit: 3 },
  job_conflict: { grpc: 6, http: 409, exit: 4 },
  already_over: { grpc: 9, http: 409, exit: 4 },
  wrong_state: { grpc: 9, http: 409, exit: 4 },
  no_leader: { grpc: 14, http: 503, exit: 5 },
  unreachable: { grpc: 14, http: 503, exit: 5 },
  no_cluster: { grpc: 14, http: 503, exit: 5 },
  /** The outcome is unknown. Check by ID, or retry with the same ID. */
  indefinite: { grpc: 4, http: 504, exit: 5 },
  unauthenticated: { grpc: 16, http: 401, exit: 6 },
  forbidden: { grpc: 7, http: 403, exit: 6 },
  overloaded: { grpc: 8, http: 429, exit: 7 },
  low_disk: { grpc: 8, http: 429, exit: 7 },
  draining: { grpc: 14, http: 503, exit: 7 },
  timed_out: { grpc: 4, http: 504, exit: 9 },
  transfer_failed: { grpc: 10, http: 409, exit: 1 },
  refused: { grpc: 9, http: 409, exit: 1 },
  /** HTTP only: the path exists, but not for this method. */
  method_not_allowed: { grpc: 12, http: 405, exit: 1 },
  /** A call of another scheduler's API that nl does not support. */
  not_served: { grpc: 12, http: 501, exit: 1 },
  /** Some of a job's output was lost or duplicated. */
  output_incomplete: { grpc: 15, http: 500, exit: 1 },
  /** The node's disk failed. Nothing that it could not store was acknowledged. */
  disk_failed: { grpc: 13, http: 500, exit: 74 },
  internal: { grpc: 13, http: 500, exit: 70 },
} as const;

export type ErrorCode = keyof typeof ERROR_CODES;

/** An expected error for a user: what happened, and what to do next. */
export type NlError = {
  readonly code: ErrorCode;
  readonly message: string;
  readonly hint: string;
  /** Milliseconds to wait before trying again; 0 = no advice. */
  readonly retryAfterMillis: number;
  /** Of `overloaded`: the cause ends as soon as other requests have been handled. */
  readonly isBrief?: true;
  /** From a worker node: the addresses of the servers, which serve the call that it rejected. */
  readonly servers?: readonly string[];
};

export const nlError = (
  code: ErrorCode,
  message: string,
  hint = "",
  retryAfterMillis = 0,
): NlError => ({ code, message, hint, retryAfterMillis });

/** The failed result with a new error. */
export const failWith = (...error: Parameters<typeof nlError>): Err<NlError> =>
  err(nlError(...error));

/** The message of a rejection at a cluster-wide limit. `what` is a plural, such as "secrets". */
export const limitReached =
  (what: string, hint: string) =>
  ({ limit }: { readonly limit: number }): NlError =>
    nlError("refused", `the cluster has reached its limit of ${limit} ${what}`, hint);

/** Decodes an error from the wire. A code that this version does not know becomes `internal`. */
export function fromFailure(failure: {
  readonly code: string;
  readonly message: string;
  readonly hint: string;
  readonly retryAfterMillis: number;
}): NlError {
  const code = Object.hasOwn(ERROR_CODES, failure.code) ? (failure.code as ErrorCode) : "internal";
  return nlError(code, failure.message, failure.hint, failure.retryAfterMillis);
}
