import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import { currentFlow } from "../../state/lineage/latest-runs.ts";

/**
 * The jobs to delete together with this one, so that a limit leaves no half runs. Only the job
 * itself if its run is unfinished, is needed, or has more than `limit` jobs.
 */
export function wholeRun(view: ClusterView, job: Job, limit: number): readonly Job[] {
  const steps = currentFlow(view, job)?.jobs.map(({ jobId }) => jobId) ?? [job.id];
  if (steps.length > limit) return [job];
  const runs = steps.flatMap((id) => lineageOf(view, id).jobs);
  const size = runs.reduce((sum, { links }) => sum + 1 + (links?.elements?.created ?? 0), 0);
  const isFree = (run: Job): boolean => isJobFinished(run) && view.neededBy(run) === null;
  if (size > limit || !runs.every(isFree)) return [job];
  return [job, ...runs.flatMap((run) => [...elementsOf(view, run), run])];
}

function elementsOf(view: ClusterView, job: Job): readonly Job[] {
  const created = job.links?.elements?.created ?? 0;
  const array = created === 0 ? null : specOf(job.spec).array;
  if (array === null) return [];
  return Array.from({ length: created }, (_, i) => array.only[i] ?? i).flatMap(
    (index) => view.element(job.id, index) ?? [],
  );
}
