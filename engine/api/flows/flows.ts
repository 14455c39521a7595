import type { FlowInfo, FlowStep } from "../../../proto/gen/nl/v1/flows.ts";
import { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import { elementId } from "../../state/arrays/element-id.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { flowsWhere, type Flow, type FlowMember, flowById } from "../../state/flows/flow.ts";
import { type Step, stepDependencies } from "../../state/flows/flow-progress.ts";
import { failsFlow, positionsOf } from "../../state/flows/flow-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { isPartialRerun, lastFlow } from "../../state/lineage/flow-chain.ts";
import { flowOutcome } from "../../state/lineage/flow-outcome.ts";
import { stepRuns } from "../../state/lineage/latest-runs.ts";
import { changesOfFlow } from "../../state/lineage/run-changes.ts";
import { isOwner } from "../access/as-owner.ts";
import { jobMessage } from "../jobs/job-message.ts";
import { redactJob } from "../jobs/redact-job.ts";
import { whyWaiting } from "../jobs/why-waiting.ts";
import type { Handler } from "../operations/handler.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { outOfDateOf } from "../reruns/job-standing.ts";
import { mergedProgress } from "../reruns/latest-row.ts";
import { flowTimes } from "./flow-times.ts";

export const getFlow: Handler<"getFlow"> = async (context, caller, request) => {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = findFlow(view, caller, request.flow);
  if (!found.ok) return found;
  const flow = found.value;
  const steps = stepMessages(context, caller, flow);
  const runChanges = changesOfFlow(view, flow);
  return ok({ flow: { ...infoOf(view, flow), runChanges }, steps, index: view.appliedIndex });
};

function stepMessages(context: ApiContext, caller: Caller, flow: Flow): FlowStep[] {
  const { view } = context.replica;
  const members = positionsOf(flow.jobs);
  const isKept = ({ jobId }: FlowMember): boolean =>
    (view.jobs.get(jobId)?.links?.flow ?? flow.id) !== flow.id;
  const isPartial = isPartialRerun(flow) || flow.jobs.some(isKept);
  const { steps } = flowOutcome(view, flow);
  return steps.map((step) => {
    const { name, jobId, isFinally, allowFailure } = step;
    const outOfDate = outOfDateOf(step, steps);
    const own = view.jobs.get(jobId);
    const runs = stepRuns(view, jobId);
    const job = own !== undefined && !isJobFinished(own) ? own : runs.job;
    const inside = stepDependencies(step)
      .toSorted((a, b) => a - b)
      .map((before) => flow.jobs[before]?.name ?? "");
    if (job === undefined) {
      const deleted = JobMessage.fromPartial({
        id: runs.latest.id,
        detail: "deleted",
        ...deletedStepOutcome(view, jobId, step),
      });
      return { name, job: deleted, after: inside, isFinally, allowFailure, outOfDate };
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
    return {
      name,
      job: redactJob(caller, job, message),
      after,
      isFinally,
      allowFailure,
      outOfDate,
    };
  });
}

export function infoOf(view: ClusterView, flow: Flow): FlowInfo {
  const counts: Record<string, number> = {};
  const { state: outcome, steps } = flowOutcome(view, flow);
  const last = lastFlow(view, flow);
  for (const step of steps) {
    const { state, reason } = deletedStepOutcome(view, step.jobId, step);
    const word = step.rerun?.state ?? (reason === "skipped" ? reason : state);
    counts[word] = (counts[word] ?? 0) + 1;
  }
  const { id, name, submittedAt, principal, schedule, progress } = flow;
  return {
    id,
    name,
    description: flow.description || undefined,
    submittedAt,
    principal,
    schedule,
    state: outcome,
    ...flowTimes(view, flow),
    newerRun: last.id === flow.id ? undefined : last.id,
    counts,
    failedStep: steps.find((step) => failsFlow(step) && !step.rerun)?.name ?? "",
    timedOut: progress?.timedOut === true && outcome !== "completed",
    outOfDateSteps: steps.filter((step) => outOfDateOf(step, steps)).length || undefined,
    rerunOf: progress?.rerunOf ?? "",
    isStepTrial: flow.isStepTrial || undefined,
  };
}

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

/**
 * Finds a flow by id, id prefix or name. A name selects the newest flow, preferably the caller's
 * own, and a run rather than a later trial of one of its steps.
 */
export function findFlow(view: ClusterView, caller: Caller, text: string): Result<Flow, NlError> {
  const known = flowById(view, text);
  if (known !== undefined) return ok(known);
  const rank = (flow: Flow): number => (isOwner(caller, flow) ? 0 : 2) + (flow.isStepTrial ? 1 : 0);
  let named: Flow | undefined;
  for (const flow of flowsWhere(view, ({ name }) => name === text)) {
    const order = named === undefined ? 0 : rank(flow) - rank(named) || named.submittedAt - flow.submittedAt;
    if (order <= 0) named = flow;
  }
  if (named !== undefined) return ok(named);
  const [first, second] = PREFIX.test(text) ? flowsWhere(view, ({ id }) => id.startsWith(text)) : [];
  if (first === undefined) return missingFlow(view, text);
  return second === undefined
    ? ok(first)
    : failWith("ambiguous_id", `more than one flow id starts with ${text}`, "use a longer prefix");
}

function missingFlow(view: ClusterView, text: string): Result<never, NlError> {
  // The ids of an array's elements are derived in the same way as those of steps.
  const mayBeFlow = isJobId(text) && (view.jobs.get(text) ?? view.expired(text)) === undefined;
  return mayBeFlow && view.expired(elementId(text, 0)) !== undefined
    ? failWith("expired", `flow ${text} has expired with its jobs`, "nl help retention")
    : failWith("not_found", `flow ${text} not found`, "list flows with nl flow ls");
}
