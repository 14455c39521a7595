import type { AttemptId } from "../model/ids.ts";

/** A chunk of a task's artifact. Every file has at least one, even an empty file. */
export type ArtifactChunk = {
  /** Relative to the job's working directory, or absolute. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly executable: boolean;
  readonly offset: number;
  readonly data: Uint8Array;
};

export type ArtifactRequest = {
  readonly attemptId: AttemptId;
  /** A file, or a directory with all its contents; empty = everything. */
  readonly path: string;
  /** If true, lists the files without their contents. */
  readonly list: boolean;
};

/** Reads the artifacts of a task on this machine, once it has ended. */
export interface ArtifactReader {
  /** Throws when the attempt is unknown here, or its files were deleted. */
  readArtifacts(request: ArtifactRequest): AsyncIterable<ArtifactChunk>;
}

export const isWithin = (path: string, wanted: string): boolean =>
  wanted === "" || path === wanted || path.startsWith(`${wanted}/`);
