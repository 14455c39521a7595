import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import { evacuationOf } from "../../state/blobs/evacuation.ts";
import { isObjectStoreWritable } from "../../state/blobs/object-store.ts";
import { describeData, unsealedOn } from "../../state/blobs/uncopied-data.ts";
import { isLeavingAutomatically } from "../../state/cluster/leave-node.ts";
import type { DrainIntent, NodeRecord } from "../../state/cluster-state.ts";
import { isPersonalWorker } from "../../state/nodes/personal-workers.ts";
import type { Leadership } from "../leadership.ts";
import { scanIntervalMillis } from "../scan-interval.ts";
import { takesCopies } from "./copy-need.ts";
import { DrainResponses } from "./drain-responses.ts";
import type { NodeHealth, RepairQueue } from "./repair-queue.ts";

/** A drain stops waiting for a copy that has failed this often. */
const FAILURES_MAX = 5;
/** How long past its deadline a drain waits for a node to store its output, in lost-node timeouts. */
const SEALING_TIMEOUT = 10;
const STRANDED =
  "no server can take the data of a temporary worker, so it stays: undrain a server or free its disk";

/** Completes a drain when each blob of its node is with a holder that responds, or cannot be copied. */
export class EvacuateNodes {
  readonly #leadership: Leadership;
  readonly #repairs: RepairQueue;
  readonly #health: NodeHealth;
  /** The index at which the remaining data of each drained node was last checked. */
  readonly #correctedAt = new Map<NodeId, number>();
  readonly #responses: DrainResponses;
  readonly #proposed = new Set<NodeId>();
  /** The temporary workers whose wait for a holder has been logged. */
  #stranded: ReadonlySet<NodeId> = new Set();
  #hasDrains = false;
  #isReviewDue = false;

  constructor(leadership: Leadership, repairs: RepairQueue, health: NodeHealth) {
    this.#leadership = leadership;
    this.#repairs = repairs;
    this.#health = health;
    this.#responses = new DrainResponses(leadership, health.suspects);
  }

  /** A drain awaits the responses that arrive from now on. */
  onNodesChanged(): void {
    this.#responses.review();
    this.#reviewSoon();
  }

  /** Every holder reports all the time, so a report must not cost a read of every node. */
  afterReport(): void {
    if (!this.#hasDrains) return;
    if (scanIntervalMillis(this.#leadership.options.replica.view) === 0) this.review();
    else this.#reviewSoon();
  }

  noteResponse(holder: Holder): void {
    this.#responses.noteResponse(holder);
  }

  review(): void {
    const { view } = this.#leadership.options.replica;
    this.#hasDrains = view.nodes.values().some(({ drain }) => drain !== null);
    this.#responses.review();
    this.#repairs.discount(this.#responses.unresponsive());
    if (!this.#repairs.isCurrent) return;
    const stranded = new Set<NodeId>();
    for (const node of view.nodes.values()) {
      const { id, drain } = node;
      if (drain === null || this.#proposed.has(id) || view.liveAttempts(id).length > 0) continue;
      this.#correct(node, drain);
      if (!this.#responses.isSettled(id) || this.#isSealing(id, drain) || this.#isCopying(id))
        continue;
      if (this.#isStranded(node)) stranded.add(id);
      else this.#finish(node, drain);
    }
    for (const nodeId of stranded.difference(this.#stranded)) {
      this.#leadership.options.logger.log("warn", STRANDED, { nodeId });
    }
    this.#stranded = stranded;
  }

  #reviewSoon(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;
    const delayMillis = Math.max(1, scanIntervalMillis(this.#leadership.options.replica.view));
    this.#leadership.after(delayMillis, () => {
      this.#isReviewDue = false;
      this.review();
    });
  }

  /** Only a user may give up data, so a worker that leaves by itself waits for a holder. */
  #isStranded(node: NodeRecord): boolean {
    if (!isLeavingAutomatically(node)) return false;
    const { view } = this.#leadership.options.replica;
    // Without a possible holder, no blob is queued.
    const hasTarget = isObjectStoreWritable(view) || view.servers.some(takesCopies);
    return hasTarget
      ? this.#repairs.blobs().some((blob) => this.#isAlone(blob, node.id))
      : view.blobs.heldCount(node.id) > 0;
  }

  #isSealing(id: NodeId, { deadlineAt }: DrainIntent): boolean {
    const { replica, settings } = this.#leadership.options;
    const now = replica.time();
    const overdue = now - SEALING_TIMEOUT * settings.lostMillis;
    return unsealedOn(replica.view, id).some(({ since }) => now < deadlineAt || since > overdue);
  }

  #isCopying(id: NodeId): boolean {
    const { view } = this.#leadership.options.replica;
    const hasSpace = (node: NodeRecord): boolean => !this.#health.lowOnDisk().has(node.id);
    const servers = view.servers.filter(takesCopies).filter(hasSpace);
    const targets: Holder[] = servers.map((server) => server.id);
    if (isObjectStoreWritable(view)) targets.push(OBJECT_STORE);
    const canBeCopied = (blob: BlobRecord): boolean =>
      this.#repairs.failureCount(blob.id) < FAILURES_MAX &&
      targets.some((target) => !blob.holders.includes(target));
    return this.#repairs.blobs().some((blob) => this.#isAlone(blob, id) && canBeCopied(blob));
  }

  #isAlone(blob: BlobRecord, id: NodeId): boolean {
    return blob.holders.includes(id) && this.#repairs.need(blob) === "evacuate";
  }

  /** Data that had to remain is copied as soon as a server can take it. */
  #correct(node: NodeRecord, drain: DrainIntent): void {
    const { view } = this.#leadership.options.replica;
    const recorded = evacuationOf(view, node)?.remaining;
    if (!recorded || this.#correctedAt.get(node.id) === view.appliedIndex) return;
    this.#correctedAt.set(node.id, view.appliedIndex);
    if (this.#remaining(node.id) !== recorded) this.#finish(node, drain);
  }

  /** What only this node has. A copy on another drained node counts, unless that one is leaving. */
  #remaining(nodeId: NodeId): string {
    const { view } = this.#leadership.options.replica;
    const silent = this.#responses.unresponsive().union(this.#health.suspects());
    const isOther = (holder: Holder): boolean =>
      holder !== nodeId &&
      !silent.has(holder) &&
      !isPersonalWorker(view, holder) &&
      (holder === OBJECT_STORE ||
        (isReachable(view, holder) && view.nodes.get(holder)?.seat !== "leaving"));
    const alone = Iterator.from(view.records(BLOB).values()).filter(
      ({ holders }) => holders.includes(nodeId) && !holders.some(isOther),
    );
    return describeData([...alone], unsealedOn(view, nodeId));
  }

  #finish({ id: nodeId }: NodeRecord, { startedAt: drainStartedAt }: DrainIntent): void {
    const remaining = this.#remaining(nodeId);
    this.#proposed.add(nodeId);
    const body = { kind: "finish-evacuation", nodeId, drainStartedAt, remaining } as const;
    this.#leadership.propose(body, () => this.#proposed.delete(nodeId));
  }
}
