import type { NodeId } from "../model/ids.ts";
import type { Heartbeat } from "../platform/control-link.ts";
import type { Leadership } from "./leadership.ts";

/**
 * Finds the servers whose state is not that of the others: by a bug, or by a bit that
 * has changed in memory. The majority is right, whoever leads.
 */
export class CompareStates {
  readonly #leadership: Leadership;
  /** By their newest heartbeat: who has this leader's state, itself among them, and who has not. */
  readonly #same = new Set<NodeId>();
  readonly #different = new Set<NodeId>();

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  hear({ nodeId, stateMark, version }: Heartbeat): void {
    this.#same.delete(nodeId);
    this.#different.delete(nodeId);
    const { options } = this.#leadership;
    const own = options.replica.view.hashAt(stateMark.index);
    // Another version may have another hash of the same state.
    if (own === undefined || version !== options.version) return;
    const group = own === stateMark.hash ? this.#same : this.#different;
    group.add(nodeId);
  }

  /** True when a majority of the voters has another state than this node. */
  isOutvoted(nodeId: NodeId): boolean {
    if (this.#same.has(nodeId)) return this.#isMajority(this.#different);
    return this.#different.has(nodeId) && this.#isMajority(this.#same);
  }

  #isMajority(group: ReadonlySet<NodeId>): boolean {
    if (group.size === 0) return false;
    const { nodes } = this.#leadership.options.replica.view;
    const voters = [...nodes.values()].filter(({ seat }) => seat === "voter");
    return voters.filter(({ id }) => group.has(id)).length * 2 > voters.length;
  }
}
