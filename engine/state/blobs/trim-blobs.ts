import { type BlobId, type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { V1_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { BLOB, type BlobRecord } from "./blob.ts";
import { BlobLifetime } from "./blob-lifetime.ts";
import { otherCopies } from "./other-copies.ts";
import { STORE_SHORTAGE, storeShortage } from "./store-shortage.ts";

/** Entries may be applied between the leader's decision and this one, so it states what it relied on. */
type TrimBlobs = {
  readonly kind: "trim-blobs";
  readonly nodeId: NodeId;
  readonly redundant: readonly BlobId[];
  /** Chosen as copies that one other node has. */
  readonly copied: readonly BlobId[];
  /** Chosen as last copies. */
  readonly trimmed: readonly BlobId[];
  /** How many blobs the node held at the decision, and how many of them were replicated. */
  readonly heldCount: number;
  readonly replicatedCount: number;
  /** Replaces the node's list. */
  readonly heldBack: readonly string[];
};

export const TRIM_BLOBS: LogCommand<TrimBlobs, "trimBlobs"> = {
  kind: "trim-blobs",
  wireCase: "trimBlobs",
  level: V1_LEVEL,
  describe: ({ nodeId, redundant, copied, trimmed }) =>
    `free space on ${nodeId}: ${redundant.length} redundant, ${copied.length + trimmed.length} trimmed`,
  apply: applyTrimBlobs,
};

function applyTrimBlobs(applying: Applying, command: TrimBlobs): Outcome {
  const { state } = applying;
  const { nodeId: holder, heldBack } = command;
  if (!state.nodes.has(holder)) return applying.done(true);
  // What has been removed or has become redundant meanwhile may be enough. If not, the leader decides again.
  const isOutdated =
    state.blobs.heldCount(holder) < command.heldCount ||
    state.blobs.replicatedCount(holder) > command.replicatedCount;
  for (const blob of heldBy(applying, holder, command.redundant)) {
    // Checked here, because another holder may have dropped its copy since the leader chose this one.
    if (otherCopies(state, blob, { holder }) !== "enough") continue;
    // Not marked as trimmed: it needs no new copy now, and gets one if another holder is lost.
    applying.put(BLOB, without(blob, holder));
  }
  const stillCopied = heldBy(applying, holder, command.copied).flatMap((blob) =>
    ["one", "enough"].includes(otherCopies(state, blob, { holder })) ? blob.id : [],
  );
  if (!isOutdated) giveUpCopies(applying, holder, [...stillCopied, ...command.trimmed]);
  const shortage = storeShortage(state, holder);
  if (shortage.heldBack.join() !== heldBack.join()) {
    applying.put(STORE_SHORTAGE, { ...shortage, heldBack });
  }
  return applying.done();
}

/** Removes the holder from these blobs for good, and counts those that it was the last to have. */
export function giveUpCopies(applying: Applying, holder: Holder, ids: readonly BlobId[]): void {
  const { state, at } = applying;
  const lifetime = new BlobLifetime(state, at);
  for (const blob of heldBy(applying, holder, ids)) {
    // Checked here, because a job may have started to need the blob since the leader chose it.
    if (lifetime.isNeeded(blob)) continue;
    applying.put(BLOB, { ...without(blob, holder), isTrimmed: true });
    if (state.featureLevel < V1_LEVEL || holder === OBJECT_STORE) continue;
    const isExpired = blob.content === "upload" && lifetime.isExpired(blob);
    if (isExpired || otherCopies(state, blob, { holder }) !== "none") continue;
    const shortage = storeShortage(state, holder);
    applying.put(STORE_SHORTAGE, {
      ...shortage,
      deletedCount: shortage.deletedCount + 1,
      deletedBytes: shortage.deletedBytes + blob.sizeBytes,
      deletedAt: at,
    });
  }
}

const heldBy = ({ state }: Applying, holder: Holder, ids: readonly BlobId[]): BlobRecord[] =>
  [...new Set(ids)]
    .flatMap((id) => state.records(BLOB).get(id) ?? [])
    .filter(({ holders }) => holders.includes(holder));

const without = (blob: BlobRecord, holder: Holder): BlobRecord => ({
  ...blob,
  holders: blob.holders.filter((one) => one !== holder),
});
