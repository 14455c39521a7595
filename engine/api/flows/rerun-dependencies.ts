import type { JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { elementId } from "../../state/flows/element-id.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";

/**
 * The dependencies of a rerun job. If the same user has rerun a dependency since, its newest run
 * counts; for a partially rerun array, every run counts. A finished dependency does not block the
 * job again, whatever its outcome.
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

/** The last full run of this job and the partial runs since, oldest first. */
function runsOf(view: ClusterView, first: JobId, principal: string): readonly JobId[] {
  const runs = new Set([first]);
  // Runs added during the loop are visited too, because a rerun can itself be rerun.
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
 * Includes reruns of single elements. It searches the reruns rather than the elements: an array
 * may have 100,000 elements, and a hundred of its dependents may be rerun at once.
 */
function rerunsOf(view: ClusterView, id: JobId): readonly Job[] {
  const job = view.jobs.get(id);
  const isArray = job !== undefined && specOf(job.spec).array !== null;
  const elements = isArray ? [...view.reranJobs()].filter((one) => isElementOf(view, id, one)) : [];
  return [id, ...elements].flatMap((one) => view.rerunsOf(one));
}

/** A removed element is identified by its index, which its rerun keeps. */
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
