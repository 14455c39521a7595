import type { NodeId } from "../../model/ids.ts";
import type { HostBeat } from "../../platform/host-link.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import type { Leadership } from "../leadership.ts";

/** As for `nl cluster leave`. */
const DEADLINE_MILLIS_MAX = 30 * 24 * 3_600_000;

/** Starts the removal of temporary workers, and of no other node (ADR-0063). */
export class RemoveTemporaryWorkers {
  readonly #leadership: Leadership;
  readonly #proposed = new Set<NodeId>();

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  /** A worker repeats its request in every heartbeat, and may only bring its deadline forward. */
  onHeartbeat({ nodeId, agent }: HostBeat): void {
    if (agent?.leaveWithinMillis === undefined) return;
    const { replica, settings } = this.#leadership.options;
    const node = replica.view.nodes.get(nodeId);
    // A lost node would be removed without a copy of its data. This heartbeat revives it.
    if (node?.liveness !== "alive") return;
    const now = replica.time();
    // The worker's own deadline stops every job, so it replaces a default one.
    const deadlineAt = node.hasDefaultDeadline ? undefined : node.drain?.deadlineAt;
    const allowedMillis = Math.max(0, (deadlineAt ?? Number.POSITIVE_INFINITY) - now);
    const withinMillis = Math.min(agent.leaveWithinMillis, allowedMillis, DEADLINE_MILLIS_MAX);
    const isEarlier = withinMillis + settings.watchMillis < allowedMillis;
    if (node.seat !== "leaving" || isEarlier) this.#remove(node, withinMillis, "it is finished");
  }

  /** A worker that joined but never registered is not marked as lost, but counts as such. */
  onSilence(node: NodeRecord, silentMillis: number): void {
    const { lostMillis, temporaryKeptMillis } = this.#leadership.options.settings;
    const isLost = node.liveness === "lost" || !node.registered;
    if (isLost && node.seat !== "leaving" && silentMillis >= lostMillis + temporaryKeptMillis) {
      this.#remove(node, 0, "it stays lost");
    }
  }

  #remove({ id: nodeId, isTemporary }: NodeRecord, withinMillis: number, why: string): void {
    if (!isTemporary || this.#proposed.has(nodeId)) return;
    this.#proposed.add(nodeId);
    this.#leadership.options.logger.log("info", "removing a temporary worker", { nodeId, why });
    const body = { kind: "leave-node", nodeId, deadlineMillis: Math.ceil(withinMillis) } as const;
    this.#leadership.propose(body, () => this.#proposed.delete(nodeId));
  }
}
