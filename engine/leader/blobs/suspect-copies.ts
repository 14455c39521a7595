import type { BlobId, Holder } from "../../model/blobs/blob-id.ts";
import { type BlobReport, REPORTED_MAX } from "../../model/blobs/blob-sync.ts";
import { type NodeId, parseAttemptId } from "../../model/ids.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { mayRecompute } from "../../scheduler/inputs/lost-work.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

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

  forget(holder: Holder): void {
    this.#byHolder.delete(holder);
  }
}

/**
 * The sender's unreadable and damaged copies that stop counting. The last one stays, because a read
 * error may pass and intact blocks can be read, unless it is damaged and will be computed again.
 */
export function replaceableCopies(
  view: ClusterView,
  { unreadable, damaged, changes }: BlobReport,
  suspects: ReadonlySet<NodeId>,
): readonly BlobId[] {
  const isSource = (holder: Holder): boolean =>
    holder !== changes.holder && isReachable(view, holder, suspects);
  const held = (ids: readonly BlobId[]): readonly BlobRecord[] =>
    ids
      .flatMap((id) => view.records(BLOB).get(id) ?? [])
      .filter(({ holders }) => holders.includes(changes.holder));
  return [
    ...held(unreadable).filter(({ holders }) => holders.some(isSource)),
    ...held(damaged).filter((blob) => blob.holders.some(isSource) || willRecompute(view, blob)),
  ].map(({ id }) => id);
}

function willRecompute(view: ClusterView, { content, attemptId }: BlobRecord): boolean {
  if (content !== "files" || attemptId === "") return false;
  const job = view.jobs.get(parseAttemptId(attemptId).jobId);
  return (
    job?.state === "completed" && view.neededBy(job) !== null && mayRecompute(specOf(job.spec))
  );
}
