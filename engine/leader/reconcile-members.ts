import type { NodeId } from "../model/ids.ts";
import type { ConfOp } from "../replica/replica.ts";
import { isEvacuated } from "../state/blobs/evacuation.ts";
import type { Fact } from "../state/fact.ts";
import type { Leadership } from "./leadership.ts";
import { planMembers } from "./plan-members.ts";

/**
 * Moves the Raft configuration towards the node table, one step at a time. A new node is first a
 * learner, then a voter. A leaving node loses its vote once it runs nothing, and is then removed.
 * A new leader resumes unfinished changes from the table and the configuration.
 */
export class ReconcileMembers {
  readonly #leadership: Leadership;
  #isUnderWay = false;
  #cancelPoll: (() => void) | null = null;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
    this.consider();
  }

  onFacts(facts: readonly Fact[]): void {
    if (facts.some(concernsMembers)) this.consider();
  }

  /** Call it when the node table or the configuration changes. */
  consider(): void {
    if (this.#isUnderWay || this.#leadership.isOver) return;
    const step = this.#plan();
    switch (step.kind) {
      case "none":
        return;
      case "wait":
        this.#pollLater();
        return;
      case "change":
        this.#change(step.changes);
        return;
      case "forget":
        this.#forget(step.nodeId);
        return;
    }
  }

  #plan() {
    const { replica } = this.#leadership.options;
    const { view } = replica;
    const { raft } = replica.status();
    return planMembers({
      self: raft.id,
      conf: raft.conf,
      firstIndex: raft.firstIndex,
      lastIndex: raft.lastIndex,
      progress: raft.progress,
      nodes: view.nodes.values(),
      liveAttemptCount: (nodeId) => view.liveAttempts(nodeId).length,
      hasDataToCopy: (node) => !isEvacuated(view, node),
    });
  }

  #change(changes: readonly ConfOp[]): void {
    const { replica, logger } = this.#leadership.options;
    const what = changes.map(({ op, id }) => `${op} ${id}`).join(", ");
    logger.log("info", "changing the cluster membership", { what });
    this.#isUnderWay = true;
    replica.changeMembership(changes, (changed) => {
      this.#isUnderWay = false;
      if (changed.ok) {
        this.consider();
        return;
      }
      logger.log("warn", "cannot change the cluster membership yet", {
        what,
        why: changed.error.kind,
      });
      this.#pollLater();
    });
  }

  #forget(nodeId: NodeId): void {
    this.#isUnderWay = true;
    this.#leadership.propose({ kind: "forget-node", nodeId }, (proposed) => {
      this.#isUnderWay = false;
      if (proposed.ok) this.consider();
      else this.#pollLater();
    });
  }

  #pollLater(): void {
    if (this.#cancelPoll !== null || this.#leadership.isOver) return;
    const { membersRetryMillis } = this.#leadership.options.settings;
    this.#cancelPoll = this.#leadership.after(membersRetryMillis, () => {
      this.#cancelPoll = null;
      this.consider();
    });
  }
}

/** The last attempt on a leaving node is awaited by polling. */
function concernsMembers(fact: Fact): boolean {
  switch (fact.kind) {
    case "node-changed":
    case "node-removed":
    case "members-changed":
      return true;
    default:
      return false;
  }
}
