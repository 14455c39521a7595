import { statSync, unlinkSync } from "node:fs";
import { constants, type FileHandle, open, truncate, unlink } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { filesTrailer } from "../../blobs/formats/files-pack.ts";
import {
  areBlocksIntact,
  BLOCK_BYTES,
  storedOffset,
  withChecksums,
} from "../../blobs/formats/pack.ts";
import { joinBytes } from "../../lib/bytes/as-buffer.ts";
import { ignoreMissing, unlessMissing } from "../../lib/files/missing-file.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { packBlob } from "../../model/blobs/blob-id.ts";
import type { BlobFile } from "../../platform/artifact-reader.ts";
import { requireSpareSpace } from "../../storage/disk/failed-writes.ts";
import { writeAll } from "../../storage/small-files/write-all.ts";
import { ArtifactContents, FILES_PER_TURN, fitsOneBlock, readAt } from "./artifact-contents.ts";
import { ARTIFACTS_PACK, asPacked, type IndexedFile, readIndex } from "./artifact-index.ts";

/** How much content is on the disk twice at a time. Each step costs one sync. */
export const STEP_BYTES = 64 * BLOCK_BYTES;

/** A range of one file. */
type Part = { readonly artifact: IndexedFile; readonly from: number; readonly to: number };

/** The bytes that begin at `start` in the content as the pack stores them, and what they make obsolete. */
type Step = { readonly start: number; readonly cuts: readonly Part[]; readonly stored: Buffer };

/**
 * Moves the artifacts of an output directory into one pack in that directory (ADR-0043). The pack is
 * a sparse file that is written from its end, so that each synced step can be cut off the end of the
 * files. Their lengths are the only record of progress. After an error or a crash, call it again.
 */
export async function packArtifacts(
  directory: string,
  owner: string,
  onProgress = (): void => {},
): Promise<BlobFile> {
  const artifacts = await readIndex(directory);
  const contentBytes = artifacts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const trailer = filesTrailer(owner, artifacts.map(asPacked));
  const firsts = firstOfEachFile(artifacts);
  const path = join(directory, ARTIFACTS_PACK);
  await using pack = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  await using parent = await open(directory, "r");
  await parent.sync();
  await using contents = await ArtifactContents.open(directory);
  const lastStart = contentBytes - (contentBytes % STEP_BYTES);
  async function* pendingSteps(): AsyncGenerator<Step> {
    for (let start = lastStart; start >= 0; start -= STEP_BYTES) {
      const parts = partsOfStep(artifacts, start);
      if (isMoved(directory, parts)) continue;
      const bytes: Buffer[] = [];
      for (const { artifact, from, to } of parts) {
        bytes.push(await contents.read(artifact, from, to - from));
      }
      if (start === lastStart) bytes.push(trailer);
      const cuts = parts.filter(({ artifact }) => firsts.has(artifact));
      yield { start, cuts, stored: withChecksums(joinBytes(bytes)) };
      onProgress();
    }
  }
  await moveSteps(directory, pack, pendingSteps());
  const sizeBytes = storedOffset(contentBytes + trailer.length);
  return { id: packBlob(await verifiedHash(pack, sizeBytes, onProgress)), sizeBytes, path };
}

/** A shared file is removed with its first bytes in the pack, which are moved last. */
function firstOfEachFile(artifacts: readonly IndexedFile[]): ReadonlySet<IndexedFile> {
  const firsts = new Map<string, IndexedFile>();
  for (const one of artifacts) if (one.sizeBytes > 0) firsts.getOrInsert(one.file, one);
  return new Set(firsts.values());
}

/** The next step is read while the disk syncs this one. Cutting off a step leaves earlier bytes alone. */
async function moveSteps(
  directory: string,
  pack: FileHandle,
  steps: AsyncIterator<Step>,
): Promise<void> {
  for (let next = await steps.next(); !next.done;) {
    const { start, cuts, stored } = next.value;
    requireSpareSpace(directory, stored.length);
    await writeAll(pack, stored, storedOffset(start));
    const moving = pack.datasync().then(() => cutOffAll(directory, cuts));
    const reading = steps.next();
    // After an error in one, the other must not outlive the call.
    await Promise.allSettled([moving, reading]);
    await moving;
    next = await reading;
  }
}

function partsOfStep(artifacts: readonly IndexedFile[], start: number): readonly Part[] {
  return artifacts.flatMap((artifact) => {
    const from = Math.max(0, start - artifact.position);
    const to = Math.min(artifact.sizeBytes, start + STEP_BYTES - artifact.position);
    return from < to ? { artifact, from, to } : [];
  });
}

/** The first part of a step is cut off last. */
function isMoved(directory: string, [first]: readonly Part[]): boolean {
  if (first === undefined) return false;
  const size = statSync(join(directory, first.artifact.file), { throwIfNoEntry: false })?.size ?? 0;
  return size < first.artifact.sizeBytes && size <= keptBytes(first);
}

/** Whole blocks: a file system zeroes the rest of a partial one, perhaps before a crash undoes the cut. */
const keptBytes = ({ from }: Part): number => Math.ceil(from / BLOCK_BYTES) * BLOCK_BYTES;

async function cutOffAll(directory: string, parts: readonly Part[]): Promise<void> {
  for (const [at, part] of parts.toReversed().entries()) {
    await cutOff(directory, part);
    if (at % FILES_PER_TURN === FILES_PER_TURN - 1) await setImmediate();
  }
}

async function cutOff(directory: string, part: Part): Promise<void> {
  const path = join(directory, part.artifact.file);
  const length = keptBytes(part);
  if (length === 0 && fitsOneBlock(part.artifact))
    return void unlessMissing(() => unlinkSync(path));
  if (length === 0) return void (await unlink(path).catch(ignoreMissing));
  // Another artifact may be a hard link to the same file.
  if (length >= part.artifact.sizeBytes || statSync(path).nlink > 1) return;
  // If nl is not root, another user may own the file. It is then removed as a whole, later.
  await truncate(path, length).catch(() => undefined);
}

/** A file that something else has shortened leaves a hole, which must not get a valid name. */
async function verifiedHash(
  pack: FileHandle,
  sizeBytes: number,
  onProgress: () => void,
): Promise<string> {
  const hasher = new Bun.CryptoHasher("sha256");
  const stepBytes = storedOffset(STEP_BYTES);
  const lengthAt = (offset: number): number => Math.min(stepBytes, sizeBytes - offset);
  let reading = readAt(pack, 0, lengthAt(0));
  for (let offset = 0; offset < sizeBytes; offset += stepBytes) {
    const stored = await reading;
    if (stored.length < lengthAt(offset) || !areBlocksIntact(stored)) {
      throw new BadCopyError("an artifact is truncated or damaged");
    }
    // Another thread reads while this one hashes.
    const next = offset + stepBytes;
    if (next < sizeBytes) reading = readAt(pack, next, lengthAt(next));
    hasher.update(stored);
    onProgress();
  }
  return hasher.digest("hex");
}
