import { ok, type Result } from "../lib/result.ts";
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
  /** The source may skip what precedes this. */
  readonly resumeAt?: ArtifactPosition | undefined;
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
  packArtifacts(attemptId: AttemptId, owner: string, onProgress?: () => void): Promise<BlobFile>;
  readFinishedOutput(task: TaskStatus): AsyncIterable<OutputChunk>;
}

export const isWithin = (path: string, wanted: string): boolean =>
  wanted === "" || path === wanted || path.startsWith(`${wanted}/`);

/** A byte of an artifact. Every source has the files of an attempt in the same order. */
export type ArtifactPosition = { readonly path: string; readonly offset: number };

type Chunk = ArtifactPosition & { readonly data: Uint8Array };

export const positionAfter = ({ path, offset, data }: Chunk): ArtifactPosition => ({
  path,
  offset: offset + data.length,
});

/** The files from the position on, each with the offset of its first wanted byte. */
export function filesFrom<File extends { readonly path: string }>(
  files: readonly File[],
  from: ArtifactPosition | undefined,
): readonly (readonly [File, number])[] {
  const first = from === undefined ? 0 : files.findIndex(({ path }) => path === from.path);
  if (first < 0) throw new Error(`there is no artifact ${from?.path}`);
  return files.slice(first).map((file, at) => [file, at === 0 ? (from?.offset ?? 0) : 0]);
}

/**
 * Drops what precedes the position, which a source may send again. A source that skips it must
 * still send one chunk of that file, even if it is empty.
 */
export async function* chunksFrom<T extends Chunk, E>(
  from: ArtifactPosition | undefined,
  chunks: Iterable<Result<T, E>> | AsyncIterable<Result<T, E>>,
): AsyncGenerator<Result<T, E>> {
  if (from === undefined) return yield* chunks;
  let isReached = false;
  for await (const chunk of chunks) {
    if (!chunk.ok) return yield chunk;
    const { path, offset, data } = chunk.value;
    if (path !== from.path) {
      if (isReached) yield chunk;
      continue;
    }
    isReached = true;
    const rest = data.subarray(Math.max(0, from.offset - offset));
    if (rest.length > 0)
      yield ok({ ...chunk.value, offset: Math.max(offset, from.offset), data: rest });
  }
}
