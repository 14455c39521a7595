import type { AttemptId } from "../model/ids.ts";
import type { Declined, TaskRequest } from "../platform/task-host.ts";

/**
 * Start calls that have not returned. One may wait minutes for the job's input before it reaches the
 * task host. By then the attempt may be lost and the lease valid again, so the host cannot tell that
 * the call is stale: the executor must decline the attempt first.
 */
export class PendingStarts {
  readonly #calls = new Set<Declined>();

  /** Returns the function to call when the start call returns. */
  add({ attemptId, fence }: Pick<TaskRequest, "attemptId" | "fence">): () => void {
    const call = { attemptId, fence, end: "drained" } as const;
    this.#calls.add(call);
    return () => this.#calls.delete(call);
  }

  /** The decline that withdraws each pending start, by attempt. */
  declines(): ReadonlyMap<AttemptId, Declined> {
    return new Map(this.#calls.values().map((call) => [call.attemptId, call]));
  }

  has(attemptId: AttemptId): boolean {
    return this.#calls.values().some((call) => call.attemptId === attemptId);
  }
}
