import {
  type ArtifactChunk,
  type ArtifactRequest,
  filesFrom,
  isWithin,
} from "../../platform/artifact-reader.ts";
import { ArtifactContents } from "./artifact-contents.ts";
import { asPacked, hasArtifacts, readIndex } from "./artifact-index.ts";

const CHUNK_BYTES = 256 * 1024;

/**
 * Reads the artifacts in an output directory, ordered by name. Throws if they have been deleted.
 */
export async function* readArtifacts(
  directory: string,
  { path, list, resumeAt }: Omit<ArtifactRequest, "attemptId">,
): AsyncGenerator<ArtifactChunk> {
  const artifacts = await readIndex(directory);
  await using contents = await ArtifactContents.open(directory);
  for (const [artifact, from] of filesFrom(artifacts, resumeAt)) {
    const { position: _position, ...head } = asPacked(artifact);
    if (!isWithin(head.path, path)) continue;
    if (list || head.sizeBytes <= from) yield { ...head, offset: from, data: new Uint8Array() };
    if (list) continue;
    for (let offset = from; offset < head.sizeBytes; offset += CHUNK_BYTES) {
      const length = Math.min(CHUNK_BYTES, head.sizeBytes - offset);
      yield { ...head, offset, data: await contents.read(artifact, offset, length) };
    }
  }
}

/** Null if no artifacts were collected, or if they have been deleted. */
export async function artifactSizes(directory: string): Promise<readonly number[] | null> {
  if (!hasArtifacts(directory)) return null;
  return (await readIndex(directory)).map(({ sizeBytes }) => sizeBytes);
}
