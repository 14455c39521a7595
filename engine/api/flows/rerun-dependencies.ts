import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { uncertainDependency } from "../../scheduler/inputs/removed-input.ts";
import { directReruns } from "../../scheduler/inputs/replacing-runs.ts";
import { mayAccess, type Owned } from "../../security/ownership.ts";
import { elementId } from "../../state/arrays/element-id.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { perState } from "../../state/per-state.ts";
import { CurrentRuns } from "../reruns/current-runs.ts";

/**
 * The dependencies of a rerun job. If the same user has rerun a dependency since, its newest run
 * counts, unless that run was unsuccessful and an earlier one completed; for a partially rerun
 * array, every run counts. A finished dependency does not block the job again, whatever its outcome.
 */
export function rerunDependencies<When extends string>(
  view: ClusterView,
  after: readonly { readonly job: string; readonly when: When }[],
  principal: string,
  counts: (rerun: Job) => boolean = () => true,
): { readonly job: string; readonly when: When | "any" }[] {
  const again = new Map<string, { readonly job: string; readonly when: When | "any" }>();
  const accepts = (rerun: Job): boolean => mayAccess({ principal }, rerun) && counts(rerun);
  for (const { job, when } of after) {
    for (const run of currentRuns(view, runsOf(view, job as JobId, accepts), when)) {
      again.set(run, { job: run, when: isFinished(view, run) ? "any" : when });
    }
  }
  return [...again.values()];
}

/** Rejects a rerun that might start without the inputs that its original had. */
export function rejectUncertainInputs(
  view: ClusterView,
  owner: Owned,
  after: JobSpec["after"],
): NlError | null {
  const id = uncertainDependency(view, owner, after);
  if (id === null) return null;
  return nlError(
    "expired",
    `the rerun depends on job ${id}, which has been deleted with any files and result that it had`,
    "submit both jobs, or their flow, again",
  );
}

/** The last full run and the partial runs since. Only an alarm prefers an unsuccessful rerun. */
function currentRuns(view: ClusterView, all: readonly JobId[], when: string): readonly JobId[] {
  const starts = all.flatMap((run, i) => (i === 0 || isWhole(view, run) ? i : []));
  const groups = starts.map((start, i) => all.slice(start, starts[i + 1]));
  const candidates = when === "failure" || groups.length === 1 ? [] : groups;
  const usable =
    candidates.findLast((runs) => mayCompleteTogether(view, runs)) ??
    candidates.findLast((runs) => runs.some((run) => mayComplete(view, run)));
  return usable ?? groups.at(-1) ?? [];
}

/** False for an unsuccessful full run in which the partial runs after it leave a gap. */
function mayCompleteTogether(view: ClusterView, runs: readonly JobId[]): boolean {
  if (runs[0] !== undefined && mayComplete(view, runs[0])) return true;
  const [full, ...parts] = runs.flatMap((id) => view.jobs.get(id) ?? []);
  if (full === undefined) return false;
  const current = new CurrentRuns(view, full, parts);
  if (isJobFinished(current.latest)) return current.state === "completed";
  const awaited = current.all
    .filter((run) => !isJobFinished(run))
    .flatMap((run) => specOf(run.spec).array?.only.filter((i) => current.runWith(i) === run) ?? [])
    .filter((index) => current.elementState(index) !== "completed");
  const { total, completed, failed, cancelled } = current.progress;
  return failed + cancelled === 0 && completed + awaited.length === total;
}

/** The job and its accepted reruns, oldest first. */
function runsOf(
  view: ClusterView,
  first: JobId,
  accepts: (rerun: Job) => boolean,
): readonly JobId[] {
  const runs = new Set([first]);
  // Runs added during the loop are visited too, because a rerun can itself be rerun.
  for (const run of runs) {
    for (const again of rerunsOf(view, run)) if (accepts(again)) runs.add(again.id);
  }
  const order = (id: JobId): number => (view.jobs.has(id) ? view.orderOf(id) : -1);
  return [...runs].sort((a, b) => order(a) - order(b));
}

/**
 * Includes reruns of single elements. It searches the reruns rather than the elements: an array
 * may have 100,000 elements, and a hundred of its dependents may be rerun at once.
 */
function rerunsOf(view: ClusterView, id: JobId): readonly Job[] {
  const job = view.jobs.get(id);
  const isArray = job !== undefined && specOf(job.spec).array !== null;
  const removed = isArray ? [...removedIndexes(view)] : [];
  const elements = removed
    .map((index) => elementId(id, index))
    .filter((one) => !view.jobs.has(one));
  return [...directReruns(view, id), ...elements.flatMap((one) => view.rerunsOf(one))];
}

/** A removed element is identified by its index, which its rerun keeps. */
const removedIndexes = perState((view): ReadonlySet<number> => {
  const reruns = [...view.reranJobs()].flatMap((id) =>
    view.jobs.has(id) ? [] : view.rerunsOf(id),
  );
  return new Set(reruns.flatMap(({ spec }) => specOf(spec).array?.only[0] ?? []));
});

function isWhole(view: ClusterView, id: JobId): boolean {
  const job = view.jobs.get(id);
  return job !== undefined && !specOf(job.spec).array?.only.length;
}

const mayComplete = (view: ClusterView, id: JobId): boolean =>
  !isFinished(view, id) || (view.jobs.get(id) ?? view.expired(id))?.state === "completed";

function isFinished(view: ClusterView, id: JobId): boolean {
  const job = view.jobs.get(id);
  return job === undefined || isJobFinished(job);
}
