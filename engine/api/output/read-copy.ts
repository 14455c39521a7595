import {
  type ArtifactChunk,
  type ArtifactRequest,
  isWithin,
} from "../../platform/artifact-reader.ts";
import type { AttemptCopy } from "../../platform/copy-store.ts";
import type { OutputChunk } from "../../platform/output-reader.ts";

type Range = { readonly offset: number; readonly tailBytes: number };

/** Reads a copy, with the same chunks that the attempt's node would return. */
export async function* outputOfCopy(
  { output }: AttemptCopy,
  { offset, tailBytes }: Range,
): AsyncGenerator<OutputChunk> {
  let from = offset;
  if (tailBytes > 0) {
    let totalBytes = 0;
    for await (const chunk of output()) totalBytes = chunk.offset + chunk.data.length;
    from = Math.max(offset, totalBytes - tailBytes);
  }
  for await (const chunk of output()) {
    const { complete } = chunk;
    if (complete || chunk.offset + chunk.data.length > from) yield since(chunk, from);
  }
}

/** The reader already has everything before `from`, even if that is inside a gap. */
function since(chunk: OutputChunk, from: number): OutputChunk {
  const known = Math.min(Math.max(0, from - chunk.offset), chunk.data.length);
  const offset = chunk.offset + known;
  const skippedBytes = Math.min(chunk.skippedBytes, Math.max(0, chunk.offset - from));
  const skippedCause = skippedBytes === 0 ? "" : chunk.skippedCause;
  return { ...chunk, offset, skippedBytes, skippedCause, data: chunk.data.subarray(known) };
}

export async function* artifactsOfCopy(
  { artifacts }: AttemptCopy,
  { path, list }: Omit<ArtifactRequest, "attemptId">,
): AsyncGenerator<ArtifactChunk> {
  if (artifacts === null) return;
  for await (const chunk of artifacts()) {
    if (!isWithin(chunk.path, path)) continue;
    if (!list) yield chunk;
    else if (chunk.offset === 0) yield { ...chunk, data: new Uint8Array() };
  }
}
