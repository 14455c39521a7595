import { LEADER_DEFAULTS } from "../../../../engine/leader/settings.ts";
import { STORE_SHORTAGE } from "../../../../engine/state/blobs/store-shortage.ts";
import type { Attempt, ClusterView, Job } from "../../../../engine/state/cluster-state.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";
import { tenth } from "../../node/tenth.ts";

const NAME = "queues keep order";
const { retryWaitMillis } = tenth(LEADER_DEFAULTS);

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
 * or they wait for another node.
 */
export function needsOnlyCapacity(view: ClusterView, job: Job): boolean {
  if (mayWaitForAnotherNode(view, job)) return false;
  const { spec, principal } = job;
  const shortages = [...view.records(STORE_SHORTAGE).values()];
  if (shortages.some(({ heldBack }) => heldBack.includes(principal))) return false;
  const { name, array, gpus, reserve } = specOf(spec);
  const hasLimit = spec.project !== "" || array?.maxParallel || gpus !== "" || reserve.length > 0;
  return (name === "short" || name === "sim") && !hasLimit;
}

/** Only a retry does, for a bounded time after its backoff. */
function mayWaitForAnotherNode(view: ClusterView, { id, run }: Job): boolean {
  if (run?.cause !== "retry") return false;
  const readyAt = run.notBefore ?? view.attemptsOf(id).findLast(hasEnded)?.finishedAt ?? 0;
  return view.appliedAt < readyAt + retryWaitMillis;
}

const hasEnded = ({ finishedAt }: Attempt): boolean => finishedAt !== null;
