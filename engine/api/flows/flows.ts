import {
  type FlowInfo,
  type FlowStep,
  FlowsService,
  type RerunFlowRequest,
  type SubmitFlowRequest,
  type SubmitFlowResponse,
} from "../../../proto/gen/nl/v1/flows.ts";
import { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { patternTest } from "../../lib/text-pattern.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import { idsOf, rejectFlowIds } from "../../state/access/id-owners.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { SubmittedFlow } from "../../state/command.ts";
import type { DefaultValues } from "../../state/defaults/job-defaults.ts";
import { bindFlow, type NamedSpec } from "../../state/flows/bind-flow.ts";
import { allFlows, type Flow, type FlowMember, flowById } from "../../state/flows/flow.ts";
import { type Step, stepDependencies } from "../../state/flows/flow-progress.ts";
import { failedStep, positionsOf, stepsOf } from "../../state/flows/flow-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { submittedSpec } from "../../state/jobs/submitted-spec.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import { asOwner, auditOnBehalf, isOwner, type Submitter } from "../access/as-owner.ts";
import { needsLevel } from "../access/errors.ts";
import { isSameWork } from "../access/node-account.ts";
import { defaultsFor } from "../defaults/fill-defaults.ts";
import { jobMessage } from "../jobs/job-message.ts";
import { redactJob } from "../jobs/redact-job.ts";
import { notAnId } from "../jobs/resolve-job.ts";
import { admitSpec } from "../jobs/submit/admit-spec.ts";
import { ENTRY_SPEC_BYTES_MAX, rejectNotified } from "../jobs/submit/submit-job.ts";
import { whyWaiting } from "../jobs/why-waiting.ts";
import type { Handler } from "../operations/handler.ts";
import { authorOf, type Caller, rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { readView } from "../pipeline/read.ts";
import { mergedProgress } from "../reruns/latest-row.ts";
import { stepRuns } from "../reruns/latest-runs.ts";
import {
  lastContinuations,
  latestFlowState,
  latestSteps,
  newerFlow,
} from "../reruns/latest-steps.ts";
import { mayUseAll } from "../secrets/secrets.ts";
import { rejectJobCount } from "./dependency-error.ts";
import { flowRejection } from "./flow-rejection.ts";
import { flowTimes } from "./flow-times.ts";
import { planRerun, wholeOf } from "./plan-rerun.ts";
import { rejectDescription } from "./reject-description.ts";

type Submitting = Promise<Result<SubmitFlowResponse, NlError>>;

export async function submitFlow(
  context: ApiContext,
  caller: Caller,
  request: SubmitFlowRequest,
): Submitting {
  const { view } = context.replica;
  const { flowId, name } = request;
  const rejection =
    needsLevel(view, "submitting a flow") ??
    rejectSize(request) ??
    rejectDescription(view, request);
  if (rejection !== null) return err(rejection);
  const jobs: NamedSpec[] = [];
  const known = new Map(flowById(view, flowId)?.jobs.map((step) => [step.name, step.jobId]));
  let bytes = 0;
  for (const named of request.jobs) {
    const encoded = named.spec ? SpecMessage.encode(named.spec).finish() : new Uint8Array();
    bytes += encoded.length;
    // The exact size is known only later, and validating megabytes first would block the node.
    if (bytes > 2 * ENTRY_SPEC_BYTES_MAX) return err(tooLarge(`at least ${bytes}`));
    const spec = admitted(encoded, context, defaultsFor(view, known.get(named.name)));
    if (!spec.ok) return err({ ...spec.error, message: `${named.name}: ${spec.error.message}` });
    jobs.push({ name: named.name, spec: spec.value });
  }
  const bound = bindFlow({ flowId, name, jobs });
  if (!bound.ok) return err(flowRejection(bound.error));
  const flow = { ...bound.value, description: request.description };
  const submitted = await propose(context, { caller, mayUseAll: mayUseAll(caller) }, flow);
  return submitted.ok && submitted.value.existed && !isAsBefore(context.replica.view, flow)
    ? err(flowConflict(flowId))
    : submitted;
}

/**
 * A client that lost the response retries. Different jobs under the same id would be silently
 * ignored, so they are rejected.
 */
function isAsBefore(view: ClusterView, flow: SubmittedFlow): boolean {
  const known = flowById(view, flow.flowId)?.jobs ?? [];
  return (
    known.length === flow.jobs.length &&
    flow.jobs.every(({ name, jobId, spec }, i) => {
      const job = view.jobs.get(jobId);
      const before = job === undefined ? spec : submittedSpec(job.spec);
      return known[i]?.name === name && isSameWork(before, spec);
    })
  );
}

const flowConflict = (flowId: string): NlError =>
  nlError(
    "job_conflict",
    `flow ${flowId} already exists with different jobs`,
    "use a different id",
  );

const tooLarge = (bytes: string): NlError =>
  nlError(
    "too_large",
    `the flow is too large: ${bytes} bytes (limit: ${ENTRY_SPEC_BYTES_MAX})`,
    "split it, and have a job submit the next part",
  );

function admitted(
  bytes: Uint8Array,
  { replica, notifications }: ApiContext,
  defaults: DefaultValues,
): Result<NamedSpec["spec"], NlError> {
  const known = admitSpec(bytes, replica.view.featureLevel, defaults);
  if (!known.ok) return known;
  const rejection = rejectNotified(known.value.notified, notifications);
  if (rejection !== null) return err(rejection);
  const decoded = decodeSpec(known.value.canonical);
  return decoded.ok ? decoded : failWith("invalid_spec", decoded.error);
}

async function propose(context: ApiContext, submitter: Submitter, flow: SubmittedFlow): Submitting {
  const { caller } = submitter;
  const bytes = flow.jobs.reduce((sum, { spec }) => sum + spec.length, 0);
  if (bytes > ENTRY_SPEC_BYTES_MAX) return err(tooLarge(`${bytes}`));
  const rejectIds = () =>
    rejectFlowIds(context.replica.view, authorOf(caller.principal), idsOf(flow));
  const taken = rejectIds();
  if (taken !== null) return err(rejectionError(taken));
  const submitted = await proposeOne(context, caller, {
    body: { kind: "submit-flow", flow, mayUseAll: submitter.mayUseAll },
    subject: `submitting flow ${flow.name}`,
  });
  if (!submitted.ok) return submitted;
  // Below `ACCESS_LEVEL` nothing else notices an id that was taken while the entry was in flight.
  const takenSince = rejectIds();
  if (takenSince !== null) return err(rejectionError(takenSince));
  const jobs = flow.jobs.map(({ name, jobId }) => ({ name, jobId }));
  return ok({ flowId: flow.flowId, ...submitted.value, jobs });
}

/** When a client retries after a lost response, the name may already refer to the new flow. */
export async function rerunFlow(
  context: ApiContext,
  caller: Caller,
  request: RerunFlowRequest,
): Submitting {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = findFlow(view, request.flow);
  const made = flowById(view, request.newFlowId);
  if (made !== undefined && isRepeat(caller, made, found.ok ? found.value : null)) {
    const jobs = made.jobs.filter(
      ({ jobId }) => (view.jobs.get(jobId)?.links?.flow ?? made.id) === made.id,
    );
    return ok({ flowId: made.id, index: view.appliedIndex, existed: true, jobs });
  }
  if (!found.ok) return found;
  const flow = request.onlyFailed
    ? lastContinuations(view)(found.value)
    : wholeOf(view, found.value);
  const rejection = rejectUnlessOwner(caller, FlowsService.rerunFlow.path, flow);
  if (rejection !== null) return err(rejection);
  const bound = planRerun(view, flow, request);
  if (!bound.ok) return bound;
  const originals = bound.value.jobs.flatMap(
    ({ rerunOf }) => view.jobs.get(rerunOf as JobId) ?? [],
  );
  const original = { subject: `flow ${flow.name}`, principal: flow.principal, jobs: originals };
  const owner = asOwner(view, caller, original);
  if (!owner.ok) return owner;
  const { description } = flow;
  const submitted = await propose(context, owner.value, { description, ...bound.value });
  const what = `rerun flow ${flow.id} as ${request.newFlowId}`;
  if (submitted.ok) auditOnBehalf(context, caller, { owner: flow, what });
  return submitted;
}

/** The flow under the new id answers only if this request could have created it. */
function isRepeat(caller: Caller, made: Flow, original: Flow | null): boolean {
  if (isOwner(caller, made)) return true;
  const mayRerun = rejectUnlessOwner(caller, FlowsService.rerunFlow.path, made) === null;
  return mayRerun && original !== null && mayAccess(original, made) && original.name === made.name;
}

export const listFlows: Handler<"listFlows"> = async (context, caller, request) => {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const fits = request.name === "" ? () => true : patternTest(request.name);
  const flows = allFlows(view).filter(({ name }) => fits(name));
  return ok({ flows: flows.map((flow) => infoOf(view, flow)), index: view.appliedIndex });
};

export const getFlow: Handler<"getFlow"> = async (context, caller, request) => {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = findFlow(view, request.flow);
  if (!found.ok) return found;
  const flow = found.value;
  const steps = stepMessages(context, caller, flow);
  return ok({ flow: infoOf(view, flow), steps, index: view.appliedIndex });
};

function stepMessages(context: ApiContext, caller: Caller, flow: Flow): FlowStep[] {
  const { view } = context.replica;
  const members = positionsOf(flow.jobs);
  const isPartial = (flow.progress?.rerunOf ?? "") !== "";
  return stepsOf(view, flow).map((step, position) => {
    const { name, jobId } = flow.jobs[position] as FlowMember;
    const { isFinally, allowFailure } = step;
    const own = view.jobs.get(jobId);
    const runs = stepRuns(view, flow, jobId);
    const job = own !== undefined && !isJobFinished(own) ? own : runs?.latest;
    const inside = stepDependencies(step)
      .toSorted((a, b) => a - b)
      .map((before) => flow.jobs[before]?.name ?? "");
    if (job === undefined) {
      const deleted = JobMessage.fromPartial({
        id: jobId,
        ...deletedStepOutcome(view, jobId, step),
      });
      return { name, job: deleted, after: inside, isFinally, allowFailure };
    }
    // The spec of a rerun step also names earlier runs, which only provide its inputs.
    const after =
      isPartial || own === undefined
        ? inside
        : specOf(own.spec).after.map(({ job: id }) => flow.jobs[members.get(id) ?? -1]?.name ?? id);
    const message = {
      ...jobMessage(job, view, whyWaiting(context).inWords(job.id)),
      ...(runs !== null && mergedProgress(runs, job)),
    };
    return { name, job: redactJob(caller, job, message), after, isFinally, allowFailure };
  });
}

export function infoOf(view: ClusterView, flow: Flow): FlowInfo {
  const counts: Record<string, number> = {};
  const steps = latestSteps(view, flow);
  for (const [position, step] of steps.entries()) {
    const { state, reason } = deletedStepOutcome(view, flow.jobs[position]?.jobId as JobId, step);
    const word = reason === "skipped" ? reason : state;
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
    state: latestFlowState(view, flow, steps),
    ...flowTimes(view, flow),
    newerRun: newerFlow(view, flow),
    counts,
    failedStep: failedStep(view, flow, steps)?.name ?? "",
    timedOut: progress?.timedOut ?? false,
    rerunOf: progress?.rerunOf ?? "",
  };
}

/** The flow remembers how a step finished for longer than its job is kept. */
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

/** Finds a flow by id, id prefix or name. A name selects the newest flow. */
export function findFlow(view: ClusterView, text: string): Result<Flow, NlError> {
  const known = flowById(view, text);
  if (known !== undefined) return ok(known);
  const newestFirst = allFlows(view);
  const named = newestFirst.find(({ name }) => name === text);
  if (named !== undefined) return ok(named);
  const found = PREFIX.test(text) ? newestFirst.filter(({ id }) => id.startsWith(text)) : [];
  const [first] = found;
  if (found.length === 1 && first !== undefined) return ok(first);
  return found.length === 0
    ? failWith("not_found", `flow ${text} not found`, "list flows with nl flow ls")
    : failWith("ambiguous_id", `more than one flow id starts with ${text}`, "use a longer prefix");
}

function rejectSize({ flowId, jobs }: SubmitFlowRequest): NlError | null {
  return isJobId(flowId) ? rejectJobCount(jobs.length) : notAnId(flowId);
}
