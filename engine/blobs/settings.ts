import { LARGE_BYTES } from "../model/blobs/store-limits.ts";

/** Times in milliseconds; the simulator uses a tenth of each. */
export type BlobSettings = {
  /** Changes that no job waits for are collected for this long before they are reported. */
  readonly batchMillis: number;
  /** The interval between reports while nothing changes. */
  readonly pollMillis: number;
  /** The delay after a failed call. */
  readonly retryMillis: number;
  /** The interval between checks of blobs that are only cached. */
  readonly cacheMillis: number;
  /** The interval between comparisons of the whole store with the replicated state. */
  readonly auditMillis: number;
  /** The delay before a copy that could not be read is read again. It doubles with each failure. */
  readonly recheckMillis: number;
  /** The interval between the starts of two passes that hash every local copy. */
  readonly scrubMillis: number;
  /** The interval between checks whether a pass is due. The first follows the node's start. */
  readonly scrubPollMillis: number;
  /** How long the task host keeps a sealed task. Longer than the lease, after which a late order to start it is ignored. */
  readonly releaseMillis: number;
  /** A holder copies one larger blob at a time, next to the smaller ones. */
  readonly largeBytes: number;
};

export const BLOB_DEFAULTS: BlobSettings = {
  batchMillis: 200,
  pollMillis: 5_000,
  retryMillis: 500,
  cacheMillis: 15_000,
  auditMillis: 6 * 3_600_000,
  recheckMillis: 30_000,
  scrubMillis: 3 * 24 * 3_600_000,
  scrubPollMillis: 30_000,
  releaseMillis: 16_000,
  largeBytes: LARGE_BYTES,
};
