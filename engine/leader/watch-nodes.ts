import { reportCalls } from "../executor/report.ts";
import { isAwaited } from "../executor/wanted-attempts.ts";
import type { Index, NodeId } from "../model/ids.ts";
import type { Heartbeat } from "../platform/control-link.ts";
import type { ClusterView, NodeRecord } from "../state/cluster-state.ts";
import { isOldNode } from "../state/nodes/old-nodes.ts";
import type { Leadership } from "./leadership.ts";
import { ignoredCancellations } from "./leases/ignored-cancellations.ts";
import type { RemoveTemporaryWorkers } from "./leases/remove-temporary-workers.ts";
import { StoppedAttempts } from "./leases/stopped-attempts.ts";

type Heard = {
  atMillis: number;
  readonly beat: Heartbeat | null;
  /**
   * The last contact came from the task host, or from an agent that stops. No new tasks can start.
   */
  readonly isAgentDown: boolean;
};

/**
 * Detects silent nodes. Silence is measured from the receipt of a node's last heartbeat, on this
 * leader's monotonic clock. Each new leader restarts all timers.
 */
export class WatchNodes {
  readonly #leadership: Leadership;
  readonly #onChange: () => void;
  readonly #heard = new Map<NodeId, Heard>();
  /** The index up to which a proposed `lost` may still be applied; null if not known yet. */
  readonly #lostProposed = new Map<NodeId, Index | null>();
  readonly #stopped: StoppedAttempts;
  /**
   * The nodes that were lost, and may still have the result of a lost attempt. They get no attempt,
   * because a job's next attempt would discard that result and repeat the work (ADR-0141).
   */
  readonly #returning = new Set<NodeId>();
  readonly #temporary: RemoveTemporaryWorkers;
  readonly #startedAtMillis: number;
  #suspects: ReadonlySet<NodeId>;
  #checkedAtMillis: number;

  /** `onChange` is called when `closed` changes. */
  constructor(leadership: Leadership, temporary: RemoveTemporaryWorkers, onChange: () => void) {
    this.#temporary = temporary;
    this.#leadership = leadership;
    this.#onChange = onChange;
    this.#stopped = new StoppedAttempts(leadership);
    this.#startedAtMillis = this.#now();
    this.#checkedAtMillis = this.#startedAtMillis;
    const nodes = [...leadership.options.replica.view.nodes.values()];
    for (const { id, liveness } of nodes) if (liveness === "lost") this.#returning.add(id);
    // The first check must not call `onChange`, whose receivers do not exist yet.
    this.#suspects = new Set(nodes.filter(isOldNode).map(({ id }) => id));
    this.#check();
  }

  /** The nodes that get no attempts: the suspects, and those whose return is not complete. */
  get closed(): ReadonlySet<NodeId> {
    return this.#suspects.union(this.#returning);
  }

  get suspects(): ReadonlySet<NodeId> {
    return this.#suspects;
  }

  hear(beat: Heartbeat): void {
    this.#heard.set(beat.nodeId, { atMillis: this.#now(), beat, isAgentDown: false });
    this.#refreshSuspect(beat.nodeId);
    const { view } = this.#leadership.options.replica;
    if (!this.#returning.has(beat.nodeId) || mayHaveResult(view, beat)) return;
    this.#returning.delete(beat.nodeId);
    this.#onChange();
  }

  /** A node whose task host makes contact is not lost, but gets no new jobs. */
  hearHost(nodeId: NodeId): void {
    const beat = this.#heard.get(nodeId)?.beat ?? null;
    this.#heard.set(nodeId, { atMillis: this.#now(), beat, isAgentDown: true });
    this.#refreshSuspect(nodeId);
  }

  isAgentDown(nodeId: NodeId): boolean {
    return this.#heard.get(nodeId)?.isAgentDown === true;
  }

  /** A registration also counts as contact. */
  hearRegistration(nodeId: NodeId): void {
    if (!this.#leadership.options.replica.view.nodes.has(nodeId)) return;
    const beat = this.#heard.get(nodeId)?.beat ?? null;
    this.#heard.set(nodeId, { atMillis: this.#now(), beat, isAgentDown: false });
    this.#refreshSuspect(nodeId);
  }

  /**
   * From the proposal of `lost` until it is applied, the node's heartbeats must not be answered.
   */
  isBeingLost(nodeId: NodeId): boolean {
    const settledAt = this.#lostProposed.get(nodeId);
    if (settledAt === undefined) return false;
    const { appliedIndex } = this.#leadership.options.replica.view;
    return settledAt === null || appliedIndex < settledAt;
  }

  /** Milliseconds since each node's last contact, and its last heartbeat. */
  heard(): readonly {
    readonly nodeId: NodeId;
    readonly agoMillis: number;
    beat: Heartbeat | null;
  }[] {
    const now = this.#now();
    return [...this.#heard].map(([nodeId, { atMillis, beat }]) => ({
      nodeId,
      agoMillis: now - atMillis,
      beat,
    }));
  }

  /** A node that is lost in the view needs no second proposal, and may be answered again. */
  onNodeChanged(nodeId: NodeId): void {
    const node = this.#leadership.options.replica.view.nodes.get(nodeId);
    if (node?.liveness !== "alive") this.#lostProposed.delete(nodeId);
    if (node?.liveness === "lost") this.#returning.add(nodeId);
    this.#refreshSuspect(nodeId);
  }

