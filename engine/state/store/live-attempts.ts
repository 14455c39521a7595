import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { Attempt } from "../cluster-state.ts";
import { isQueued } from "../jobs/attempts/assigned-ahead.ts";
import { isFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import type { Demand } from "./demand.ts";

/** The total resources held by a node's live attempts. */
export type Held = {
  readonly slots: number;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  /** The attempts with `oversubscribe`, which hold none of these. */
  readonly oversubscribed: number;
  /** Orders nodes by their most recent assignment. Local to this process. */
  readonly turn: number;
};

const NOTHING: Held = { slots: 0, cpuMillis: 0, memoryBytes: 0, oversubscribed: 0, turn: 0 };

type OnNode = { readonly attempts: Map<AttemptId, Attempt>; held: Held };

/** Unfinished attempts by node. Mutable; owned by the state store. */
export class LiveAttempts {
  readonly #nodes = new Map<NodeId, OnNode>();
  #turn = 0;

  /** Stores the attempt's new version. `demand` is its job's demand. */
  put(attempt: Attempt, demand: () => Demand): void {
    const { id, nodeId } = attempt;
    const there = this.#nodes.get(nodeId) ?? { attempts: new Map(), held: NOTHING };
    const [had, has] = [holdsSlot(there.attempts.get(id)), holdsSlot(attempt)];
    if (had && !has) there.held = changed(there.held, demand(), -1);
    if (has && !had) {
      this.#turn += 1;
      there.held = { ...changed(there.held, demand(), 1), turn: this.#turn };
    }
    if (isFinished(attempt)) {
      there.attempts.delete(id);
      return;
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

const holdsSlot = (attempt: Attempt | undefined): boolean =>
  attempt !== undefined && !isFinished(attempt) && !isQueued(attempt);

const changed = (held: Held, demand: Demand, sign: 1 | -1): Held => ({
  ...held,
  slots: held.slots + (demand.requirements.isOversubscribed ? 0 : sign),
  oversubscribed: held.oversubscribed + (demand.requirements.isOversubscribed ? sign : 0),
  cpuMillis: held.cpuMillis + sign * demand.cpuMillis,
  memoryBytes: held.memoryBytes + sign * demand.memoryBytes,
});

/** Derived from the log, so the order is the same on a node that started from a snapshot. */
const byAssignment = (a: Attempt, b: Attempt): number =>
  a.fence - b.fence || (a.id < b.id ? -1 : 1);
