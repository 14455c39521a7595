import type { StoredBlob } from "../model/blobs/blob-sync.ts";
import type { AttemptId } from "../model/ids.ts";
import type { OutputChunk } from "./output-reader.ts";
import type { TaskStatus } from "./task-host.ts";

/** A chunk of a task's artifact. Every file has at least one, even an empty file. */
export type ArtifactChunk = {
  /** Relative to the job's working directory, or absolute. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly executable: boolean;
  readonly offset: number;
  readonly data: Uint8Array;
  /** Absent for a regular file. */
  readonly kind?: "link" | "directory";
  /** Of a link. */
  readonly target?: string;
  /** Permission bits. Absent, like the time, if an earlier version collected the file. */
  readonly mode?: number;
  /** Unix milliseconds. */
  readonly modifiedAt?: number;
};

export type ArtifactRequest = {
  readonly attemptId: AttemptId;
  /** A file, or a directory with all its contents; empty = everything. */
  readonly path: string;
  /** If true, lists the files without their contents. */
  readonly list: boolean;
};

/** A complete and synced blob outside the store. */
export type BlobFile = StoredBlob & { readonly path: string };

/** Reads what a task on this machine left, once it has ended. */
export interface ArtifactReader {
  /** Throws when the attempt is unknown here, or its files were deleted. */
  readArtifacts(request: ArtifactRequest): AsyncIterable<ArtifactChunk>;
  /** In bytes. Null if none were collected. */
  artifactSizes(attemptId: AttemptId): Promise<readonly number[] | null>;
  /** Moves the files into a pack, which the task keeps. They can still be read. May be repeated. */
  packArtifacts(attemptId: AttemptId): Promise<BlobFile>;
  readFinishedOutput(task: TaskStatus): AsyncIterable<OutputChunk>;
}

export const isWithin = (path: string, wanted: string): boolean =>
  wanted === "" || path === wanted || path.startsWith(`${wanted}/`);
