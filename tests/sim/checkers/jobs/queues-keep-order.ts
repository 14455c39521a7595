import { STORE_SHORTAGE } from "../../../../engine/state/blobs/store-shortage.ts";
import type { ClusterView, Job } from "../../../../engine/state/cluster-state.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "queues keep order";

/**
 * No job is assigned ahead while an earlier one waits only for capacity, and no job at all that a
 * lost node would harm, or that holds a key or counted resources. O(ready jobs)
 */
export function queuesKeepOrder(): Checker {
  return {
    name: NAME,
    onPlan: ({ assignments }, view) => {
      if (!assignments.some(({ isAhead }) => isAhead)) return;
      const planned = new Map(assignments.map((one) => [one.jobId, one]));
      let passed: Job | null = null;
      for (const job of view.ready(view.appliedAt)) {
        const assignment = planned.get(job.id);
        if (assignment === undefined && needsOnlyCapacity(view, job)) passed ??= job;
        if (!assignment?.isAhead) continue;
        must(passed === null, NAME, () => `${job.id} is assigned ahead before ${passed?.id}`);
        must(mayWaitOnNode(job), NAME, () => `${job.id} must not be assigned ahead`);
      }
    },
  };
}

function mayWaitOnNode({ spec }: Job): boolean {
  const { once, onLost, lostAfterMillis, concurrency, gpus, reserve } = specOf(spec);
  if (lostAfterMillis > 0) return false;
  return !once && onLost === "rerun" && concurrency === null && gpus === "" && reserve.length === 0;
}

/**
 * The jobs with these names fit on every idle node, unless a full store holds back their owner,
 * or they are retries, which may wait for another node.
 */
export function needsOnlyCapacity(view: ClusterView, { spec, principal, run }: Job): boolean {
  if (run?.cause === "retry") return false;
  const shortages = [...view.records(STORE_SHORTAGE).values()];
  if (shortages.some(({ heldBack }) => heldBack.includes(principal))) return false;
  const { name, array, gpus, reserve } = specOf(spec);
  const hasLimit = spec.project !== "" || array?.maxParallel || gpus !== "" || reserve.length > 0;
  return (name === "short" || name === "sim") && !hasLimit;
}
