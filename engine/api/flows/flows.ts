import type { FlowInfo, FlowStep, GetFlowResponse } from "../../../proto/gen/nl/v1/flows.ts";
import { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import { remarksOfFlow } from "../../schedules/api-reruns.ts";
import {
  changesOfFlow,
  hasEmptyRuns,
  isEmptyFlow,
  isOfEmptyRun,
  lastStoredWork,
  SCHEDULE,
  zoneOfJob,
} from "../../schedules/state-reads.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import {
  DELETED_FLOW,
  type DeletedFlow,
  type Flow,
  type FlowMember,
  flowById,
  flowsWhere,
} from "../../state/flows/flow.ts";
import { type Step, stepDependencies } from "../../state/flows/flow-progress.ts";
import { failsFlow, positionsOf } from "../../state/flows/flow-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { runTimes } from "../../state/jobs/run-times.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { isPartialRerun, lastFlow } from "../../state/lineage/flow-chain.ts";
import { flowOutcome } from "../../state/lineage/flow-outcome.ts";
import { stepRuns } from "../../state/lineage/latest-runs.ts";
import { isOwner } from "../access/as-owner.ts";
import { jobMessage } from "../jobs/job-message.ts";
import { maySeeValues, redactJob } from "../jobs/redact-job.ts";
import { whyWaiting } from "../jobs/why-waiting.ts";
import { type ViewCall, withView } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { outOfDateOf } from "../reruns/job-standing.ts";
import { mergedProgress } from "../reruns/latest-row.ts";

export const getFlow = withView<"getFlow">(({ context, caller, view, request }) => {
  const found = findFlowOrTombstone(view, caller, request.flow);
  return found.ok ? ok(describeFlow({ context, caller, view }, found.value)) : found;
});

export function describeFlow({ context, caller, view }: ViewCall, flow: Flow): GetFlowResponse {
  if (isDeleted(flow)) return { ...deletedFlowMessages(view, flow), index: view.appliedIndex };
  const steps = stepMessages(context, caller, flow);
  const runChanges = changesOfFlow(view, flow);
  const info = infoOf(view, flow, maySeeValues(caller, flow));
  return { flow: { ...info, runChanges }, steps, index: view.appliedIndex };
}

function stepMessages(context: ApiContext, caller: Caller, flow: Flow): FlowStep[] {
  const { view } = context.replica;
  const members = positionsOf(flow.jobs);
  const isKept = ({ jobId }: FlowMember): boolean =>
    (view.jobs.get(jobId)?.links?.flow ?? flow.id) !== flow.id;
  const isPartial = isPartialRerun(flow) || flow.jobs.some(isKept);
  const { steps } = flowOutcome(view, flow);
  return steps.map((step) => {
    const { name, jobId, isFinally, allowFailure } = step;
    const common = { name, isFinally, allowFailure, outOfDate: outOfDateOf(step, steps) };
    const own = view.jobs.get(jobId);
    const runs = stepRuns(view, jobId);
    const job = own !== undefined && !isJobFinished(own) ? own : runs.job;
    const inside = dependencyNames(flow, step);
    if (job === undefined) {
      const deleted = JobMessage.fromPartial({
        id: runs.latest.id,
        detail: "deleted",
        ...deletedStepOutcome(view, jobId, step),
      });
      return { ...common, job: deleted, after: inside };
    }
    // The spec of a rerun step also names earlier runs, which only provide its inputs.
    const after =
      isPartial || own === undefined
        ? inside
        : specOf(own.spec).after.map(({ job: id }) => flow.jobs[members.get(id) ?? -1]?.name ?? id);
    const message = {
      ...jobMessage(job, view, whyWaiting(context).inWords(job.id)),
      ...mergedProgress(runs, job),
    };
    return { ...common, job: redactJob({ caller, view }, job, message), after };
  });
}

export function infoOf(view: ClusterView, flow: Flow, namesFiles = false): FlowInfo {
  const counts: Record<string, number> = {};
  const { state: outcome, steps } = flowOutcome(view, flow);
  const last = lastFlow(view, flow);
  for (const step of steps) {
    const { state, reason } = deletedStepOutcome(view, step.jobId, step);
    const word = step.rerun?.state ?? (reason === "skipped" ? reason : state);
    counts[word] = (counts[word] ?? 0) + 1;
  }
  return {
    ...storedInfo(flow, outcome),
    ...flowTimes(view, flow),
    newerRun: last.id === flow.id ? undefined : last.id,
    counts,
    isEmpty: (outcome === "completed" && isEmptyFlow(view, flow, steps)) || undefined,
    ...remarksOfFlow(view, flow, namesFiles),
    failedStep: steps.find((step) => failsFlow(step) && !step.rerun)?.name ?? "",
    outOfDateSteps: steps.filter((step) => outOfDateOf(step, steps)).length || undefined,
  };
}

function deletedFlowMessages(
  view: ClusterView,
  flow: DeletedFlow,
): { flow: FlowInfo; steps: FlowStep[] } {
  const { jobs, progress, state } = flow;
  const counts: Record<string, number> = {};
  const steps = jobs.flatMap(({ name, jobId }, position) => {
    const step = progress?.steps[position];
    if (step === undefined) return [];
    const outcome = deletedStepOutcome(view, jobId, step);
    const word = outcome.reason || outcome.state;
    counts[word] = (counts[word] ?? 0) + 1;
    const job = JobMessage.fromPartial({ id: jobId, detail: "deleted", ...outcome });
    const { isFinally, allowFailure } = step;
    return { name, job, after: dependencyNames(flow, step), isFinally, allowFailure };
  });
  const failedStep = jobs[progress?.steps.findIndex(failsFlow) ?? -1]?.name ?? "";
  return { flow: { ...storedInfo(flow, state), counts, failedStep }, steps };
}

