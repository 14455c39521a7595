import { type OneJob, Target } from "../../../proto/gen/nl/v1/selection.ts";
import type { NlError } from "../../model/error-code.ts";
import { incompleteWork, outOfDateWork } from "../../model/jobs/incomplete-work.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { stepOutcomes } from "../../state/flows/failed-dependencies.ts";
import { flowById } from "../../state/flows/flow.ts";
import { failsFlow } from "../../state/flows/flow-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { flowOutcome, flowState } from "../../state/lineage/flow-outcome.ts";
import { currentFlow, ownRuns } from "../../state/lineage/latest-runs.ts";
import { describeJob } from "../jobs/get-job.ts";
import { jobStanding } from "../reruns/job-standing.ts";
import { chooseStep, runSubject } from "./choose-step.ts";
import type { Found, FoundJob, FoundRun, Selecting } from "./find-target.ts";
import { jobActions } from "./job-actions.ts";

/** Without `isOnly`, the message has ids and states, because a request can have many words. */
type Detail = { readonly word: string; readonly isOnly: boolean; readonly oneJob?: OneJob };

export function targetMessage(selecting: Selecting, found: Found, detail: Detail): Target {
  const { word } = detail;
  const empty = Target.fromPartial({ word });
  if (!found.ok) {
    const { kind, error, isId } = found.error;
    return { ...empty, kind, id: isId ? word : "", failure: error };
  }
  const { value } = found;
  const fields =
    value.kind === "job"
      ? jobFields(selecting, value, detail)
      : runFields(selecting, value, detail);
  return { ...empty, kind: value.kind, isByName: value.isByName, ...fields };
}

function jobFields(selecting: Selecting, found: FoundJob, detail: Detail): Partial<Target> {
  const { view } = selecting;
  const { job, isByName } = found;
  const runs = isElement(job) ? null : ownRuns(view, job);
  const state = (isByName && runs?.state) || job.state;
  const jobs = (isByName && runs?.jobs) || [job];
  const isRead = isByName && Boolean(detail.oneJob?.reads);
  return {
    id: job.id,
    state,
    job: detail.isOnly ? describeJob(selecting, job) : undefined,
    unfinishedIds: jobs.filter((one) => !isJobFinished(one)).map(({ id }) => id),
    wholeJobId: runs?.full.id ?? job.id,
    wholeState: runs?.state ?? job.state,
    hasFailedRun: hasFailedRun(view, job),
    incomplete: isRead ? rejectRead(view, job, state) : undefined,
    actions: jobActions(view, job),
  };
}

function runFields(selecting: Selecting, found: FoundRun, detail: Detail): Partial<Target> {
  const { run, isByName } = found;
  const { id = "", state: own = "", newerRun = "" } = run.flow ?? {};
  // A partial rerun belongs to the run, and may have failed where this flow had succeeded.
  const newer = own === "completed" ? flowById(selecting.view, newerRun) : undefined;
  const state = newer ? flowState(selecting.view, newer) : own;
  const fields = { id, state, run: detail.isOnly ? run : undefined };
  if (detail.oneJob === undefined) return fields;
  const step = chooseStep(selecting.view, run, detail.oneJob);
  if (!step.ok) return { ...fields, failure: step.error };
  const job = step.value;
  const ofStep = jobFields(selecting, { kind: "job", job, isByName }, detail);
  const isIncomplete = isByName && detail.oneJob.reads && own !== "completed";
  const incomplete = isIncomplete && incompleteWork(runSubject(run), own, readAnyway(job));
  return { ...ofStep, ...fields, ...(incomplete && { incomplete }) };
}

function rejectRead(view: ClusterView, job: Job, state: string): NlError | undefined {
  if (state !== "completed") return incompleteWork(`job ${job.id}`, state, readAnyway(job));
  const standing = jobStanding(view, job);
  return (
    standing?.outOfDate && outOfDateWork(standing, `to read them anyway, use the id ${job.id}`)
  );
}

function readAnyway({ id, scheduled }: Job): string {
  const success =
    scheduled && `; for a successful run of ${scheduled.schedule}, use --date last-success`;
  return `to read them anyway, use the id ${id}${success ?? ""}`;
}

function hasFailedRun(view: ClusterView, job: Job): boolean {
  const flow = currentFlow(view, job);
  const isUnsuccessful = (state: string): boolean => state === "failed" || state === "cancelled";
  if (flow === undefined) return Boolean(job.scheduled) && isUnsuccessful(ownRuns(view, job).state);
  const { state, steps } = flowOutcome(view, flow);
  if (state !== "running") return isUnsuccessful(state);
  const { notNeeded } = stepOutcomes(steps);
  return steps.some(
    (step, at) =>
      !step.rerun && (failsFlow(step) || (step.status === "upstream-failed" && !notNeeded[at])),
  );
}
