import type { BlobId } from "../../../../engine/model/blobs/blob-id.ts";
import { COPY_LIMIT_BYTES } from "../../../../engine/model/blobs/store-limits.ts";
import type { NodeId } from "../../../../engine/model/ids.ts";
import { must } from "../../checker.ts";
import { EXCERPT_BYTES } from "../../store/blob-disk.ts";
import type { Copy, StoreContents } from "../../store/store-contents.ts";

/** A node gives up these copies together. */
export type Deletion = {
  readonly nodeId: NodeId;
  readonly ids: ReadonlySet<BlobId>;
  /** The one among them that no other node and no bucket has. */
  readonly last: BlobId;
  readonly hasFailedToCopy: boolean;
};

const BLOCK_BYTES = 4_096;
/** Sizes and shares that differ by less than this count as equal. */
const TOLERANCE_BYTES = 4 * BLOCK_BYTES;
const LARGE_OUTPUT_BYTES = 256 * 1024;

/**
 * No last copy is deleted while there is something else to do. `moments` cover the time in which the
 * leader can have decided, so an alternative that appeared or ended meanwhile does not count.
 */
export function mustBeLastResort(deletion: Deletion, moments: readonly StoreContents[]): void {
  const alternatives = moments.map((contents) => alternative(deletion, contents));
  must(alternatives.includes(""), "last copies stay", () => {
    return `${deletion.nodeId} deletes the last copy of ${deletion.last}, but ${alternatives.at(-1)}`;
  });
}

/** In words; empty if there is none. */
function alternative(deletion: Deletion, contents: StoreContents): string {
  const { copies, limitBytes, reportedBytes, spaciousServer, hasWorkingBucket } = contents;
  const last = copies.find(({ blob }) => blob.id === deletion.last);
  if (last === undefined) return "";
  if (last.need === "sure") return "a job needs it";
  const target = hasWorkingBucket ? "the bucket" : spaciousServer;
  if (target !== undefined && !deletion.hasFailedToCopy) return `${target} can take it`;
  const others = copies
    .filter((copy) => copy !== last && deletion.ids.has(copy.blob.id))
    // Large output is cut first, even if what is deleted after it would have been enough.
    .filter((copy) => !isLargeOutput(last) || isLargeOutput(copy))
    // Likewise, no ordinary data outlasts kept data.
    .filter((copy) => last.isKept || !copy.isKept);
  const lackingBytes =
    total(copies, storedBytes) + reportedBytes - limitBytes - total(others, freedBytes);
  if (lackingBytes + TOLERANCE_BYTES <= 0) return "enough is free without it";
  if (contents.isDraining) return "";
  const kept = copies.filter(({ blob }) => !deletion.ids.has(blob.id));
  let offeredBytes = 0;
  for (const [words, bytes] of preferred(last, kept, contents)) {
    offeredBytes += bytes;
    if (offeredBytes >= lackingBytes + TOLERANCE_BYTES) return words;
  }
  return "";
}

/** What comes before `last`, with the bytes that each step frees. */
function preferred(
  last: Copy,
  kept: readonly Copy[],
  contents: StoreContents,
): readonly (readonly [string, number])[] {
  const { copies, hasWorkingBucket, limitBytes } = contents;
  const isRedundant = ({ need, otherNodes, isInBucket }: Copy): boolean =>
    need === "none" && (otherNodes >= 2 || (isInBucket && hasWorkingBucket));
  const isNew = (copy: Copy): boolean => mayBeNewResult(copy, contents);
  const isFree = (copy: Copy): boolean =>
    copy.need === "none" && !awaitsCopy(copy, contents) && !isNew(copy) && !copy.isKept;
  const byOwner = Map.groupBy(
    kept.filter((copy) => !isRedundant(copy)),
    ({ owner }) => owner,
  );
  const own = byOwner.get(last.owner) ?? [];
  byOwner.delete(last.owner);
  // The owner's share is taken at its largest, before anything was deleted.
  const shareBytes = total(
    copies.filter(({ owner }) => owner === last.owner),
    storedBytes,
  );
  const aboveShare = (held: readonly Copy[]): number => {
    const heldBytes = total(held, (copy) => (isNew(copy) || copy.isKept ? 0 : storedBytes(copy)));
    const aboveBytes = heldBytes - shareBytes - TOLERANCE_BYTES;
    return Math.max(0, Math.min(aboveBytes, total(held.filter(isFree), freedBytes)));
  };
  const neededOverLimit = (held: readonly Copy[]): number => {
    const bytes = total(held, (copy) => (copy.need === "sure" ? storedBytes(copy) : 0));
    return bytes > Math.max(limitBytes, shareBytes) ? bytes : 0;
  };
  const comesFirst = (copy: Copy): boolean =>
    isLargeOutput(copy) === isLargeOutput(last)
      ? copies.indexOf(copy) < copies.indexOf(last) &&
        (copy.writtenAt ?? Infinity) < (last.writtenAt ?? 0)
      : isLargeOutput(copy);
  const users = [...byOwner.values()];
  const beyondLimitBytes = total(users, neededOverLimit);
  const redundant = [
    "it has copies that others have too",
    total(kept.filter(isRedundant), storedBytes),
  ] as const;
  if (last.isKept) {
    const ordinary = [own, ...users].flat().filter(isFree);
    return [redundant, ["it has data that nobody asked to keep", total(ordinary, freedBytes)]];
  }
  return [
    redundant,
    ["the needed data of another user exceeds the limit", beyondLimitBytes],
    ["another user stores more", beyondLimitBytes > 0 ? 0 : total(users, aboveShare)],
    [
      "its owner has large output or older data",
      total(own.filter(isFree).filter(comesFirst), freedBytes),
    ],
  ];
}

/** Each user's newest artifacts go after all other data, if they fit into the store. */
function mayBeNewResult(copy: Copy, { copies, limitBytes }: StoreContents): boolean {
  const isNewer = ({ blob, owner, writtenAt, isKept }: Copy): boolean =>
    blob.content === "files" &&
    !isKept &&
    owner === copy.owner &&
    (writtenAt ?? 0) > (copy.writtenAt ?? Infinity);
  const fits = (one: Copy): boolean => storedBytes(one) <= limitBytes;
  return copy.blob.content === "files" && fits(copy) && !copies.some(isNewer);
}

/** Such a copy may be spared, so it is no alternative. */
function awaitsCopy({ blob, otherNodes, isInBucket }: Copy, contents: StoreContents): boolean {
  if (contents.hasBucket) return !isInBucket;
  const isCopied = blob.content !== "excerpt" && blob.sizeBytes <= COPY_LIMIT_BYTES / 10;
  return otherNodes === 0 && isCopied && !blob.isTrimmed;
}

const isLargeOutput = ({ blob }: Copy): boolean =>
  blob.content === "output" && blob.sizeBytes > LARGE_OUTPUT_BYTES;

const storedBytes = ({ blob }: Copy): number =>
  Math.ceil(blob.sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;

const freedBytes = (copy: Copy): number =>
  storedBytes(copy) - (isLargeOutput(copy) ? EXCERPT_BYTES : 0);

const total = <T>(items: readonly T[], bytes: (item: T) => number): number =>
  items.reduce((sum, item) => sum + bytes(item), 0);
