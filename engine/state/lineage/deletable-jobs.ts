import type { JobId } from "../../model/ids.ts";
import type { ClusterView, Job, SpecRecord } from "../cluster-state.ts";
import type { Flow } from "../flows/flow.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import type { JobSource } from "../jobs/job-source.ts";
import type { Evictable, RetentionInput } from "../jobs/retention.ts";
import { BUDGET_SHARES, type MemoryBudget } from "../memory/memory-budget.ts";
import { jobCost, RECORD_COSTS } from "../store/record-costs.ts";
import { currentFlow } from "./latest-runs.ts";

/** For each job that the budget may delete once it is old enough, the bytes that this would free. */
export function* deletableBytes(input: RetentionInput, budget: MemoryBudget): Generator<number> {
  const isUnused = unusedTest(input.view, budget, Infinity);
  const specs = new Set<SpecRecord>();
  for (const { items } of unkeptJobs(input)) {
    for (const job of items()) {
      if (!isUnused(job)) continue;
      yield jobCost(specs.has(job.spec) ? 0 : job.spec.bytes.length) - RECORD_COSTS.tombstone;
      specs.add(job.spec);
    }
  }
}

/** The finished jobs that no schedule keeps. */
export function unkeptJobs(input: RetentionInput): Evictable<Job>["groups"] {
  const { view } = input;
  const unkept = (source: JobSource): Iterable<Job> => {
    const isKept = view.upward.keptTest(input, source);
    return view.finishedJobs.of(source).filter((job) => !isKept(job));
  };
  return view.finishedJobs
    .groups()
    .filter(({ source }) => !view.upward.keepsEveryJob(input, source))
    .map((group) => ({ ...group, items: () => unkept(group.source) }));
}

/**
 * Tests for the jobs that the memory budget may delete. Such a job is no input of an unfinished one,
 * and it had ended by the log index `endedBy`, together with its flow or array.
 *
 * An array is admitted with all elements that are known at that time. Elements that could not be
 * foreseen can still endanger the server, and only then do elements not wait for their array's end.
 */
export function unusedTest(
  view: ClusterView,
  budget: MemoryBudget,
  endedBy: number,
): (job: Job) => boolean {
  const isEndangered = view.storedBytes > BUDGET_SHARES.endangered * budget.bytes;
  const [arrays, flows] = [new Map<JobId, boolean>(), new Map<Flow, boolean>()];
  const hasEnded = (job: Job | undefined): boolean =>
    job === undefined || (isJobFinished(job) && job.updatedIndex <= endedBy);
  const hasFlowEnded = (job: Job): boolean => {
    const flow = currentFlow(view, job);
    if (flow === undefined) return true;
    return flows.getOrInsertComputed(flow, ({ jobs }) =>
      jobs.every(({ jobId }) => hasEnded(view.jobs.get(jobId))),
    );
  };
  const releasesElements = (id: JobId): boolean => {
    const job = view.jobs.get(id);
    return isEndangered || !job || (hasEnded(job) && hasFlowEnded(job));
  };
  const hasRunEnded = (job: Job): boolean =>
    job.links?.array
      ? arrays.getOrInsertComputed(job.links.array, releasesElements)
      : hasFlowEnded(job);
  return (job) => hasEnded(job) && hasRunEnded(job) && view.neededBy(job) === null;
}
