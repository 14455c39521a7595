import type { NodeId } from "../../model/ids.ts";
import { groupByMachine } from "../../model/node/group-by-machine.ts";
import type { NodeRecord } from "../cluster-state.ts";
import type { KindIndex } from "../store/record-kind.ts";

type Grouping = {
  readonly machines: ReadonlyMap<NodeId, NodeId>;
  readonly serverMachineCount: number;
};

/**
 * The nodes other than personal workers. Caches their `groupByMachine` until one changes, because
 * each blob's copies are counted with it.
 */
export class MachineIndex implements KindIndex<NodeRecord> {
  readonly #nodes = new Map<NodeId, NodeRecord>();
  #grouping: Grouping | null = null;
  #servers: readonly NodeRecord[] | null = null;

  note(before: NodeRecord | null, after: NodeRecord | null): void {
    if ((after ?? before)?.owner !== undefined) return;
    if (after !== null) this.#nodes.set(after.id, after);
    else if (before !== null) this.#nodes.delete(before.id);
    this.#grouping = null;
    this.#servers = null;
  }

  get servers(): readonly NodeRecord[] {
    this.#servers ??= [...this.#nodes.values()].filter(({ roles }) => roles.includes("server"));
    return this.#servers;
  }

  get commonNodes(): ReadonlyMap<NodeId, NodeRecord> {
    return this.#nodes;
  }

  /** Names a node's machine by the first node on it. */
  machineOf(id: NodeId): NodeId {
    return this.#current().machines.get(id) ?? id;
  }

  /** Includes the machines that are down. */
  get serverMachineCount(): number {
    return this.#current().serverMachineCount;
  }

  #current(): Grouping {
    if (this.#grouping !== null) return this.#grouping;
    const machines = new Map<NodeId, NodeId>();
    let serverMachineCount = 0;
    for (const nodes of groupByMachine(this.#nodes.values())) {
      for (const { id } of nodes) machines.set(id, nodes[0]?.id ?? id);
      if (nodes.some(({ roles }) => roles.includes("server"))) serverMachineCount += 1;
    }
    this.#grouping = { machines, serverMachineCount };
    return this.#grouping;
  }
}
