import { existsSync } from "node:fs";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import {
  type ArtifactChunk,
  type ArtifactRequest,
  isWithin,
} from "../../platform/artifact-reader.ts";
import { isTrimmed } from "../output/trim-output.ts";
import { ARTIFACTS_INDEX, type ArtifactFile, ENTRIES_INDEX } from "./artifact-index.ts";

const CHUNK_BYTES = 256 * 1024;

/**
 * Reads the artifacts in an output directory, ordered by name. Throws if they have been deleted.
 */
export async function* readArtifacts(
  directory: string,
  { path, list }: Omit<ArtifactRequest, "attemptId">,
): AsyncGenerator<ArtifactChunk> {
  for (const { file, ...head } of await indexOf(directory)) {
    if (!isWithin(head.path, path)) continue;
    if (list || head.sizeBytes === 0) yield { ...head, offset: 0, data: new Uint8Array() };
    else yield* chunksOf(join(directory, file), head);
  }
}

/** Null if no artifacts were collected, or if they have been deleted. */
export async function countArtifacts(directory: string): Promise<number | null> {
  return existsSync(join(directory, ARTIFACTS_INDEX)) ? (await indexOf(directory)).length : null;
}

async function indexOf(directory: string): Promise<readonly ArtifactFile[]> {
  if (!existsSync(join(directory, ARTIFACTS_INDEX))) {
    const isDeleted = isTrimmed(directory);
    throw new Error(
      isDeleted ? "they were deleted to free disk space on this node" : "none were saved",
    );
  }
  const indexes = [ARTIFACTS_INDEX, ENTRIES_INDEX].map((name) => join(directory, name));
  const texts = await Promise.all(indexes.filter(existsSync).map((path) => readFile(path, "utf8")));
  const files: ArtifactFile[] = texts.flatMap((text) => JSON.parse(text));
  return files.sort((one, other) => (one.path < other.path ? -1 : 1));
}

async function* chunksOf(
  file: string,
  head: Omit<ArtifactFile, "file">,
): AsyncGenerator<ArtifactChunk> {
  const handle = await open(file, "r");
  try {
    for (let offset = 0; offset < head.sizeBytes; ) {
      const { buffer, bytesRead } = await handle.read(
        Buffer.allocUnsafe(Math.min(CHUNK_BYTES, head.sizeBytes - offset)),
      );
      if (bytesRead === 0) throw new Error(`${head.path} is truncated`);
      yield { ...head, offset, data: buffer.subarray(0, bytesRead) };
      offset += bytesRead;
    }
  } finally {
    await handle.close();
  }
}
