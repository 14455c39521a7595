import type { NodeId } from "../model/ids.ts";
import type { Heartbeat } from "../platform/control-link.ts";
import type { Leadership } from "./leadership.ts";

/**
 * Finds servers whose state has diverged, through a bug or a memory error. The majority is right,
 * whichever node is the leader.
 */
export class CompareStates {
  readonly #leadership: Leadership;
  /** By latest heartbeat, the servers that share the leader's state (itself included) or differ. */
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
    // Another version may hash the same state differently.
    if (own === undefined || version !== options.version) return;
    const group = own === stateMark.hash ? this.#same : this.#different;
    group.add(nodeId);
  }

  /** Whether a majority of the voters has a different state than this node. */
  isOutvoted(nodeId: NodeId): boolean {
    if (this.#same.has(nodeId)) return this.#isMajority(this.#different);
    return this.#different.has(nodeId) && this.#isMajority(this.#same);
  }

  #isMajority(group: ReadonlySet<NodeId>): boolean {
    if (group.size === 0) return false;
    const { commonNodes } = this.#leadership.options.replica.view;
    const voters = [...commonNodes.values()].filter(({ seat }) => seat === "voter");
    return voters.filter(({ id }) => group.has(id)).length * 2 > voters.length;
  }
}
