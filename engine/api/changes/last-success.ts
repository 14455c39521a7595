import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isElement } from "../../state/flows/job-relations.ts";
import { originalFlow } from "../../state/lineage/latest-runs.ts";
import { type Sliced, scanJobs } from "../history/slices.ts";
import { jobName } from "../history/spec-texts.ts";

/**
 * For each job that has one, the newest completed job or array of the same name and owner that was
 * submitted before it. One scan serves all of them.
 */
export function* lastSuccesses(view: ClusterView, jobs: readonly Job[]): Sliced<Map<Job, Job>> {
  const found = new Map<Job, Job>();
  const named = jobs.filter((job) => jobName(job) !== "");
  const byName = Map.groupBy(named, jobName);
  yield* scanJobs(view, (earlier) => {
    if (earlier.state !== "completed" || isElement(earlier)) return found.size < named.length;
    for (const job of byName.get(jobName(earlier)) ?? []) {
      if (!found.has(job) && isEarlierRun(view, earlier, job)) found.set(job, earlier);
    }
    return found.size < named.length;
  });
  return found;
}

/** Two flows may have steps of the same name. A schedule outlives the records of its flows. */
function isEarlierRun(view: ClusterView, earlier: Job, job: Job): boolean {
  if (earlier.submittedIndex >= job.submittedIndex || !mayAccess(job, earlier)) return false;
  if (job.scheduled !== null && job.scheduled.schedule === earlier.scheduled?.schedule) return true;
  const name = flowName(view, job);
  return name !== undefined && name === flowName(view, earlier);
}

/** Null outside a flow; undefined if the flow's record has expired. */
function flowName(view: ClusterView, job: Job): string | null | undefined {
  const id = originalFlow(view, job);
  return id === "" ? null : flowById(view, id)?.name;
}
