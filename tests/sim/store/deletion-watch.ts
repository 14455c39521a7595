import { type BlobId, type Holder, OBJECT_STORE } from "../../../engine/model/blobs/blob-id.ts";
import type { BlobReport } from "../../../engine/model/blobs/blob-sync.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import type { BlobRecord } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Disks } from "../checkers/store/copies-survive.ts";
import { mustBeLastResort } from "../checkers/store/last-copies-stay.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimNode } from "../node/sim-node.ts";
import type { JobHistory } from "./job-history.ts";
import {
  describeContents,
  type Moment,
  type StoreContents,
  storeContents,
} from "./store-contents.ts";

export type BlobChange = { readonly before: BlobRecord; readonly after: BlobRecord };

/** A report that the leader may still act on. */
type OpenReport = {
  readonly atMillis: number;
  readonly contents: StoreContents;
  /** The leader responds when a proposal times out, but its entry may still be applied. */
  untilIndex: number;
};

/** Once a later report has been answered, one that is this much older can have no effect. */
const STALE_MILLIS = 2_000;
/** One failure is no reason to give up. */
const FAILURES_MIN = 2;

/** Finds the copies that nodes give up, and has the last ones checked against their alternatives. */
export class DeletionWatch {
  readonly #cluster: SimCluster<SimNode>;
  readonly #disks: Disks;
  readonly #history: JobHistory;
  readonly #open = new Map<Holder, Set<OpenReport>>();
  readonly #failures = new Map<BlobId, number>();
  /** The nodes that were staying before the current batch. */
  #keepers: ReadonlySet<Holder> = new Set();

  constructor(cluster: SimCluster<SimNode>, disks: Disks, history: JobHistory) {
    this.#cluster = cluster;
    this.#disks = disks;
    this.#history = history;
  }

  /** A report has reached `leader`. Returns the function to call if it is answered with orders. */
  onReport({ changes, failed, excessBytes }: BlobReport, leader: SimNode): () => void {
    for (const id of failed) this.#failures.set(id, (this.#failures.get(id) ?? 0) + 1);
    const { holder, sealed, uploads, added } = changes;
    if (excessBytes === 0 || !leader.isStarted || holder === OBJECT_STORE) return () => {};
    const reported = [...sealed.flatMap(({ blobs }) => blobs), ...uploads];
    const sizes = new Map(reported.map(({ id, sizeBytes }) => [id, sizeBytes]));
    for (const id of added) sizes.set(id, 0);
    const contents = storeContents(this.#moment(leader.replica.view, leader), holder, sizes);
    const needed = contents.copies.filter(({ need }) => need === "sure");
    const neededBytes = needed.reduce((sum, { blob }) => sum + blob.sizeBytes, 0);
    if (neededBytes > contents.limitBytes) this.#cluster.observer.coverage.neededOverLimit += 1;
    const report = { atMillis: this.#cluster.time.now, contents, untilIndex: Infinity };
    const open = this.#open.get(holder) ?? new Set();
    this.#open.set(holder, open.add(report));
    return () => {
      const { raft } = leader.replica.status();
      if (raft.lastIndex > leader.replica.view.appliedIndex) report.untilIndex = raft.lastIndex;
      else open.delete(report);
      for (const other of open)
        if (other.atMillis < report.atMillis - STALE_MILLIS) open.delete(other);
    };
  }

  /** The records that one batch of entries has changed. */
  onChanges(changes: readonly BlobChange[], view: ClusterView): void {
    for (const nodeId of view.nodes.keys()) {
      const disk = this.#disks.get(nodeId);
      const givenUp = changes.flatMap(({ before, after }) => {
        const isRemoved = before.holders.includes(nodeId) && !after.holders.includes(nodeId);
        return isRemoved && disk?.intact(after.id) !== undefined ? after : [];
      });
      if (givenUp.length > 0) this.#check(nodeId, givenUp, view);
    }
    for (const open of this.#open.values())
      for (const report of open) if (report.untilIndex <= view.appliedIndex) open.delete(report);
    this.#keepers = new Set<Holder>(view.nodes.keys().filter((id) => willKeep(view, id)));
  }

  #check(nodeId: NodeId, givenUp: readonly BlobRecord[], view: ClusterView): void {
    const { observer } = this.#cluster;
    const leader = this.#cluster.leader();
    const moment = this.#moment(view, leader === null ? null : this.#cluster.driver(leader));
    const ids = new Set(givenUp.map(({ id }) => id));
    const now = storeContents(moment, nodeId, new Map(givenUp.map(({ id }) => [id, 0])));
    const moments = [...(this.#open.get(nodeId) ?? [])].map(({ contents }) => contents);
    const owners = new Set(now.copies.map(({ owner }) => owner));
    for (const { id, holders } of givenUp) {
      // A report of earlier damage may arrive after the copy was replaced.
      if (this.#disks.get(nodeId)?.onceDamaged.has(id)) continue;
      // A drain may have begun later in the same batch.
      const isLast = !holders.some((one) => willKeep(view, one) || this.#keepers.has(one));
      observer.coverage[isLast ? "lastCopiesDeleted" : "otherCopiesDeleted"] += 1;
      if (!isLast) continue;
      if (owners.size > 1) observer.coverage.deletedAmongUsers += 1;
      observer.traceLine(() => [...moments, now].map(describeContents).join("\n"));
      const hasFailedToCopy = (this.#failures.get(id) ?? 0) >= FAILURES_MIN;
      mustBeLastResort({ nodeId, ids, last: id, hasFailedToCopy }, [...moments, now]);
    }
  }

  #moment(view: ClusterView, leader: SimNode | null): Moment {
    const suspects = leader?.suspects() ?? new Set();
    return { view, disks: this.#disks, history: this.#history, suspects };
  }
}

/** A copy on a node that is lost, leaving or removed may never be read again. */
function willKeep(view: ClusterView, holder: Holder): boolean {
  if (holder === OBJECT_STORE) return true;
  const node = view.nodes.get(holder);
  return node?.liveness === "alive" && node.seat !== "leaving";
}
