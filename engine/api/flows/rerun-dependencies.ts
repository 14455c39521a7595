import type { JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { elementId } from "../../state/flows/element-id.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/**
 * What another try of a job waits for. Where a job before it has run again since, by the same user, the
 * newest run counts, and of an array that ran again in part every run. What is over keeps nobody a second
 * time, however it ended.
 */
export function rerunDependencies<When extends string>(
  view: ClusterView,
  after: readonly { readonly job: string; readonly when: When }[],
  principal: string,
): { readonly job: string; readonly when: When | "any" }[] {
  const again = new Map<string, { readonly job: string; readonly when: When | "any" }>();
  for (const { job, when } of after) {
    for (const run of runsOf(view, job as JobId, principal)) {
      again.set(run, { job: run, when: isFinished(view, run) ? "any" : when });
    }
  }
  return [...again.values()];
}

/** The last whole run of this job and those of parts of it since, oldest first. */
function runsOf(view: ClusterView, first: JobId, principal: string): readonly JobId[] {
  const runs = new Set([first]);
  // What is found is looked at as well: a run that ran again.
  for (const run of runs) {
    for (const again of rerunsOf(view, run))
      if (mayAccess({ principal }, again)) runs.add(again.id);
  }
  const order = (id: JobId): number => (view.jobs.has(id) ? view.orderOf(id) : -1);
  const ordered = [...runs].sort((a, b) => order(a) - order(b));
  const whole = ordered.findLastIndex((id) => isWhole(view, id));
  return ordered.slice(Math.max(0, whole));
}

/**
 * Also of its elements alone. They are looked for among what ran again: an array may have a hundred
 * thousand, and a hundred jobs that waited for it run again at a time.
 */
function rerunsOf(view: ClusterView, id: JobId): readonly Job[] {
  const job = view.jobs.get(id);
  const isArray = job !== undefined && specOf(job.spec).array !== null;
  const elements = isArray ? [...view.reranJobs()].filter((one) => isElementOf(view, id, one)) : [];
  return [id, ...elements].flatMap((one) => view.rerunsOf(one));
}

/** One that has gone is known by its index, which its next run has kept. */
function isElementOf(view: ClusterView, array: JobId, id: JobId): boolean {
  const job = view.jobs.get(id);
  if (job !== undefined) return job.links?.array === array;
  return view.rerunsOf(id).some(({ spec }) => {
    const [index] = specOf(spec).array?.only ?? [];
    return index !== undefined && elementId(array, index) === id;
  });
}

function isWhole(view: ClusterView, id: JobId): boolean {
  const job = view.jobs.get(id);
  return job !== undefined && !specOf(job.spec).array?.only.length;
}

function isFinished(view: ClusterView, id: JobId): boolean {
  const job = view.jobs.get(id);
  return job === undefined || isJobFinished(job);
}