function storedInfo(flow: Flow, state: string): Omit<FlowInfo, "counts" | "failedStep"> {
  const { id, name, submittedAt, principal, schedule, progress } = flow;
  return {
    id,
    name,
    description: flow.description || undefined,
    submittedAt,
    principal,
    schedule,
    state,
    timedOut: progress?.timedOut === true && state !== "completed",
    rerunOf: progress?.rerunOf ?? "",
    isStepTrial: flow.isStepTrial || undefined,
  };
}

const dependencyNames = ({ jobs }: Flow, step: Step): string[] =>
  stepDependencies(step)
    .toSorted((a, b) => a - b)
    .map((before) => jobs[before]?.name ?? "");

/** The flow remembers how a step finished after its job has been deleted. */
export function deletedStepOutcome(
  view: ClusterView,
  jobId: JobId,
  { status }: Step,
): Pick<JobMessage, "state" | "reason"> {
  if (status === "skipped" || status === "upstream-failed") {
    return { state: "cancelled", reason: "skipped" };
  }
  const isOutcome = status === "completed" || status === "failed" || status === "cancelled";
  return { state: isOutcome ? status : (view.jobs.get(jobId)?.state ?? status), reason: "" };
}

const PREFIX = /^[0-9a-hjkmnp-tv-z]{4,12}$/;

const isDeleted = (flow: Flow): flow is DeletedFlow => "state" in flow;

/** Finds a stored flow by id, id prefix or name. */
export function findFlow(view: ClusterView, caller: Caller, text: string): Result<Flow, NlError> {
  const found = findFlowOrTombstone(view, caller, text);
  return found.ok && isDeleted(found.value) ? expiredFlow(found.value.id) : found;
}

export function findFlowOrTombstone(
  view: ClusterView,
  caller: Caller,
  text: string,
): Result<Flow, NlError> {
  const known =
    flowById(view, text) ?? view.records(DELETED_FLOW).get(text) ?? namedFlow(view, caller, text);
  if (known !== undefined) return ok(known);
  const [first, second] = PREFIX.test(text)
    ? flowsWhere(view, ({ id }) => id.startsWith(text))
    : [];
  if (first === undefined) return missingFlow(view, text);
  return second === undefined
    ? ok(first)
    : failWith("ambiguous_id", `more than one flow id starts with ${text}`, "use a longer prefix");
}

/** The newest flow, preferably the caller's own, and a run with work rather than a later one without. */
export function namedFlow(view: ClusterView, caller: Caller, text: string): Flow | undefined {
  const isNamed = ({ name }: Pick<Flow, "name">): boolean => name === text;
  const passesOver = hasStoredWork(view, text);
  const isIdle = (flow: Flow): boolean => {
    const job = view.jobs.get(flow.jobs[0]?.jobId as JobId);
    return job === undefined ? isDeleted(flow) : isOfEmptyRun(view, job);
  };
  const rank = (flow: Flow): number =>
    (isOwner(caller, flow) ? 0 : 4) +
    (flow.isStepTrial ? 2 : 0) +
    (passesOver && isIdle(flow) ? 1 : 0);
  let named: Flow | undefined;
  for (const flow of [
    ...view.records(DELETED_FLOW).values().filter(isNamed),
    ...flowsWhere(view, isNamed),
  ]) {
    const order =
      named === undefined ? 0 : rank(flow) - rank(named) || named.submittedAt - flow.submittedAt;
    if (order <= 0) named = flow;
  }
  return named;
}

/** Whether a schedule of this name has empty runs, and another run that still has jobs. */
function hasStoredWork(view: ClusterView, name: string): boolean {
  const schedule = view.records(SCHEDULE).get(name);
  return (
    schedule !== undefined &&
    hasEmptyRuns(view, schedule) &&
    lastStoredWork(view, schedule) !== undefined
  );
}

const expiredFlow = (id: string): Result<never, NlError> =>
  failWith("expired", `flow ${id} has expired with its jobs`, "nl help retention");

function missingFlow(view: ClusterView, text: string): Result<never, NlError> {
  // The ids of an array's elements are derived in the same way as those of steps.
  const mayBeFlow = isJobId(text) && (view.jobs.get(text) ?? view.expired(text)) === undefined;
  return mayBeFlow && view.expired(elementId(text, 0)) !== undefined
    ? expiredFlow(text)
    : failWith("not_found", `flow ${text} not found`, "list flows with nl flow ls");
}

type FlowTimes = Pick<FlowInfo, "scheduledAt" | "timezone" | "startedAt" | "finishedAt">;

/** The times of a flow come from its jobs, and are unknown once those have been deleted. */
function flowTimes(view: ClusterView, flow: Flow): FlowTimes {
  const jobs = flow.jobs.flatMap(({ jobId }) => view.jobs.get(jobId) ?? []);
  const own = jobs.filter(({ links }) => links?.flow === flow.id);
  const first = jobs.find((job) => job.scheduled !== null);
  return {
    ...(jobs.length === flow.jobs.length && runTimes(view, own)),
    ...(first?.scheduled && { scheduledAt: first.scheduled.at, timezone: zoneOfJob(view, first) }),
  };
}
