import type { BlobId, Holder } from "../../model/blobs/blob-id.ts";
import type { BlobOrders, BlobReport } from "../../model/blobs/blob-sync.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { isPersonalWorker } from "../../state/nodes/personal-workers.ts";

type Deletions = Pick<BlobOrders, "deleted" | "hasGap">;

/**
 * Keeps the hashes of other users' deleted data from personal workers. A worker could otherwise
 * record such a hash as its own result, and read the bytes before their holders have removed them.
 *
 * Invariant: a worker learns of a deletion only if it has named that blob to this leader.
 *
 * Example: w1's first report gets a gap, so it checks its only blob, A. When A and another user's B
 * are deleted, its orders list only A.
 */
export class KnownBlobs {
  readonly #byHolder = new Map<Holder, Set<BlobId>>();

  /** The part of `all` that the sender of the report may learn. */
  deletionsFor(view: ClusterView, { changes, checks }: BlobReport, all: Deletions): Deletions {
    const { holder, sealed } = changes;
    if (!isPersonalWorker(view, holder)) return all;
    const hasGap = all.hasGap || !this.#byHolder.has(holder);
    const known = this.#byHolder.getOrInsertComputed(holder, () => new Set());
    if (hasGap) known.clear();
    const deleted = all.deleted.filter((id) => known.has(id));
    for (const id of deleted) known.delete(id);
    for (const { id } of [...checks, ...sealed.flatMap(({ blobs }) => blobs)]) {
      if (view.records(BLOB).has(id)) known.add(id);
    }
    return { deleted, hasGap };
  }

  forget(holder: Holder): void {
    this.#byHolder.delete(holder);
  }
}
