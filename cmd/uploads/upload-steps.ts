import type { PatchStep } from "../../engine/client/client.ts";
import { asBuffer } from "../../engine/lib/bytes/as-buffer.ts";
import { orNull } from "../../engine/lib/result.ts";
import { PATCH_BYTES_MAX, PATCH_STEPS_MAX } from "../../engine/model/blobs/store-limits.ts";
import type { HashedArchive } from "./hash-archive.ts";
import { partDigest, type UploadIndex } from "./last-upload.ts";
import { changedFile, type TarPart } from "./tar-parts.ts";

/** Here a step has either data or a range of the base, never both. */
type Steps = Iterator<PatchStep> | AsyncIterator<PatchStep>;

/** The most that a step adds to a request in addition to its data. */
const STEP_BYTES = 20;
const NO_DATA = Buffer.alloc(0);

const dataStep = (data: Uint8Array): PatchStep => ({
  data: asBuffer(data),
  baseOffset: 0,
  baseBytes: 0,
});

export const lengthOf = ({ data, baseBytes }: PatchStep): number => data.length + baseBytes;

export async function* streamSteps(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<PatchStep> {
  for await (const data of bytes) yield dataStep(data);
}

/** Reads only the parts that `base` lacks. Parts that are adjacent in the base become one range. */
export function* directorySteps(
  { parts, index }: HashedArchive,
  base: UploadIndex | null,
): Generator<PatchStep> {
  const baseOffsets = findParts(index, base ?? { hash: "", digests: [], lengths: [] });
  let range = dataStep(NO_DATA);
  let position = 0;
  for (const part of parts()) {
    const baseOffset = baseOffsets[position];
    if (baseOffset !== range.baseOffset + range.baseBytes) {
      if (range.baseBytes > 0) yield range;
      range = { data: NO_DATA, baseOffset: baseOffset ?? 0, baseBytes: 0 };
    }
    if (baseOffset === undefined) yield dataStep(readUnchanged(part, index.digests[position]));
    else range.baseBytes += part.length;
    position += 1;
  }
  if (range.baseBytes > 0) yield range;
}

/** Cuts the steps of an archive into requests. */
export class StepQueue {
  readonly #source: Steps;
  /** Read from the source, and not yet known to have arrived. */
  #held: { readonly start: number; readonly step: PatchStep }[] = [];
  #readBytes = 0;

  constructor(source: Steps) {
    this.#source = source;
  }

  /** The steps from `offset` on that fit in a request of `requestBytes`. Offsets never decrease. */
  async from(offset: number, requestBytes: number): Promise<PatchStep[]> {
    this.#held = this.#held.filter(({ start, step }) => start + lengthOf(step) > offset);
    const steps: PatchStep[] = [];
    let [sendable, rebuildable] = [requestBytes, PATCH_BYTES_MAX];
    while (sendable > 0 && rebuildable > 0 && steps.length < PATCH_STEPS_MAX) {
      const held = this.#held[steps.length] ?? (await this.#readPast(offset));
      if (held === null) break;
      const skipped = Math.max(0, offset - held.start);
      const { data, baseOffset, baseBytes } = held.step;
      const step = {
        data: data.subarray(skipped, skipped + Math.min(sendable, rebuildable)),
        baseOffset: baseOffset + skipped,
        baseBytes: Math.max(0, Math.min(baseBytes - skipped, rebuildable)),
      };
      steps.push(step);
      sendable -= step.data.length + STEP_BYTES;
      rebuildable -= lengthOf(step);
    }
    return steps;
  }

  async #readPast(offset: number) {
    for (;;) {
      const next = await this.#source.next();
      if (next.done) return null;
      const held = { start: this.#readBytes, step: next.value };
      this.#readBytes += lengthOf(held.step);
      if (this.#readBytes <= offset) continue;
      this.#held.push(held);
      return held;
    }
  }
}

/** For each part of `index`, its offset in `base` if it is there. */
function findParts(index: UploadIndex, base: UploadIndex): readonly (number | undefined)[] {
  const positions = new Map(base.digests.map((digest, position) => [digest, position]));
  const offsets = [0];
  for (const length of base.lengths) offsets.push((offsets.at(-1) ?? 0) + length);
  let next = 0;
  return index.digests.map((digest) => {
    // Of several equal parts, the one that follows the last match extends its range.
    const position = base.digests[next] === digest ? next : positions.get(digest);
    next = (position ?? next) + 1;
    return position === undefined ? undefined : offsets[position];
  });
}

function readUnchanged({ path, read }: TarPart, digest: number | undefined): Uint8Array {
  const data = orNull(read);
  if (data !== null && partDigest(data) === digest) return data;
  throw changedFile(path);
}
