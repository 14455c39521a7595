import type { PeerId } from "../model/ids.ts";
import type { NodeRecord } from "../state/cluster-state.ts";
import type { Leadership } from "./leadership.ts";
import type { NodeDisks } from "./node-disks.ts";
import type { WatchNodes } from "./watch-nodes.ts";

/** Why leadership should move to another node, if one is available. */
type Reason = "draining" | "low-disk" | "wrong-clock";

/**
 * Transfers leadership when the leader is draining, or when it is low on disk space (S17) or has a
 * wrong clock (S16) and knows a node with neither problem.
 */
export class HandOver {
  readonly #leadership: Leadership;
  readonly #nodes: WatchNodes;
  readonly #disks: NodeDisks;
  #isUnderWay = false;
  /** For how long this node's clock has differed from the majority's, counted in polls. */
  #strayMillis = 0;

  constructor(leadership: Leadership, nodes: WatchNodes, disks: NodeDisks) {
    this.#leadership = leadership;
    this.#nodes = nodes;
    this.#disks = disks;
    this.#watchClock();
  }

  /** Call it when this node's record or its free disk space changes. */
  consider(): void {
    const reason = this.#reason();
    if (reason === null || this.#isUnderWay) return;
    this.#isUnderWay = true;
    const successor = this.#successor(reason);
    if (successor === undefined) this.#tryLater();
    else this.#handOverTo(successor, reason);
  }

  #watchClock(): void {
    const { replica, settings } = this.#leadership.options;
    const isWrong = this.#isWrong(replica.status().raft.id);
    this.#strayMillis = isWrong ? this.#strayMillis + settings.watchMillis : 0;
    this.#leadership.poll(settings.watchMillis, () => this.#watchClock());
    this.consider();
  }

  /** Without a majority, no clock is known to be wrong. */
  #isWrong(peerId: PeerId): boolean {
    const { strayClocks, areClocksSplit } = this.#leadership.options.replica.status();
    return !areClocksSplit && strayClocks.some(({ peer }) => peer === peerId);
  }

  #reason(): Reason | null {
    const { replica, nodeId, isDiskLow, settings } = this.#leadership.options;
    if ((replica.view.nodes.get(nodeId)?.drain ?? null) !== null) return "draining";
    if (this.#strayMillis > settings.nodeAlertMillis) return "wrong-clock";
    return isDiskLow() ? "low-disk" : null;
  }

  #handOverTo({ id: nodeId, peerId, rpcAddress: address }: NodeRecord, reason: Reason): void {
    const { replica, logger, leaderLink } = this.#leadership.options;
    leaderLink.greet({ nodeId, address }, () => {
      if (this.#leadership.hasEnded) return;
      replica.transferLeader(peerId, (transferred) => {
        if (transferred.ok || this.#leadership.hasEnded) return;
        const outcome = transferred.error;
        logger.log("warn", "cannot transfer leadership yet", { reason, outcome });
        this.#tryLater();
      });
    });
  }

  #tryLater(): void {
    const { handOverRetryMillis } = this.#leadership.options.settings;
    this.#leadership.after(handOverRetryMillis, () => {
      this.#isUnderWay = false;
      this.consider();
    });
  }

  /** The most up-to-date voter that is responding and fit to lead. */
  #successor(reason: Reason): NodeRecord | undefined {
    const { replica } = this.#leadership.options;
    const fit = new Map<PeerId, NodeRecord>();
    for (const node of replica.view.commonNodes.values()) {
      if (this.#isFit(node, reason)) fit.set(node.peerId, node);
    }
    const furthest = replica.successors().find((peer) => fit.has(peer));
    return furthest && fit.get(furthest);
  }

  /** Whether a node is alive, is not draining, and would not pass leadership on again. */
  #isFit(node: NodeRecord, reason: Reason): boolean {
    if (node.id === this.#leadership.options.nodeId || node.liveness !== "alive") return false;
    if (node.drain !== null || this.#nodes.suspects.has(node.id)) return false;
    if (reason === "draining") return true;
    if (reason === "wrong-clock")
      return !this.#isWrong(node.peerId) && !this.#disks.low.has(node.id);
    return !this.#isWrong(node.peerId) && this.#disks.hasFreeSpace(node.id);
  }
}
