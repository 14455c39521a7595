import type { Holder } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { isEvacuating } from "../../state/blobs/evacuation.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import type { Leadership } from "../leadership.ts";

type Drain = {
  /** Changes when the node is drained anew, or starts to leave. */
  readonly key: string;
  readonly seenAtMillis: number;
  /** The other holders of the node's blobs that have not reported since. */
  readonly awaited: Set<Holder>;
};

/**
 * Which holders have responded since each unfinished drain began, or since this term did. The node
 * table alone would count a dead holder until it is marked as lost.
 */
export class DrainResponses {
  readonly #leadership: Leadership;
  readonly #suspects: () => ReadonlySet<NodeId>;
  readonly #drains = new Map<NodeId, Drain>();

  constructor(leadership: Leadership, suspects: () => ReadonlySet<NodeId>) {
    this.#leadership = leadership;
    this.#suspects = suspects;
  }

  /** Follows the drains of the node table. */
  review(): void {
    const { view } = this.#leadership.options.replica;
    for (const id of this.#drains.keys()) if (!view.nodes.has(id)) this.#drains.delete(id);
    for (const node of view.nodes.values()) {
      if (!isEvacuating(view, node)) this.#drains.delete(node.id);
      else if (this.#drains.get(node.id)?.key !== drainKey(node)) this.#begin(node);
    }
  }

  noteResponse(holder: Holder): void {
    for (const { awaited } of this.#drains.values()) awaited.delete(holder);
  }

  /** The holders whose copies no drain relies on. Empty while no drain is in progress. */
  unresponsive(): ReadonlySet<Holder> {
    const drains = [...this.#drains.values()];
    if (drains.length === 0) return new Set();
    const { view } = this.#leadership.options.replica;
    const isSilent = (drain: Drain, holder: Holder): boolean =>
      this.#isOverdue(drain) || !isReachable(view, holder);
    const silent = drains.flatMap((drain) =>
      [...drain.awaited].filter((one) => isSilent(drain, one)),
    );
    return new Set([...this.#suspects(), ...silent]);
  }

  /** Whether every other holder of the node's blobs has responded or is unresponsive. */
  isSettled(id: NodeId): boolean {
    const awaited = this.#drains.get(id)?.awaited;
    return awaited?.isSubsetOf(this.unresponsive()) ?? false;
  }

  #begin(node: NodeRecord): void {
    const { replica, clock } = this.#leadership.options;
    const awaited = new Set<Holder>();
    for (const { holders } of replica.view.records(BLOB).values()) {
      if (holders.includes(node.id)) for (const holder of holders) awaited.add(holder);
    }
    awaited.delete(node.id);
    const seenAtMillis = clock.monotonicMillis();
    this.#drains.set(node.id, { key: drainKey(node), seenAtMillis, awaited });
  }

  #isOverdue({ seenAtMillis }: Drain): boolean {
    const { clock, settings } = this.#leadership.options;
    return clock.monotonicMillis() - seenAtMillis >= settings.suspectMillis;
  }
}

const drainKey = ({ drain, seat }: NodeRecord): string =>
  `${drain?.startedAt} ${seat === "leaving"}`;
