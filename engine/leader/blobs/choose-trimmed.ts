import type { BlobReport } from "../../model/blobs/blob-sync.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import type { BlobLifetime } from "../../state/blobs/blob-lifetime.ts";
import type { ClusterView } from "../../state/cluster-state.ts";

/** Reducing a smaller output to the head and tail of both streams would save almost nothing. */
export const LARGE_BYTES = 256 * 1024;
/** Deleting this little does not help a disk that others have filled. Only the limit evicts it. */
const SMALL_BYTES = 16 * 1024;
/** How much one round frees on a disk that is low on space. */
const LOW_DISK_STEP_BYTES = 256 * 1024 * 1024;
const TRIMMED_MAX = 250;

/** What a holder that is short of space gives up: large blobs before small ones, oldest first. */
export function chooseTrimmed(
  view: ClusterView,
  lifetime: BlobLifetime,
  { changes: { holder }, excessBytes, isDiskLow }: BlobReport,
): readonly BlobRecord[] {
  const wantedBytes = Math.max(excessBytes, isDiskLow ? LOW_DISK_STEP_BYTES : 0);
  if (wantedBytes === 0 || view.blobs.heldCount(holder) === 0) return [];
  const sizes = [isLarge, isMedium, ...(excessBytes > 0 ? [() => true] : [])];
  for (const hasSize of sizes) {
    const candidates = Iterator.from(view.records(BLOB).values()).filter(
      (blob) => hasSize(blob) && blob.holders.includes(holder) && !lifetime.isNeeded(blob),
    );
    const chosen = firstBytes(candidates.take(TRIMMED_MAX), wantedBytes);
    if (chosen.length > 0) return chosen;
  }
  return [];
}

/** An excerpt can be a little larger than the threshold, and goes only after whole outputs. */
const isLarge = ({ content, sizeBytes }: BlobRecord): boolean =>
  sizeBytes > LARGE_BYTES && content !== "excerpt";

const isMedium = ({ sizeBytes }: BlobRecord): boolean => sizeBytes > SMALL_BYTES;

function firstBytes(blobs: Iterable<BlobRecord>, wantedBytes: number): readonly BlobRecord[] {
  const chosen: BlobRecord[] = [];
  let bytes = 0;
  for (const blob of blobs) {
    chosen.push(blob);
    bytes += blob.sizeBytes;
    if (bytes >= wantedBytes) break;
  }
  return chosen;
}
