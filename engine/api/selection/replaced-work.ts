import type { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { SelectedJob } from "../../../proto/gen/nl/v1/selection.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { indexesOf } from "../../state/jobs/element-id.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { laterLineages, newerRun } from "../../state/lineage/latest-runs.ts";
import { jobMatcher } from "../jobs/job-matcher.ts";
import { maySeeItems } from "../jobs/redact-job.ts";
import type { Selecting } from "./find-target.ts";

type Marks = Partial<Pick<SelectedJob, "isReplaced" | "replacedIndexes" | "remainingState">>;

/**
 * Finds what the reruns that match a filter have replaced. The filter's states are ignored, so
 * `--state failed` omits a failed job whose rerun is running or has completed.
 *
 * A rerun that does not match replaces nothing. If the rerun of a job with `batch=7` was given
 * `batch=8`, then `-l batch=7` still selects the first job, and the batch is not missing a part.
 */
export function replacedWork(selecting: Selecting, filter: ListJobsRequest): (job: Job) => Marks {
  const { view } = selecting;
  const matches = jobMatcher(view, { ...filter, states: [] }, (job) => maySeeItems(selecting, job));
  return (job) => {
    const newest = newerRun(view, job);
    if (newest === undefined) return {};
    const reruns = laterRuns(view, job).filter(
      (rerun) => matches(rerun) && (newerRun(view, rerun) ?? rerun).id === newest.id,
    );
    if (isElement(job) || specOf(job.spec).array === null) {
      const isReplaced = isJobFinished(job) && (matchesEveryRerun(filter) || reruns.some(Boolean));
      return { isReplaced };
    }
    // With `latest_runs`, one row stands for all the runs of an array.
    return filter.latestRuns ? {} : arrayMarks(view, job, { reruns: reruns.toArray(), filter });
  };
}

/** A rerun keeps its owner, and is newer. It need not be in the dead-letter queue. */
const matchesEveryRerun = (given: ListJobsRequest): boolean =>
  !(given.name || given.labels.length || given.command || given.submittedBefore) &&
  !(given.nodeId || given.flow || given.array);

/** The stored reruns of a job or an element. */
function* laterRuns(view: ClusterView, job: Job): Generator<Job> {
  const own = memberOf(view, job.id);
  const index = job.links?.array ? job.links.index : null;
  for (const { runs } of laterLineages(view, own)) {
    yield* runs
      .values()
      .filter(({ order }) => order > own.order)
      .map((run) => (index === null ? run.job : view.element(run.id, index)))
      .filter((rerun) => rerun !== undefined);
  }
}

function arrayMarks(
  view: ClusterView,
  array: Job,
  { reruns, filter }: { readonly reruns: readonly Job[]; readonly filter: ListJobsRequest },
): Marks {
  if (reruns.length === 0) return {};
  const parts = reruns.map(({ spec }) => specOf(spec).array?.only ?? []);
  const own = indexesOf(specOf(array.spec).array ?? { count: 0, only: [] });
  const replaced = new Set(parts.some(({ length }) => length === 0) ? own : parts.flat());
  const replacedIndexes = own.filter((index) => replaced.has(index));
  const remainingState = stateWithout(view, array, { own, replaced });
  if (isJobFinished(array) && replacedIndexes.length === own.length)
    return { isReplaced: true, remainingState };
  if (replacedIndexes.length === 0) return {};
  const { states } = filter;
  const isKept = states.length === 0 || states.includes("completed");
  return {
    isReplaced: !isKept && !states.includes(remainingState),
    replacedIndexes,
    remainingState,
  };
}

/** An element that has been deleted counts as not replaced, because its outcome is unknown. */
function stateWithout(
  view: ClusterView,
  array: Job,
  { own, replaced }: { readonly own: readonly number[]; readonly replaced: ReadonlySet<number> },
): string {
  if (array.state === "completed" || !isJobFinished(array)) return array.state;
  const { created = 0, completed = 0 } = array.links?.elements ?? {};
  const isUnsuccessful = (index: number): boolean =>
    (view.element(array.id, index)?.state ?? "completed") !== "completed";
  const repaired = own.filter(
    (index, at) => replaced.has(index) && (at >= created || isUnsuccessful(index)),
  );
  return completed + repaired.length === own.length ? "completed" : array.state;
}
