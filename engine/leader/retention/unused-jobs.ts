import type { JobId } from "../../model/ids.ts";
import { arraySize } from "../../state/arrays/arrays.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { currentFlow } from "../../state/lineage/latest-runs.ts";
import { BUDGET_SHARES, type MemoryBudget } from "../../state/memory/memory-budget.ts";
import { jobCost } from "../../state/store/record-costs.ts";

/**
 * Tests for the jobs that the memory budget may delete. Such a job is no input of an unfinished one,
 * and it had ended by the log index `endedBy`, together with its flow or array.
 *
 * The steps of a flow were all admitted, but the elements of an array were not. So those of a large
 * array, and all of them in a state that has outgrown its budget, do not wait for the array's end.
 */
export function unusedTest(
  view: ClusterView,
  budget: MemoryBudget,
  endedBy: number,
): (job: Job) => boolean {
  const isOutgrown = view.storedBytes > BUDGET_SHARES.outgrown * budget.bytes;
  const elementsMax = isOutgrown ? 0 : (BUDGET_SHARES.smallArray * budget.bytes) / jobCost(0);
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
    const array = job && specOf(job.spec).array;
    if (!job || !array) return true;
    return arraySize(array) > elementsMax || (hasEnded(job) && hasFlowEnded(job));
  };
  const hasRunEnded = (job: Job): boolean =>
    job.links?.array
      ? arrays.getOrInsertComputed(job.links.array, releasesElements)
      : hasFlowEnded(job);
  return (job) => hasEnded(job) && hasRunEnded(job) && view.neededBy(job) === null;
}
