import { hasHerePatterns } from "../../model/deprecated/has-here-patterns.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { tasksOf } from "../runs/run-attempts.ts";
import { historyKey } from "../runs/run-history.ts";

/**
 * Whether a later run of the step has left out matches that it found in its `here` directory. A
 * repetition of `job` would leave them out too, so only its stored files can still deliver them.
 */
export function skipsEarlierFiles(view: ClusterView, job: Job): boolean {
  const spec = specOf(job.spec);
  if (job.scheduled === null || !hasHerePatterns(spec) || spec.resumes !== undefined) return false;
  const { byTime } = view.scheduledJobs(historyKey(job.scheduled));
  const ownAt = job.scheduled.at;
  return byTime
    .entries()
    .flatMap(([at, ids]) => (at > ownAt ? ids : []))
    .flatMap((id) => [view.jobs.get(id)].filter((later) => later !== undefined))
    .filter((later) => specOf(later.spec).name === spec.name)
    .some((later) => tasksOf(view, later).some((task) => hasLeftOutFiles(view, task)));
}

function hasLeftOutFiles(view: ClusterView, { id }: Job): boolean {
  const { groups = [] } = view.attemptsOf(id).at(-1)?.fileReport ?? {};
  return groups.some(({ kind }) => kind !== "resumed" && kind !== "link");
}
