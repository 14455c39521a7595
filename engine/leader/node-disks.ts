import type { NodeId } from "../model/ids.ts";

/** The disk status that each node has reported during this term. */
export class NodeDisks {
  readonly #onChange: () => void;
  readonly #isLow = new Map<NodeId, boolean>();
  #low: ReadonlySet<NodeId> = new Set();

  /** `onChange` is called when the set of nodes with low disk space changes. */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get low(): ReadonlySet<NodeId> {
    return this.#low;
  }

  /** A node that has not reported yet is not assumed to have free space. */
  hasFreeSpace(nodeId: NodeId): boolean {
    return this.#isLow.get(nodeId) === false;
  }

  onNodeRemoved(nodeId: NodeId): void {
    this.hear(nodeId, false);
    this.#isLow.delete(nodeId);
  }

  hear(nodeId: NodeId, isLow: boolean): void {
    const wasLow = this.#isLow.get(nodeId) ?? false;
    this.#isLow.set(nodeId, isLow);
    if (isLow === wasLow) return;
    this.#low = new Set([...this.#isLow].filter(([, low]) => low).map(([id]) => id));
    this.#onChange();
  }
}
