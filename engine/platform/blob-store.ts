import type { Result } from "../lib/result.ts";
import type { BlobId } from "../model/blobs/blob-id.ts";
import type { BlobOrders, BlobReport, SealedBlob, StoredBlob } from "../model/blobs/blob-sync.ts";
import type { BlobSource, Manifest, ManifestAnswer } from "../model/blobs/manifest.ts";
import type { NlError } from "../model/error-code.ts";
import type { AttemptId, UnixMillis } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { BlobFile } from "./artifact-reader.ts";
import type { Done } from "./completion.ts";
import type { TaskStatus } from "./task-host.ts";

/** The blobs to fetch from one source. A size of 0 is unknown. */
export type Transfer = {
  readonly source: BlobSource;
  readonly blobs: readonly StoredBlob[];
  /** The attempt whose inputs they are, which is a worker node's permission. Empty for a copy. */
  readonly attemptId: AttemptId | "";
  /** The source is a server that fetches them from their holders. */
  readonly mayRelay: boolean;
  /** Whether no job is waiting for the blob now. */
  readonly isBackground?: (id: BlobId) => boolean;
  /** Gets how much of a blob has arrived so far. */
  readonly onReceived?: (id: BlobId, bytes: number) => void;
};

/** What the task host needs besides the fetched blobs. */
export type Assembled = {
  /** The blob that lists what to unpack; null if the dependencies pass only variables. */
  readonly inputs: BlobId | null;
  /** The results of dependencies. */
  readonly env: JobSpec["env"];
  /** Every blob that was created for the purpose. */
  readonly created: readonly StoredBlob[];
};

/** `isPermanent`: every other attempt would fail in the same way. */
export type AssemblyError = { readonly detail: string; readonly isPermanent: boolean };

/** `badCopies`: the blobs that the source lacks or delivered damaged. */
export type TransferError = { readonly detail: string; readonly badCopies: readonly BlobId[] };

export type Verified = {
  /** They did not match their hash, and were removed. */
  readonly damaged: readonly BlobId[];
  /** They are kept, but have no size until they are verified or received again. */
  readonly unreadable: readonly BlobId[];
};

/** One page of a store's contents. `next` is null after the last. */
export type BlobPage = { readonly blobs: readonly StoredBlob[]; readonly next: string | null };

/**
 * All job data on one holder, addressed by content: uploads, and the output and files of finished
 * attempts. A blob appears only when it is complete, durable and matches its hash.
 */
export interface BlobStore {
  /** Bytes over the store's limit. */
  readonly excessBytes: number;
  /** Damaged packs that are kept for their intact blocks. They have no size. */
  readonly partlyReadable?: ReadonlySet<BlobId>;
  /** Null if the blob is not here. */
  sizeOf(id: BlobId): number | null;
  /** Takes effect at once. Returns false for an upload that a user has just sent, which stays. */
  remove(id: BlobId): boolean;
  /** Starts with the empty cursor. */
  list(cursor: string, done: Done<BlobPage, string>): void;
  /** Stores what a finished task left with the task host. The same data gives the same blobs. */
  seal(task: TaskStatus, done: Done<readonly SealOutcome[], string>, onProgress?: () => void): void;
  /** Stores the head and tail of an output. */
  excerpt(id: BlobId, attemptId: AttemptId, done: Done<SealedBlob, string>): void;
  /** Stores as many of the blobs as the source delivers intact. The error says why not all. */
  receive(transfer: Transfer, done: Done<void, TransferError>): void;
  /** Hashes those of the blobs that are here. */
  verify(ids: readonly BlobId[], done: Done<Verified, never>): void;
  /** Every blob of the manifest must be here. */
  assemble(manifest: Manifest, spec: JobSpec, done: Done<Assembled, AssemblyError>): void;
}

/** With `damage`, the data was found damaged, so the blob is not in the store and never will be. */
export type SealOutcome = SealedBlob & { readonly damage?: string };

/** What a holder that runs no tasks provides. */
export type KeptBlobs = Omit<BlobStore, "seal" | "assemble">;

/** The progress of a pass that verifies every blob of a store. */
export type ScrubPosition = {
  readonly startedAt: UnixMillis;
  /** The page in progress; null if the pass is complete. */
  readonly cursor: string | null;
  /** The last verified blob of that page; empty if there is none. */
  readonly lastId: string;
};

/** Keeps the position across restarts, as far as the disk allows. */
export interface ScrubLog {
  load(): ScrubPosition | null;
  save(position: ScrubPosition): void;
}

/** How a holder reaches the servers about job data. */
export interface BlobControl {
  sync(report: BlobReport, done: Done<BlobOrders, NlError>): void;
  getInputs(attemptId: AttemptId, done: Done<ManifestAnswer, NlError>): void;
}

export type BlobRange = { readonly id: BlobId; readonly offset: number; readonly length: number };

/** `sizeBytes` is that of the whole blob. */
export type BlobSlice = { readonly sizeBytes: number; readonly data: Uint8Array };

/**
 * Allows a small pack to share a file with others. `soon` waits briefly for more of them, and `now`
 * is for data that another job may be waiting for.
 */
export type Bundling = "soon" | "now";

/** The bytes under a `BlobStore`. Methods throw on a disk error. */
export interface BlobBytes extends Pick<BlobStore, "sizeOf" | "remove" | "excessBytes"> {
  /** Null if the blob is not here. */
  read(range: BlobRange): Promise<BlobSlice | null>;
  /** Names the blob by its content. Throws `BadCopyError` if that is not `expected`. */
  write(
    chunks: AsyncIterable<Uint8Array>,
    expected: BlobId | "tar" | "pack",
    bundling?: Bundling,
  ): Promise<StoredBlob>;
  /** Throws if the disk has no space for the rest of a large blob. */
  requireSpace(sizeBytes: number, writtenBytes: number): void;
  /** Gives a blob that shares a file one of its own, which the task host can read. */
  unbundle(id: BlobId): Promise<void>;
  /** Adds a file without copying it, if the disk allows that. The file stays, and must not change. */
  link(file: BlobFile, onProgress?: () => void): Promise<StoredBlob>;
  page(cursor: string): Promise<BlobPage>;
}

export type BlobRead = Pick<Transfer, "attemptId" | "mayRelay"> & {
  readonly ranges: readonly BlobRange[];
  /** Attempts whose output may not be recorded yet. Their slices follow, unless the holder is older. */
  readonly recentOutputs?: readonly AttemptId[];
  /** Another holder can be tried next, so this one gets less time. */
  readonly hasAlternative?: boolean;
};

/** Reads from another holder, with a deadline. A slice is null if that holder lacks the blob. */
export interface BlobLink {
  read(source: BlobSource, read: BlobRead): Promise<Result<readonly (BlobSlice | null)[], NlError>>;
}

export type StoredObject = { readonly url: string; readonly sizeBytes: number };

/**
 * An S3-compatible service. Objects are named `s3://bucket/key`. Every method has a deadline, retries
 * transient errors, and throws an error with the service's explanation and without credentials. A
 * bucket that does not exist is an error.
 */
export interface ObjectStorage {
  /** Null if there is no such object. */
  read(url: string, range: Omit<BlobRange, "id">): Promise<BlobSlice | null>;
  /** The object appears only if `chunks` ends without an error. */
  write(url: string, chunks: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void>;
  remove(url: string): Promise<void>;
  /** The objects directly in a directory. Its subdirectories have a trailing slash. */
  list(directory: string): AsyncIterable<StoredObject>;
}
