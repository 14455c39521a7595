import type { AttemptId } from "../model/ids.ts";

/**
 * Why output is missing: the per-job limit, a full disk at the time of writing, the node's limit
 * for all jobs, a corrupt file, or a partitioned node. Empty if none is missing or the cause is
 * unknown.
 */
const SKIP_CAUSES = ["", "limit", "disk-full", "quota", "damaged", "cut-off"] as const;
export type SkipCause = (typeof SKIP_CAUSES)[number];

/** The bytes from `offset` on were written `at` this Unix millisecond. */
export type WrittenAt = { readonly offset: number; readonly at: number };

export type OutputChunk = {
  /** Position of the first byte in the attempt's one sequence, stdout and stderr together. */
  readonly offset: number;
  readonly stream: "stdout" | "stderr" | "none";
  readonly data: Uint8Array;
  /** Bytes before `data` that were not kept. */
  readonly skippedBytes: number;
  readonly skippedCause: SkipCause;
  /** Everything there is has been sent. */
  readonly complete: boolean;
  /** In order; each applies until the next. Absent if timestamps were not kept. */
  readonly written?: readonly WrittenAt[];
};

type WireChunk = Required<Omit<OutputChunk, "stream" | "skippedCause">> & {
  readonly stream: number;
  readonly skippedCause: string;
};

export type OutputRead = {
  readonly offset: number;
  readonly tailBytes: number;
  readonly follow: boolean;
  /** The reader is the `nl run` that submitted the job, so the task is throttled to its pace. */
  readonly holds: boolean;
  readonly signal: AbortSignal;
};

export type OutputRequest = OutputRead & { readonly attemptId: AttemptId };

/** Reads the output of a task on this machine, optionally following it until the task ends. */
export interface OutputReader {
  read(request: OutputRequest): AsyncIterable<OutputChunk>;
}

/** The streams by their numbers in a gRPC message. */
export const WIRE_STREAMS = ["none", "stdout", "stderr"] as const;

/** A stream or a cause from another version is treated as unknown. */
export function decodeChunk(wire: WireChunk): OutputChunk {
  const { offset, data, skippedBytes, complete, written } = wire;
  const skippedCause = SKIP_CAUSES.find((cause) => cause === wire.skippedCause) ?? "";
  const stream = WIRE_STREAMS[wire.stream] ?? "none";
  return { offset, data, skippedBytes, skippedCause, complete, stream, written };
}
