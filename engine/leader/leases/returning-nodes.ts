import { isAwaited } from "../../executor/wanted-attempts.ts";
import type { AttemptId, NodeId } from "../../model/ids.ts";
import type { Heartbeat } from "../../platform/control-link.ts";
import type { ClusterView } from "../../state/cluster-state.ts";

/**
 * The nodes that were lost, and may still have the result of a lost attempt. They get no attempt,
 * because a job's next attempt would discard that result and repeat the work (ADR-0141).
 */
export class ReturningNodes {
  readonly #ids = new Set<NodeId>();

  get ids(): ReadonlySet<NodeId> {
    return this.#ids;
  }

  onLost(nodeId: NodeId): void {
    this.#ids.add(nodeId);
  }

  onRemoved(nodeId: NodeId): void {
    this.#ids.delete(nodeId);
  }

  /** Returns true if this completes the return. A node lists a task until the log has its end. */
  hear({ nodeId, attemptIds }: Heartbeat, view: ClusterView): boolean {
    if (!this.#ids.has(nodeId)) return false;
    const mayHaveResult = (id: AttemptId): boolean => {
      const attempt = view.attempt(id);
      const job = attempt && view.jobs.get(attempt.jobId);
      return attempt !== undefined && job !== undefined && isAwaited(attempt, job);
    };
    return !attemptIds.some(mayHaveResult) && this.#ids.delete(nodeId);
  }
}
