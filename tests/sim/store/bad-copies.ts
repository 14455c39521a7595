import type { NodeId } from "../../../engine/model/ids.ts";
import { BLOB, type BlobRecord } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import type { Disks } from "../checkers/store/copies-survive.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimNode } from "../node/sim-node.ts";

/**
 * A damaged or missing copy stops counting once it is noticed. In the calm phase, each one that still
 * counts is read once by a server, unless the nodes check their stores often enough by themselves.
 */
export class BadCopies {
  readonly #cluster: SimCluster<SimNode>;
  readonly #disks: Disks;
  readonly #isScrubbed: boolean;
  readonly #read = new Set<string>();
  /** Concurrent reads of one blob share a download, which would reach only one of its holders. */
  readonly #reading = new Set<string>();

  constructor(cluster: SimCluster<SimNode>, disks: Disks, isScrubbed: boolean) {
    this.#cluster = cluster;
    this.#disks = disks;
    this.#isScrubbed = isScrubbed;
  }

  /** Returns a bad copy that still counts, or "". */
  unmetCondition(view: ClusterView): string {
    const bad = [...view.records(BLOB).values()].flatMap((blob) =>
      [...view.nodes.keys()]
        .filter((id) => blob.holders.includes(id) && !this.#disks.get(id)?.intact(blob.id))
        .map((holder) => ({ blob, holder })),
    );
    const noticed = bad.filter(
      ({ blob, holder }) => this.#isScrubbed || this.#readOnce(blob, holder),
    );
    return (
      noticed.map(({ blob, holder }) => `the bad copy of ${blob.id} on ${holder} counts`)[0] ?? ""
    );
  }

  /** False if no server would read that copy, because each has its own. */
  #readOnce({ id, sizeBytes }: BlobRecord, holder: NodeId): boolean {
    const key = `${holder} ${id}`;
    if (this.#read.has(key) || this.#reading.has(id)) return true;
    const { observer } = this.#cluster;
    const servers = observer.members.filter(({ peerId }) => !this.#cluster.isRetired(peerId));
    const reader =
      servers.find(({ nodeId }) => !this.#disks.get(nodeId)?.blobs.has(id)) ??
      servers.find(({ nodeId }) => nodeId === holder);
    if (reader === undefined) return false;
    this.#read.add(key);
    this.#reading.add(id);
    observer.traceLine(() => `${reader.nodeId} reads ${id} from ${holder}`);
    const location = { id, sizeBytes, sources: [{ nodeId: holder, address: "" }] };
    this.#cluster.within(reader.peerId, ({ keeper }) =>
      keeper?.fetcher.fetch([location], "", () => this.#reading.delete(id)),
    );
    return true;
  }
}
