import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { Attempt } from "../cluster-state.ts";
import { isFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import type { Demand } from "./demand.ts";

/** What the live attempts of a node take of it together. */
export type Held = {
  readonly slots: number;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  /** Higher than that of every node whose last job came before. Of this process alone. */
  readonly turn: number;
};

const NOTHING: Held = { slots: 0, cpuMillis: 0, memoryBytes: 0, turn: 0 };

type OnNode = { readonly attempts: Map<AttemptId, Attempt>; held: Held };

/** Attempts that are not over, by their node. Mutable; owned by the state store. */
export class LiveAttempts {
  readonly #nodes = new Map<NodeId, OnNode>();
  #turn = 0;

  /** As it is from here on; `demand` is that of its job. */
  put(attempt: Attempt, demand: () => Demand): void {
    const { id, nodeId } = attempt;
    const there = this.#nodes.get(nodeId) ?? { attempts: new Map(), held: NOTHING };
    if (isFinished(attempt)) {
      if (there.attempts.delete(id)) there.held = changed(there.held, demand(), -1);
      return;
    }
    if (!there.attempts.has(id)) {
      this.#turn += 1;
      there.held = { ...changed(there.held, demand(), 1), turn: this.#turn };
    }
    there.attempts.set(id, attempt);
    this.#nodes.set(nodeId, there);
  }

  /** In the order in which they were assigned. */
  on(nodeId: NodeId): readonly Attempt[] {
    return [...(this.#nodes.get(nodeId)?.attempts.values() ?? [])].sort(byAssignment);
  }

  heldOn(nodeId: NodeId): Held {
    return this.#nodes.get(nodeId)?.held ?? NOTHING;
  }

  forget(nodeId: NodeId): void {
    this.#nodes.delete(nodeId);
  }
}

const changed = (held: Held, demand: Demand, sign: 1 | -1): Held => ({
  ...held,
  slots: held.slots + sign,
  cpuMillis: held.cpuMillis + sign * demand.cpuMillis,
  memoryBytes: held.memoryBytes + sign * demand.memoryBytes,
});

/** An order that the log gives: the same on a node that began with a snapshot. */
const byAssignment = (a: Attempt, b: Attempt): number =>
  a.fence - b.fence || (a.id < b.id ? -1 : 1);
