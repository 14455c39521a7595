import type {
  Artifact,
  FlowDocument,
  GetFlowResponse,
  JobDocument,
  JobWithAttempts,
  Problem,
} from "../../proto/openapi.js";

export type { Artifact, FlowDocument, JobDocument };

export type Job = JobWithAttempts;
export type FlowStatus = GetFlowResponse;
export type ErrorCode = Problem["code"];

/** Creates a client. It opens connections as needed, and does not have to be closed. */
export declare function connect(options?: ConnectOptions): Client;

export type ConnectOptions = {
  /**
   * The URL of each server, such as `https://n1.example.com:7181`, with a path prefix if a proxy
   * needs one. Default: the comma-separated list in `NL_URL`.
   */
  readonly url?: string | readonly string[] | undefined;
  /** An API or OIDC token, or a function that is called for each request. Default: `NL_TOKEN`. */
  readonly token?: string | (() => string | Promise<string>) | undefined;
  /** The cluster's CA certificate as PEM. Default: the file in `NL_CA`, or else the usual CAs. */
  readonly ca?: string | undefined;
  /** How long a call is retried after its first failure. Default: 60 s. */
  readonly retryMillis?: number | undefined;
  /** How long a server may be silent before the next one is tried. Default: 15 s. */
  readonly requestTimeoutMillis?: number | undefined;
};

/** Every method is retried on the other servers, and rejects with an `NlError` if that fails. */
export type Client = {
  /** Submits a job and returns its id. */
  submit(job: JobDocument, options?: SubmitOptions): Promise<string>;
  /** Submits a job, waits for it and returns its output. Aborting cancels the job. */
  run(job: JobDocument, options?: RunOptions): Promise<Outcome>;
  /**
   * Runs the job once for each item, as one array, and returns the outcomes in the order of the
   * items. An element finds its item in `NL_ARRAY_ITEM`. Aborting cancels the array.
   */
  map(
    items: Iterable<string | number>,
    job: Omit<JobDocument, "array">,
    options?: MapOptions,
  ): Promise<Outcome[]>;
  /** `id` may be a unique prefix, or `ID/INDEX` for an element of an array. */
  get(id: string, options?: CallOptions): Promise<Job>;
  /** Returns the job when it has finished, whether or not it succeeded. */
  wait(id: string, options?: CallOptions): Promise<Job & Notes>;
  /** Cancels a job. It is not an error if the job has already finished. */
  cancel(id: string, options?: CallOptions): Promise<void>;
  /** Reads a job's output. An interrupted read resumes on another server at the same byte. */
  logs(id: string, options?: LogOptions): AsyncIterableIterator<LogChunk>;
  /** For an array, the paths are `INDEX/PATH`, and every element must have completed. */
  artifacts(id: string, options?: CallOptions): Promise<readonly Artifact[]>;
  /** Downloads one artifact into memory. */
  artifact(id: string, path: string, options?: CallOptions): Promise<Uint8Array>;
  /** The JSON value that the job wrote to its `result` file; for an array, the list of them. */
  result(id: string, options?: CallOptions): Promise<unknown>;
  /** Uploads a tar archive and returns the value for a job's `upload`. */
  upload(tar: Uint8Array, options?: CallOptions): Promise<string>;
  /** Submits a flow and returns its id. */
  submitFlow(flow: FlowDocument, options?: FlowOptions): Promise<string>;
  getFlow(idOrName: string, options?: CallOptions): Promise<FlowStatus>;
  /** Returns the flow when it has finished, whether or not it succeeded. */
  waitFlow(idOrName: string, options?: CallOptions): Promise<FlowStatus & Notes>;
  /** Cancels the unfinished steps of a flow. Its `finally` steps still run. */
  cancelFlow(idOrName: string, options?: CallOptions): Promise<void>;
};

export type CallOptions = {
  /** Aborting rejects the call with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
};

export type SubmitOptions = CallOptions & {
  /**
   * Submissions by one user with the same key create one job or flow. The default is random, which
   * covers the client's own retries. Set it if the whole program may be repeated.
   */
  readonly idempotencyKey?: string | undefined;
};

export type RunOptions = SubmitOptions & {
  /**
   * Reject with a `JobError` unless each job completed and all of its output was read, and emit the
   * notes of completed jobs as process warnings of the type `NlWarning`. Default: true.
   */
  readonly check?: boolean | undefined;
};

export type MapOptions = RunOptions & {
  /** Maximum number of elements that run at once. Default: no limit. */
  readonly maxParallel?: number | undefined;
};

export type FlowOptions = SubmitOptions & {
  /** Values for the flow's parameters, by name. */
  readonly parameters?: Readonly<Record<string, string | number | boolean>> | undefined;
};

export type LogOptions = CallOptions & {
  /** Keep reading, also through retries, until the job has finished. Default: false. */
  readonly follow?: boolean | undefined;
  /** Default: both. */
  readonly stream?: "stdout" | "stderr" | undefined;
  /** Default: the latest attempt. */
  readonly attempt?: number | undefined;
};

export type LogChunk = {
  /** The index of the element, in the output of an array. */
  readonly element?: number;
  readonly attempt: number;
  readonly stream: "stdout" | "stderr";
  readonly data: Uint8Array;
  /** `data` as UTF-8. A character that spans two chunks is in the second. */
  readonly text: string;
  /** Bytes of either stream before this chunk that were not kept, as with `output_keep`. */
  readonly skippedBytes: number;
  /** Why output is missing here. With `cut-off`, the node was lost and the amount is unknown. */
  readonly skippedCause: string;
};

export type Notes = {
  /** What `nl run` would report, such as a child process that was killed for its memory. */
  readonly notes: readonly string[];
};

export type Outcome = Notes & {
  readonly id: string;
  /** `skipped`: an element that never ran, because its array ended first. */
  readonly state: "completed" | "failed" | "cancelled" | "skipped";
  readonly exitCode: number | null;
  /** Why the job did not complete. */
  readonly reason: string;
  /** The output of the last attempt, as UTF-8. Use `logs` for binary or very large output. */
  readonly stdout: string;
  readonly stderr: string;
  /** Bytes that the job wrote, but that are not in `stdout` or `stderr`. */
  readonly missingBytes: number;
};

/** A request that failed. The codes are those of the command line (`nl help exit-codes`). */
export declare class NlError extends Error {
  constructor(code: ErrorCode, message: string, hint?: string);
  readonly code: ErrorCode;
  /** How to resolve the error; may be empty. */
  readonly hint: string;
}

/** A job of `run` or `map` did not complete, or part of its output is missing. */
export declare class JobError extends Error {
  constructor(message: string, outcomes: readonly Outcome[]);
  /** The outcome of every job of the call, including those that completed. */
  readonly outcomes: readonly Outcome[];
}
