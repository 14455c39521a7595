import type { BlobId } from "../../model/blobs/blob-id.ts";
import { bytesOnDisk } from "../../model/blobs/store-limits.ts";
import { planStore, type StoreReading } from "../../model/disk/plan-store.ts";
import type { NodeId } from "../../model/ids.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import { otherCopies } from "../../state/blobs/other-copies.ts";
import { readStore, type StoreInput } from "./read-store.ts";

export type TrimInput = StoreInput &
  StoreReading & {
    /** The free capacity of the other servers that take copies. */
    readonly spareBytes: ReadonlyMap<NodeId, number>;
    /** The blobs that an earlier decision is moving. */
    readonly moving: Pick<ReadonlySet<BlobId>, "has">;
    /** False for a blob that other servers have failed to copy. */
    readonly mayMove: (blob: BlobRecord) => boolean;
  };

type Move = { readonly blob: BlobRecord; readonly target: NodeId };

export type Trimming = {
  /** Copies that object storage or two other nodes also have. */
  readonly redundant: readonly BlobRecord[];
  /** Copies to give up for good. Of a large output, the head and tail stay. */
  readonly trimmed: readonly BlobRecord[];
  /** Those of them that are the last copies of kept data. */
  readonly kept: readonly BlobRecord[];
  /** Last copies that another server has space for. They stay until it has them. */
  readonly moves: readonly Move[];
  /** The users whose needed data stays in place of what is lacking, sorted. */
  readonly heldBack: readonly string[];
};

/** Limit on the copies that one decision gives up. The next one continues. */
const TRIMMED_MAX = 250;

/** What `planStore` takes from a node. A last copy moves instead, if a server has space for it. */
export function chooseTrimmed(input: TrimInput): Trimming {
  const { view, holdings, suspects } = input;
  const { redundant, taken, heldBack } = planStore(input, readStore(input));
  const spareBytes = new Map(input.spareBytes);
  const trimmed: BlobRecord[] = [];
  const kept: BlobRecord[] = [];
  const moves: Move[] = [];
  for (const { blob, isKept } of taken.slice(0, TRIMMED_MAX)) {
    const isLast = otherCopies(view, blob, { holder: holdings.holder, suspects }) !== "one";
    if (isLast && input.moving.has(blob.id)) continue;
    const target = isLast && input.mayMove(blob) ? reserveSpace(spareBytes, blob) : undefined;
    if (target !== undefined) moves.push({ blob, target });
    else trimmed.push(blob);
    if (target === undefined && isKept && isLast) kept.push(blob);
  }
  return { redundant: redundant.map(({ blob }) => blob), trimmed, kept, moves, heldBack };
}

/** Takes space for the blob from the first server that has enough, and returns that server. */
export function reserveSpace(
  spareBytes: Map<NodeId, number>,
  blob: BlobRecord,
): NodeId | undefined {
  for (const [target, bytes] of spareBytes) {
    const leftBytes = bytes - bytesOnDisk(blob.sizeBytes);
    if (leftBytes < 0 || blob.holders.includes(target)) continue;
    spareBytes.set(target, leftBytes);
    return target;
  }
  return undefined;
}
