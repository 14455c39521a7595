import { err, ok } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { Index, NodeId } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { Heartbeat, HeartbeatAnswer } from "../platform/control-link.ts";
import type { HostBeat, WorkerBeat } from "../platform/host-link.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import { confirmsEnd, exemptionFor } from "../state/nodes/lease-exemption.ts";
import { CompareStates } from "./compare-states.ts";
import type { Leadership } from "./leadership.ts";
import type { WatchNodes } from "./watch-nodes.ts";

type Waiting = {
  readonly nodeId: NodeId;
  readonly done: Done<HeartbeatAnswer, NlError>;
  /**
   * Whether the heartbeat needs its own quorum round instead of waiting for the next regular one.
   */
  readonly isUrgent: boolean;
};

/** Enough for all nodes of a cluster at one heartbeat every 2 s, even with a slow quorum round. */
const WAITING_MAX = 10_000;

/**
 * Answers heartbeats, which renews leases. It answers only after a quorum round that started after
 * the heartbeat arrived, so a deposed leader can never renew a lease.
 */
export class Heartbeats {
  readonly #leadership: Leadership;
  readonly #nodes: WatchNodes;
  readonly #states: CompareStates;
  readonly #reviving = new Map<NodeId, Waiting[]>();
  /** Nodes with a lease from this term. Their next heartbeat can wait for a regular round. */
  readonly #granted = new Set<NodeId>();
  #waiting: Waiting[] = [];
  #isConfirming = false;

  constructor(leadership: Leadership, nodes: WatchNodes) {
    this.#leadership = leadership;
    this.#nodes = nodes;
    this.#states = new CompareStates(leadership);
  }

  receive(beat: Heartbeat, done: Done<HeartbeatAnswer, NlError>): void {
    if (this.#nodeOf(beat.nodeId)?.registered) {
      this.#nodes.hear(beat);
      this.#states.hear(beat);
      this.#endExemption(beat.nodeId, beat.leaseBoundIndex);
    }
    this.#take({ nodeId: beat.nodeId, done, isUrgent: false });
  }

  /** Handles the heartbeat of a worker node by the same rule. */
  receiveFromWorker(beat: HostBeat, isUrgent: boolean, done: Done<HeartbeatAnswer, NlError>): void {
    const { nodeId, agent } = beat;
    if (this.#nodeOf(nodeId)?.registered) {
      if (agent === null) this.#nodes.hearHost(nodeId);
      else this.#nodes.hear(heartbeatOf(beat, agent));
      this.#endExemption(nodeId, agent?.leaseBoundIndex);
    }
    this.#take({ nodeId, done, isUrgent });
  }

  /** Answers a poll that has waited. Its agent may have announced its stop meanwhile. */
  finishPoll(beat: HostBeat, done: Done<HeartbeatAnswer, NlError>): void {
    const { nodeId } = beat;
    if (this.#nodes.isAgentDown(nodeId)) this.#take({ nodeId, done, isUrgent: true });
    else this.receiveFromWorker(beat, true, done);
  }

  onNodeRemoved(nodeId: NodeId): void {
    this.#granted.delete(nodeId);
  }

  /** Called when leadership ends. The new leader must answer pending calls. */
  end(): void {
    const all = [...this.#waiting, ...[...this.#reviving.values()].flat()];
    this.#waiting = [];
    this.#reviving.clear();
    for (const { done } of all) done(err(noLeader()));
  }

  /** The node repeats its confirmation in every heartbeat. */
  #endExemption(nodeId: NodeId, index = 0): void {
    if (!confirmsEnd(this.#leadership.options.replica.view, nodeId, index)) return;
    this.#leadership.propose({ kind: "end-exemption", nodeId, index: index as Index }, () => {});
  }

  #take(waiting: Waiting): void {
    if (this.#nodeOf(waiting.nodeId)?.liveness === "lost") this.#revive(waiting);
    else this.#enqueue(waiting);
  }

  #nodeOf(nodeId: NodeId): NodeRecord | undefined {
    return this.#leadership.options.replica.view.nodes.get(nodeId);
  }

  #enqueue(waiting: Waiting): void {
    if (this.#waiting.length >= WAITING_MAX) {
      const error = nlError("overloaded", "too many pending heartbeats", "", 1_000);
      this.#leadership.options.timers.soon(() => waiting.done(err(error)));
      return;
    }
    this.#waiting.push(waiting);
    if (this.#waiting.length === 1 && !this.#isConfirming)
      this.#leadership.soon(() => this.#confirmLeadership());
  }

  /** A lost node that sends a heartbeat is alive, but gets a lease only once that is committed. */
  #revive(waiting: Waiting): void {
    const { nodeId } = waiting;
    const others = this.#reviving.get(nodeId);
    if (others !== undefined) {
      others.push(waiting);
      return;
    }
    this.#reviving.set(nodeId, [waiting]);
    this.#leadership.propose({ kind: "mark-node", nodeId, liveness: "alive" }, (proposed) => {
      const revived = this.#reviving.get(nodeId) ?? [];
      this.#reviving.delete(nodeId);
      for (const one of revived) {
        if (proposed.ok) this.#enqueue(one);
        else one.done(err(noLeader()));
      }
    });
  }

  /** One read barrier covers all heartbeats that arrived before it. */
  #confirmLeadership(): void {
    if (this.#isConfirming || this.#waiting.length === 0) return;
    const batch = this.#waiting;
    this.#waiting = [];
    this.#isConfirming = true;
    const canWait = batch.every(({ nodeId, isUrgent }) => !isUrgent && this.#granted.has(nodeId));
    this.#leadership.options.replica.readBarrier(
      (confirmed) => {
        this.#isConfirming = false;
        const isConfirmed = confirmed.ok && !this.#leadership.hasEnded;
        for (const waiting of batch) {
          if (isConfirmed) this.#answer(waiting, confirmed.value);
          else waiting.done(err(noLeader()));
        }
        this.#confirmLeadership();
      },
      { canWait },
    );
  }

  #answer(waiting: Waiting, commitIndex: Index): void {
    const node = this.#nodeOf(waiting.nodeId);
    const isKept = node?.registered === true && node.liveness === "alive";
    const outvoted = this.#states.isOutvoted(waiting.nodeId);
    const granted = isKept && !outvoted && !this.#nodes.isBeingLost(waiting.nodeId);
    if (granted) this.#granted.add(waiting.nodeId);
    else this.#granted.delete(waiting.nodeId);
    const exemption = exemptionFor(this.#leadership.options.replica.view, waiting.nodeId);
    waiting.done(ok({ term: this.#leadership.term, commitIndex, granted, outvoted, exemption }));
  }
}

/** A worker node has no state to compare. */
function heartbeatOf({ nodeId, tasks }: HostBeat, agent: WorkerBeat): Heartbeat {
  const { memoryUsedBytes, cpuUsedMillis, version } = agent;
  return {
    nodeId,
    attemptIds: tasks.map(({ attemptId }) => attemptId),
    running: tasks.filter(({ phase }) => phase === "running").length,
    memoryUsedBytes,
    cpuUsedMillis,
    version,
    stateMark: { index: 0 as Index, hash: "" },
  };
}

export const noLeader = (): NlError =>
  nlError(
    "no_leader",
    "this node is not the leader",
    "the next heartbeat or call will find the leader",
  );
