import type { JobActions } from "../../../proto/gen/nl/v1/selection.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { stepOf } from "../../state/lineage/flow-outcome.ts";
import { newerRun, ownRuns } from "../../state/lineage/latest-runs.ts";
import { outOfDateOf } from "../reruns/job-standing.ts";

/** What the actions of `nl top` and the dashboard apply to. They show an array with its reruns. */
export function jobActions(view: ClusterView, job: Job): JobActions {
  const { id } = job;
  const runs = isElement(job) ? null : ownRuns(view, job);
  const array = runs?.shape ? runs : null;
  const state = array?.state ?? job.state;
  const keepsElements = state !== "completed" && (array?.progress.completed ?? 0) > 0;
  const unfinished = (array?.jobs ?? [job]).filter((one) => !isJobFinished(one));
  return {
    id,
    cancelIds: unfinished.map((one) => one.id).toReversed(),
    rerunId: keepsElements ? id : (array?.full.job?.id ?? id),
    keepsElements,
    ...runOfStep(view, job, state),
    ...latestRerun(view, job),
  };
}

/** A failure stays listed while its rerun runs, and alerts link to it after its repair. */
function latestRerun(
  view: ClusterView,
  job: Job,
): Pick<JobActions, "unfinishedRerunId" | "completedRerunId"> {
  const newer = newerRun(view, job);
  if (newer === undefined) return {};
  if (!isJobFinished(newer)) return { unfinishedRerunId: newer.id };
  const { state } = isElement(newer) ? newer : ownRuns(view, newer);
  return job.state !== "completed" && state === "completed" ? { completedRerunId: newer.id } : {};
}

function runOfStep(
  view: ClusterView,
  job: Job,
  state: Job["state"],
): Pick<JobActions, "flowId" | "continuesRun"> {
  const owner = (job.links?.array && view.jobs.get(job.links.array)) || job;
  const found = stepOf(view, owner);
  if (found === undefined) return { flowId: "", continuesRun: false };
  const isMissing =
    state !== "completed" && found.state !== "completed" && !specOf(job.spec).allowFailure;
  const isOutOfDate = outOfDateOf(found.step, found.steps) !== undefined;
  return {
    flowId: found.flow.id,
    continuesRun: found.state !== "running" && (isMissing || isOutOfDate),
  };
}
