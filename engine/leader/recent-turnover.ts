import { addCount } from "../lib/collections/add-count.ts";
import type { NodeId } from "../model/ids.ts";
import type { Turnover } from "../scheduler/ahead/plan-ahead.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import { isShortRun, slotKeyOf } from "../state/jobs/attempts/assigned-ahead.ts";

type Ended = { readonly atMillis: number; readonly nodeId: NodeId; readonly key: string };

/** Counts the short attempts that ended recently, which predicts how fast slots become free. */
export class RecentTurnover {
  readonly #windowMillis: number;
  /** Oldest first. */
  readonly #ended: Ended[] = [];
  readonly #counts = new Map<NodeId, Map<string, number>>();

  constructor(windowMillis: number) {
    this.#windowMillis = windowMillis;
  }

  note(facts: readonly Fact[], view: ClusterView, atMillis: number): void {
    for (const fact of facts) {
      if (fact.kind !== "attempt-changed" || fact.state !== "exited") continue;
      const attempt = view.attempt(fact.attemptId);
      const job = attempt && view.jobs.get(attempt.jobId);
      if (attempt === undefined || job === undefined || !isShortRun(attempt)) continue;
      const key = slotKeyOf(job, attempt.number);
      if (key === null) continue;
      const ended = { atMillis, nodeId: attempt.nodeId, key };
      this.#ended.push(ended);
      this.#count(ended, 1);
    }
  }

  at(nowMillis: number): Turnover {
    const since = nowMillis - this.#windowMillis;
    const expired = this.#ended.findLastIndex(({ atMillis }) => atMillis <= since) + 1;
    for (const ended of this.#ended.splice(0, expired)) this.#count(ended, -1);
    return { windowMillis: this.#windowMillis, counts: this.#counts };
  }

  #count({ nodeId, key }: Ended, by: 1 | -1): void {
    const counts = this.#counts.get(nodeId) ?? new Map<string, number>();
    addCount(counts, key, by);
    if (counts.size > 0) this.#counts.set(nodeId, counts);
    else this.#counts.delete(nodeId);
  }
}
