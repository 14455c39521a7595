import type { JobId } from "../../../../engine/model/ids.ts";
import type { Job } from "../../../../engine/state/cluster-state.ts";
import { isElement } from "../../../../engine/state/jobs/job-kinds.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { PROJECT_LABEL } from "../../../../engine/state/quotas/quota.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "tasks keep limits";

/** The workload sets this quota before it submits a job of the project. */
export const PROJECT_QUOTA = { project: "limited", running: 1 } as const;

type Limit = { readonly name: string; readonly max: number };

/**
 * `max_parallel`, quotas and a schedule's `overlap` hold for the tasks that actually run,
 * regardless of the job states in the log. O(running tasks)
 */
export function tasksKeepLimits(): Checker {
  const limits = new Map<JobId, Limit>();
  const running = new Set<JobId>();
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      const limit = state === "assigned" && job !== undefined ? limitOf(job) : null;
      if (limit !== null) limits.set(jobId, limit);
    },
    onSchedule: ({ overlap, history }) => {
      if (overlap === "allow") return;
      const started = history.filter(({ outcome }) => outcome === "started");
      const earlier = started.slice(0, -1).flatMap(({ jobIds }) => jobIds);
      const other = earlier.find((jobId) => running.has(jobId));
      must(other === undefined, NAME, () => {
        return `overlap ${overlap}: ${started.at(-1)?.jobIds} is submitted while ${other} runs`;
      });
    },
    onTaskStarted: ({ jobId, attemptId }) => {
      running.add(jobId);
      const limit = limits.get(jobId);
      if (limit === undefined) return;
      const sharing = [...running].filter((id) => limits.get(id)?.name === limit.name);
      must(sharing.length <= limit.max, NAME, () => {
        return `${attemptId} exceeds ${limit.name}, which is ${limit.max}: ${sharing} run`;
      });
    },
    onTaskEnded: ({ jobId }) => {
      running.delete(jobId);
    },
  };
}

function limitOf(job: Job): Limit | null {
  const { array, labels } = specOf(job.spec);
  const { project, running } = PROJECT_QUOTA;
  if (labels[PROJECT_LABEL] === project) return { name: "the quota", max: running };
  if (!isElement(job) || array === null || array.maxParallel === 0) return null;
  return { name: `max_parallel of ${job.links?.array}`, max: array.maxParallel };
}
