import type { Index, NodeId, PeerId } from "../model/ids.ts";
import type { ConfOp } from "../replica/replica.ts";
import { isEvacuated } from "../state/blobs/evacuation.ts";
import type { Fact } from "../state/fact.ts";
import { awaitsExemptionEnd } from "../state/nodes/lease-exemption.ts";
import type { Leadership } from "./leadership.ts";
import { type MembersNow, planMembers } from "./plan-members.ts";

/** An entry that was committed after the leader had planned the changes described by `what`. */
type Probe = { readonly what: string; readonly index: Index; readonly atMillis: number };

/** The last attempt on a leaving node is awaited by polling. */
const MEMBER_FACTS: readonly Fact["kind"][] = ["node-changed", "node-removed", "members-changed"];

/**
 * Moves the Raft configuration towards the node table, one step at a time. A new node is first a
 * learner, then a voter or a standby. A leaving node is removed once it runs nothing.
 * A new leader resumes unfinished changes from the table and the configuration.
 */
export class ReconcileMembers {
  readonly #leadership: Leadership;
  #isUnderWay = false;
  #probe: Probe | null = null;
  #cancelPoll: (() => void) | null = null;
  #isWatching = false;
  /** When each member was first seen not to respond. */
  #silentSince: ReadonlyMap<PeerId, number> = new Map();

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
    this.consider();
  }

  onFacts(facts: readonly Fact[]): void {
    if (facts.some(({ kind }) => MEMBER_FACTS.includes(kind))) this.consider();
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
      case "watch":
        this.#watch();
        return;
      case "change":
        if (this.#keepsVoters(step.changes)) this.#change(step.changes);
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
      silent: this.#silentMembers(raft.progress),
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

  /** A node's liveness does not show this, because its task host renews the lease without the agent. */
  #silentMembers(progress: MembersNow["progress"]): ReadonlySet<PeerId> {
    const { clock, settings } = this.#leadership.options;
    const nowMillis = clock.monotonicMillis();
    const since = (id: PeerId): number => this.#silentSince.get(id) ?? nowMillis;
    const inactive = progress.filter(({ active }) => !active).map(({ id }) => id);
    this.#silentSince = new Map(inactive.map((id) => [id, since(id)]));
    return new Set(inactive.filter((id) => nowMillis - since(id) >= settings.lostMillis));
  }

  #keepsVoters(changes: readonly ConfOp[]): boolean {
    const { voters } = this.#leadership.options.replica.status().raft.conf;
    return changes.every(({ op, id }) => op === "learner" && !voters.includes(id));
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
    const { clock, settings } = this.#leadership.options;
    // The entry commits before the slower members have it, and a plan without them moves other votes.
    const isOverdue = clock.monotonicMillis() - this.#probe.atMillis >= settings.watchMillis;
    if (step.kind === "change" && (isOverdue || describe(step.changes) === what))
      this.#change(step.changes);
    else this.#pollLater();
  }

  #sendProbe(what: string): void {
    this.#isUnderWay = true;
    // This entry has no effect.
    this.#leadership.propose({ kind: "report-attempts", reports: [] }, (proposed) => {
      this.#isUnderWay = false;
      const atMillis = this.#leadership.options.clock.monotonicMillis();
      this.#probe = proposed.ok ? { what, index: proposed.value.index, atMillis } : null;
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

  #watch(): void {
    if (this.#isWatching) return;
    this.#isWatching = true;
    this.#leadership.poll(this.#leadership.options.settings.watchMillis, () => {
      this.#isWatching = false;
      this.consider();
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
