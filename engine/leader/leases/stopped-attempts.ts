import { err, type Result } from "../../lib/result.ts";
import type { AttemptId, NodeId } from "../../model/ids.ts";
import { canStopEachOther } from "../../model/node/machine-id.ts";
import type { Attempt, NodeRecord } from "../../state/cluster-state.ts";
import { mayBeExempt } from "../../state/nodes/lease-exemption.ts";
import { attemptSpec, outlivesLease } from "../../state/nodes/mark-node.ts";
import type { Leadership } from "../leadership.ts";

/** The clocks of two machines may run at different rates. */
const DRIFT_MARGIN = 1.1;

/**
 * Finds the attempts of a silent node that outlive its lease but have stopped by now (ADR-0058).
 */
export class StoppedAttempts {
  readonly #leadership: Leadership;
  /** Nodes whose tasks are being stopped, or could not be stopped a short time ago. */
  readonly #busy = new Set<NodeId>();

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  /** Stops the tasks of an exempt node first. Does not call `done` while it is busy with the node. */
  find(node: NodeRecord, silentMillis: number, done: (ids: readonly AttemptId[]) => void): void {
    if (this.#busy.has(node.id)) return;
    const { view } = this.#leadership.options.replica;
    const due = view
      .liveAttempts(node.id)
      .filter((attempt) => node.liveness === "lost" || outlivesLease(view, attempt))
      .filter((attempt) => silentMillis >= this.#waitMillis(attempt));
    const ids = due.map(({ id }) => id);
    if (due.length === 0 || !mayBeExempt(view, node.id)) done(ids);
    else this.#stop(node, due, (hasStopped) => done(hasStopped ? ids : []));
  }

  #waitMillis(attempt: Attempt): number {
    const { replica, settings } = this.#leadership.options;
    const { onLost, lostAfterMillis } = attemptSpec(replica.view, attempt);
    // On the servers' machine, the leader can stop a bound task, and another node can take over.
    const awaitsMachine = attempt.isBound && !mayBeExempt(replica.view, attempt.nodeId);
    if (onLost === "wait" || awaitsMachine) return Number.POSITIVE_INFINITY;
    return settings.lostMillis + DRIFT_MARGIN * Math.max(0, lostAfterMillis - settings.leaseMillis);
  }

  #stop(node: NodeRecord, attempts: readonly Attempt[], done: (hasStopped: boolean) => void): void {
    const { replica, nodeId, localTasks, logger, settings } = this.#leadership.options;
    const finish = (stopped: Result<void, string>): void => {
      if (this.#leadership.hasEnded) return;
      if (!stopped.ok) {
        const fields = { nodeId: node.id, why: stopped.error };
        logger.log(
          "warn",
          "the jobs of a lost node wait, because their tasks may still run",
          fields,
        );
      }
      this.#leadership.after(stopped.ok ? 0 : settings.suspectMillis, () => {
        this.#busy.delete(node.id);
      });
      done(stopped.ok);
    };
    this.#busy.add(node.id);
    const self = replica.view.nodes.get(nodeId);
    const isLocal = self !== undefined && canStopEachOther(self, node);
    if (localTasks === undefined || !(isLocal || localTasks.hasRebooted(node))) {
      finish(err("it may have run on another machine: start it, or remove it"));
      return;
    }
    const mayStopHost = attempts.length === replica.view.liveAttempts(node.id).length;
    localTasks.stop({ node, attempts, mayStopHost }, finish);
  }
}
