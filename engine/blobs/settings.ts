import { LARGE_BYTES } from "../model/blobs/store-limits.ts";

/** Times in milliseconds; the simulator uses a tenth of each. */
export const BLOB_DEFAULTS = {
  /** Changes that no job waits for are collected for this long before they are reported. */
  batchMillis: 200,
  /** The interval between reports while nothing changes. */
  pollMillis: 5_000,
  /** The delay after a failed call. */
  retryMillis: 500,
  /** The interval between checks of blobs that are only cached. */
  cacheMillis: 15_000,
  /** The interval between comparisons of the whole store with the replicated state. */
  auditMillis: 6 * 3_600_000,
  /** The delay before a copy that could not be read is read again. It doubles with each failure. */
  recheckMillis: 30_000,
  /** The interval between the starts of two passes that hash every local copy. */
  scrubMillis: 3 * 24 * 3_600_000,
  /** The interval between checks whether a pass is due. The first follows the node's start. */
  scrubPollMillis: 30_000,
  /** How long the task host keeps a sealed task. Longer than the lease, after which a late order to start it is ignored. */
  releaseMillis: 16_000,
  /** A holder copies one larger blob at a time, next to the smaller ones. */
  largeBytes: LARGE_BYTES,
};

export type BlobSettings = Readonly<typeof BLOB_DEFAULTS>;
