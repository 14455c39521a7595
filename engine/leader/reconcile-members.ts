import type { Index, NodeId } from "../model/ids.ts";
import type { ConfOp } from "../replica/replica.ts";
import { isEvacuated } from "../state/blobs/evacuation.ts";
import type { Fact } from "../state/fact.ts";
import { awaitsExemptionEnd } from "../state/nodes/lease-exemption.ts";
import type { Leadership } from "./leadership.ts";
import { planMembers } from "./plan-members.ts";

/** An entry that was committed after the leader had planned the changes described by `what`. */
type Probe = { readonly what: string; readonly index: Index };

/**
 * Moves the Raft configuration towards the node table, one step at a time. A new node is first a
 * learner, then a voter. A leaving node loses its vote once it runs nothing, and is then removed.
 * A new leader resumes unfinished changes from the table and the configuration.
 */
export class ReconcileMembers {
  readonly #leadership: Leadership;
  #isUnderWay = false;
  #probe: Probe | null = null;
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
    if (this.#isUnderWay || this.#leadership.hasEnded) return;
    const step = this.#plan();
    if (step.kind !== "change") this.#probe = null;
    switch (step.kind) {
      case "none":
        return;
      case "wait":
        this.#pollLater();
        return;
      case "change":
        if (step.changes.every(({ op }) => op === "learner")) this.#change(step.changes);
        else this.#changeAfterProbe(describe(step.changes));
        return;
      case "forget":
        this.#forget(step.nodeId);
        return;
    }
  }

  /** Members that have not stored the entry at `storedIndex` count as not responding. */
  #plan(storedIndex = 0) {
    const { replica } = this.#leadership.options;
    const { view } = replica;
    const { raft } = replica.status();
    return planMembers({
      self: raft.id,
      conf: raft.conf,
      firstIndex: raft.firstIndex,
      lastIndex: raft.lastIndex,
      progress: raft.progress.filter(({ match }) => match >= storedIndex),
      nodes: view.nodes.values(),
      liveAttemptCount: (nodeId) => view.liveAttempts(nodeId).length,
      hasDataToCopy: (node) => !isEvacuated(view, node),
      awaitsExemptionEnd: (nodeId) => awaitsExemptionEnd(view, nodeId),
    });
  }

  /**
   * A member that lost power seems to respond for up to two election timeouts, and one with a
   * damaged log responds before it can vote. A change of voters that relies on either can cost the
   * quorum, so it relies only on members that have stored a new entry.
   */
  #changeAfterProbe(what: string): void {
    if (this.#probe?.what !== what) {
      this.#sendProbe(what);
      return;
    }
    const step = this.#plan(this.#probe.index);
    if (step.kind === "change") this.#change(step.changes);
    else this.#pollLater();
  }

  #sendProbe(what: string): void {
    this.#isUnderWay = true;
    // Every feature level applies this entry without an effect.
    this.#leadership.propose({ kind: "report-attempts", reports: [] }, (proposed) => {
      this.#isUnderWay = false;
      this.#probe = proposed.ok ? { what, index: proposed.value.index } : null;
      if (proposed.ok) this.consider();
      else this.#pollLater();
    });
  }

  #change(changes: readonly ConfOp[]): void {
    const { replica, logger } = this.#leadership.options;
    const what = describe(changes);
    this.#probe = null;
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
    if (this.#cancelPoll !== null || this.#leadership.hasEnded) return;
    const { membersRetryMillis } = this.#leadership.options.settings;
    this.#cancelPoll = this.#leadership.after(membersRetryMillis, () => {
      this.#cancelPoll = null;
      this.consider();
    });
  }
}

const describe = (changes: readonly ConfOp[]): string =>
  changes.map(({ op, id }) => `${op} ${id}`).join(", ");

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