  onNodeRemoved(nodeId: NodeId): void {
    this.#heard.delete(nodeId);
    this.#returning.delete(nodeId);
    this.#lostProposed.delete(nodeId);
  }

  #check(): void {
    const { watchMillis, lostMillis } = this.#leadership.options.settings;
    this.#leadership.poll(watchMillis, () => this.#check());
    this.#discountOwnStall();
    for (const node of this.#leadership.options.replica.view.nodes.values()) {
      if (node.registered && this.#silentMillis(node.id) >= lostMillis) this.#lose(node);
      if (node.owner !== undefined || node.liveness === "lost") this.#enforceCancellations(node);
      if (node.isTemporary) this.#temporary.onSilence(node, this.#silentMillis(node.id));
    }
    this.#refreshSuspects();
  }

  /** A new leader first gives the worker time to receive its orders. */
  #enforceCancellations(node: NodeRecord): void {
    const { replica, settings } = this.#leadership.options;
    if (this.#now() - this.#startedAtMillis < settings.lostMillis) return;
    const times = { now: replica.time(), reportMillis: settings.cancelReportMillis };
    const [reports] = reportCalls(ignoredCancellations(replica.view, node, times));
    if (reports) this.#leadership.propose({ kind: "report-attempts", reports }, () => {});
  }

  /**
   * A stalled leader cannot distinguish its own pause from silence of the nodes. The silence before
   * the stall still counts, or a leader on a busy machine would never notice a dead node.
   */
  #discountOwnStall(): void {
    const { watchMillis, ownStallMillis } = this.#leadership.options.settings;
    const now = this.#now();
    const lateMillis = now - this.#checkedAtMillis - watchMillis;
    this.#checkedAtMillis = now;
    if (lateMillis < ownStallMillis) return;
    for (const heard of this.#heard.values()) {
      heard.atMillis = Math.min(now, heard.atMillis + lateMillis);
    }
  }

  /** The first check of a node starts its timer. */
  #silentMillis(nodeId: NodeId): number {
    const heard = this.#heard.get(nodeId);
    if (heard !== undefined) return this.#now() - heard.atMillis;
    this.#heard.set(nodeId, { atMillis: this.#now(), beat: null, isAgentDown: false });
    return 0;
  }

  /** Both entries are proposed together, so that the node is not removed between them. */
  #lose(node: NodeRecord): void {
    const { id: nodeId } = node;
    const heard = this.#heard.get(nodeId);
    this.#stopped.find(node, this.#silentMillis(nodeId), (attemptIds) => {
      // The node may have a new lease, under which it starts what it has not started yet.
      if (this.#heard.get(nodeId) !== heard) return;
      if (node.liveness === "alive") this.#proposeLost(nodeId);
      if (attemptIds.length === 0) return;
      this.#leadership.propose({ kind: "lose-attempts", nodeId, attemptIds }, () => {});
    });
  }

  #proposeLost(nodeId: NodeId): void {
    if (this.isBeingLost(nodeId)) return;
    this.#lostProposed.set(nodeId, null);
    this.#leadership.options.logger.log("warn", "marking an unresponsive node as lost", { nodeId });
    this.#leadership.propose({ kind: "mark-node", nodeId, liveness: "lost" }, (proposed) => {
      // An indefinite proposal may still be applied, so the node gets no response until this
      // leader has applied its whole current log. The node may be alive again by then.
      const isSettled = proposed.ok || proposed.error.kind !== "indefinite";
      if (isSettled) this.#lostProposed.delete(nodeId);
      else this.#lostProposed.set(nodeId, this.#leadership.options.replica.status().raft.lastIndex);
    });
  }

  /** After an outage, all nodes return at once, so each must not check the others. */
  #refreshSuspect(nodeId: NodeId): void {
    if (this.#isSuspect(nodeId) === this.#suspects.has(nodeId)) return;
    this.#suspects = this.#suspects.symmetricDifference(new Set([nodeId]));
    this.#onChange();
  }

  #isSuspect(nodeId: NodeId): boolean {
    const { replica, settings } = this.#leadership.options;
    const node = replica.view.nodes.get(nodeId);
    if (!node?.registered) return false;
    const isSilent = this.#silentMillis(nodeId) >= settings.suspectMillis;
    return isSilent || this.isAgentDown(nodeId) || isOldNode(node);
  }

  #refreshSuspects(): void {
    const { nodes } = this.#leadership.options.replica.view;
    const suspects = new Set(nodes.keys().filter((id) => this.#isSuspect(id)));
    const isSame = suspects.symmetricDifference(this.#suspects).size === 0;
    this.#suspects = suspects;
    if (!isSame) this.#onChange();
  }

  #now(): number {
    return this.#leadership.options.clock.monotonicMillis();
  }
}

/** A node lists a task until the log has its end. */
const mayHaveResult = (view: ClusterView, { attemptIds }: Heartbeat): boolean =>
  attemptIds.some((id) => {
    const attempt = view.attempt(id);
    const job = attempt && view.jobs.get(attempt.jobId);
    return attempt !== undefined && job !== undefined && isAwaited(attempt, job);
  });
