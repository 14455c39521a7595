import type { BlobId, Holder } from "../../model/blobs/blob-id.ts";
import { type BlobReport, REPORTED_MAX } from "../../model/blobs/blob-sync.ts";
import type { NodeId } from "../../model/ids.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";

/** Per holder. Further reports are ignored; the next reader or the scrub finds those copies. */
const SUSPECTS_MAX = 10_000;

/** Passes readers' reports of bad copies to their holders. Only a holder gives up its copy. */
export class SuspectCopies {
  readonly #byHolder = new Map<Holder, Set<BlobId>>();

  /** Notes the suspects of a report, and returns the copies that its sender must verify. */
  exchange(view: ClusterView, { suspects, changes }: BlobReport): readonly BlobId[] {
    for (const { id, holder } of suspects) {
      if (view.records(BLOB).get(id)?.holders.includes(holder) !== true) continue;
      const ids = this.#byHolder.get(holder) ?? new Set();
      if (ids.size < SUSPECTS_MAX) this.#byHolder.set(holder, ids.add(id));
    }
    const own = this.#byHolder.get(changes.holder) ?? new Set<BlobId>();
    const taken = [...own.values().take(REPORTED_MAX)];
    for (const id of taken) own.delete(id);
    return taken;
  }
}

/** The sender's unreadable copies that stop counting. The last one stays, as the error may pass. */
export function replaceableCopies(
  view: ClusterView,
  { unreadable, changes }: BlobReport,
  suspects: ReadonlySet<NodeId>,
): readonly BlobId[] {
  const isSource = (holder: Holder): boolean =>
    holder !== changes.holder && isReachable(view, holder, suspects);
  return unreadable.filter((id) => {
    const holders = view.records(BLOB).get(id)?.holders ?? [];
    return holders.includes(changes.holder) && holders.some(isSource);
  });
}
