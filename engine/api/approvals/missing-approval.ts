import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { Dependency } from "../../model/job-spec.ts";
import { hasJobStarted } from "../../state/approvals/is-gated.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { wasNotNeeded } from "../../state/flows/not-needed.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { flowEdges } from "../../state/lineage/conditions.ts";
import { familyOf, lineageOf, memberOf } from "../../state/lineage/find-lineage.ts";
import { newerRun, originalFlow } from "../../state/lineage/latest-runs.ts";
import { newerDependency } from "../../state/lineage/out-of-date.ts";
import { isRerun } from "../../state/lineage/run.ts";

export const needsSuccess = ({ when }: Dependency): boolean =>
  when === "success" || when === "not_failed";

/**
 * A rerun starts whatever the outcome of its finished dependencies, but must not bypass an
 * approval. `required` are the jobs whose success it needs, and `after` is what it will wait for.
 */
export function rejectMissingApproval(
  view: ClusterView,
  required: readonly string[],
  after: readonly Dependency[],
): NlError | null {
  const awaited = new Set(after.filter(needsSuccess).map(({ job }) => job));
  const isCovered = (job: Job): boolean =>
    isApproved(job) || (!isJobFinished(job) && awaited.has(job.id));
  const rejectUncovered = (job: Job): NlError | null =>
    isCovered(job) || specOf(job.spec).approve === ""
      ? rejectOutOfDate(view, job)
      : notApproved(view, job);
  // With each id, whether it is a dependency of a job that never started.
  const ids = new Map(required.map((id) => [id, false]));
  for (const [id, mayHaveBlocked] of ids) {
    const { job, latest } = lineageOf(view, id).latest();
    const rejection = job ? rejectUncovered(job) : rejectDeleted(view, latest.id, mayHaveBlocked);
    if (rejection !== null) return rejection;
    if (job === undefined || job.state === "completed" || isCovered(job)) continue;
    for (const before of requiredJobs(view, job)) ids.set(before, !hasJobStarted(job));
  }
  return null;
}

/** In a flow, the graph shows which approvals are out of date. */
function rejectOutOfDate(view: ClusterView, job: Job): NlError | null {
  const isAlone = isApproved(job) && originalFlow(view, job) === "";
  const newer = isAlone ? newerDependency(view, job) : undefined;
  if (newer === undefined) return null;
  return nlError(
    "wrong_state",
    `the rerun comes after ${job.spec.name} (${job.id}), whose approval is out of date: ${newer.spec.name} has run again since`,
    `request a new approval: nl rerun ${job.id}`,
  );
}

function rejectDeleted(view: ClusterView, id: string, mayHaveBlocked: boolean): NlError | null {
  if (!(view.expired(id as JobId)?.isGated ?? mayHaveBlocked)) return null;
  return nlError(
    "expired",
    `the rerun comes after job ${id}, which has been deleted with the record of any approval`,
    "request a new approval: submit the jobs, or their flow, again",
  );
}

/** Without a run that came after an approval and was not approved, that approval would count again. */
export function rejectRevivedApproval(view: ClusterView, job: Job): NlError | null {
  if (specOf(job.spec).approve === "" || !isRerun(job)) return null;
  const runs = familyOf(view, job.id).lineages.flatMap(({ jobs }) => jobs);
  const earlier = runs.find((run) => isApproved(run) && run.submittedIndex < job.submittedIndex);
  if (earlier === undefined || isApproved(newerRun(view, job) ?? job)) return null;
  const message = `job ${job.id} replaces the approval of job ${earlier.id}, which would count again`;
  return nlError("wrong_state", message, `remove that job first: nl rm ${earlier.id}`);
}

const isApproved = (job: Job | undefined): boolean => job?.approval?.decision === "approved";

/** The jobs whose success a job needs. The spec of a rerun no longer has these conditions. */
export function requiredJobs(view: ClusterView, job: Job): readonly string[] {
  const first = stepJob(view, job);
  const isNeeded = !wasNotNeeded(view, first.id, null);
  const isOtherBranch = ({ job: id, when }: Dependency): boolean =>
    isNeeded && when === "not_failed" && wasNotNeeded(view, id as JobId, null);
  return [...specOf(first.spec).after, ...flowEdges(view, first)]
    .filter((dependency) => needsSuccess(dependency) && !isOtherBranch(dependency))
    .map(({ job: id }) => id);
}

/** The step that a job or its array is or reruns; outside a flow, its oldest stored run. */
function stepJob(view: ClusterView, job: Job): Job {
  const { step, lineage } = memberOf(view, job.id);
  return step.job ?? lineage.jobs[0] ?? job;
}

function notApproved(view: ClusterView, job: Job): NlError {
  const name = job.spec.name;
  const outcome = job.approval?.decision === "rejected" ? "was rejected" : "has not been approved";
  const message = `the rerun comes after ${name} (${job.id}), which ${outcome}`;
  if (!isJobFinished(job)) {
    return nlError("wrong_state", message, `approve it first: nl approve ${job.id}`);
  }
  const flow = originalFlow(view, job);
  const rerun = flow === "" ? `nl rerun ${job.id}` : `nl rerun ${flow} --from-step ${name}`;
  return nlError("wrong_state", message, `request a new approval: ${rerun}`);
}
