import type { AttemptId, Index } from "../ids.ts";
import type { BlobId, Holder, SealedContent } from "./blob-id.ts";
import type { BlobLocation } from "./manifest.ts";

export type StoredBlob = { readonly id: BlobId; readonly sizeBytes: number };

/** A size of 0 means that the attempt left no files. Such a blob is recorded but never stored. */
export type SealedBlob = StoredBlob & { readonly content: SealedContent };

/** Everything that a finished attempt left, moved from the task host to the store. */
export type SealedAttempt = {
  readonly attemptId: AttemptId;
  readonly blobs: readonly SealedBlob[];
};

/** An attempt whose data has moved since the last report. `detail` is empty for sealing. */
export type DataProgress = { readonly attemptId: AttemptId; readonly detail: string };

/** What has changed in the store of one holder. Applying it twice is harmless. */
export type BlobChanges = {
  readonly holder: Holder;
  readonly sealed: readonly SealedAttempt[];
  readonly uploads: readonly StoredBlob[];
  /** Copies of known blobs. */
  readonly added: readonly BlobId[];
  /** Copies that are missing or damaged. */
  readonly dropped: readonly BlobId[];
  /** Copies given up for lack of space. They are not made again, unless a job needs them. */
  readonly trimmed: readonly BlobId[];
  readonly progress?: readonly DataProgress[];
};

/** The space of a node's store. */
export type StoreSpace = {
  /** Includes cached blobs, and those that are being removed. */
  readonly usedBytes: number;
  /** How much more fits within the limit, without making the disk low. */
  readonly spareBytes: number;
  /** How much must be freed until the disk is no longer low. */
  readonly lackingDiskBytes: number;
  /** How many files must be deleted for that. */
  readonly lackingInodes?: number | undefined;
  /** Absent until a node has counted its store. */
  readonly limitBytes?: number | undefined;
  /** `store-limit` is not set or exceeds the disk, so the limit is a share of the available space. */
  readonly followsDisk?: boolean | undefined;
};
/** A copy that a reader found damaged or missing. */
export type SuspectCopy = { readonly id: BlobId; readonly holder: Holder };

/** A holder's call to the leader. */
export type BlobReport = {
  readonly changes: BlobChanges;
  /** Blobs in the store that the holder may no longer need. */
  readonly checks: readonly StoredBlob[];
  /** Ordered copies that could not be made. */
  readonly failed: readonly BlobId[];
  /** Copies of other holders that the caller could not use. */
  readonly suspects: readonly SuspectCopy[];
  /** Own copies whose reads keep failing. The caller keeps them. */
  readonly unreadable: readonly BlobId[];
  /** Own copies that are damaged but partly readable. The leader orders their removal. */
  readonly damaged: readonly BlobId[];
  /** True only if no earlier order is in progress, except for `largeCopy` and `busySources`. */
  readonly wantsCopies: boolean;
  /** The large blob that the holder is copying. It takes only small ones meanwhile. */
  readonly largeCopy?: BlobId | undefined;
  /** The personal workers from which it is copying. It takes no more of their blobs meanwhile. */
  readonly busySources?: readonly Holder[];
  /** Requests a page of the blobs that the holder should have. */
  readonly audit: "" | "start" | "continue";
  /** The `index` of the previous response. */
  readonly seenIndex: Index;
  /** Bytes over the limit of the store. */
  readonly excessBytes: number;
  readonly isDiskLow: boolean;
  /** Absent for object storage. */
  readonly space?: StoreSpace | undefined;
  /** The `ticket` of the previous response. */
  readonly ticket?: string | undefined;
  /** A worker's instance of its node. */
  readonly instance?: string | undefined;
};

/** The leader's response, sent after the reported changes are committed. */
export type BlobOrders = Readonly<typeof NO_ORDERS>;

export const NO_ORDERS = {
  index: 0 as Index,
  /** A node of 1.6.0 waits for these three before it seals, bundles or lowers its limit. */
  maySeal: false,
  mayBundle: false,
  hasKeepAlert: false,
  /** The least interval between reports while nothing changes. It grows with the cluster. */
  idleMillis: 0,
  remove: [] as readonly BlobId[],
  /** Checked blobs that are worth keeping, although the caller is not one of their holders. */
  cached: [] as readonly BlobId[],
  /** Output to reduce to its head and tail, and then remove. */
  excerpts: [] as readonly { readonly id: BlobId; readonly attemptId: AttemptId }[],
  copies: [] as readonly BlobLocation[],
  /** Copies of the caller that a reader could not use. */
  verify: [] as readonly BlobId[],
  /** Blobs whose records were deleted after `seenIndex`. The holder checks those that it has. */
  deleted: [] as readonly BlobId[],
  /** The leader does not know all of those, so the holder checks every blob. */
  hasGap: false,
  expected: [] as readonly BlobId[],
  isAuditComplete: false,
  /** Admits the holder's next report. */
  ticket: "",
  /** The report had another ticket and was ignored. Only `ticket` is set then. */
  isRejected: false,
};

/** Limit on each list in a report, which keeps its log entry far below 512 KiB. */
export const REPORTED_MAX = 500;

export const noChanges = (holder: Holder): BlobChanges => ({
  holder,
  sealed: [],
  uploads: [],
  added: [],
  dropped: [],
  trimmed: [],
});

export function hasChanges(changes: BlobChanges): boolean {
  const { sealed, uploads, added, dropped, trimmed, progress = [] } = changes;
  return [sealed, uploads, added, dropped, trimmed, progress].some(({ length }) => length > 0);
}
