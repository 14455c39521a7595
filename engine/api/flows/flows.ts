import {
  type FlowInfo,
  type FlowStep,
  FlowsService,
  type GetFlowRequest,
  type GetFlowResponse,
  type ListFlowsRequest,
  type ListFlowsResponse,
  type RerunFlowRequest,
  type SubmitFlowRequest,
  type SubmitFlowResponse,
} from "../../../proto/gen/nl/v1/flows.ts";
import { Job as JobMessage } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { patternTest } from "../../lib/text-pattern.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { isJobId, type JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { mayAccess } from "../../security/ownership.ts";
import { idsOf, rejectFlowIds } from "../../state/access/id-owners.ts";
import type { ClusterView, JobState } from "../../state/cluster-state.ts";
import type { SubmittedFlow } from "../../state/command.ts";
import { bindFlow, type FlowError, type NamedSpec } from "../../state/flows/bind-flow.ts";
import { FLOW, type Flow, type FlowMember } from "../../state/flows/flow.ts";
import { decodeSpec } from "../../state/jobs/spec-codec.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { asOwner, auditOnBehalf, isOwner, type Submitter } from "../access/as-owner.ts";
import { needsLevel } from "../access/errors.ts";
import { isSameWork } from "../access/node-account.ts";
import { jobMessage } from "../jobs/job-message.ts";
import { redactJob } from "../jobs/redact-job.ts";
import { rerunSpec } from "../jobs/rerun-job.ts";
import { notAnId } from "../jobs/resolve-job.ts";
import { admitSpec } from "../jobs/submit/admit-spec.ts";
import { ENTRY_SPEC_BYTES_MAX, rejectNotified } from "../jobs/submit/submit-job.ts";
import { whyWaiting } from "../jobs/why-waiting.ts";
import { authorOf, type Caller, rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { rejectionError } from "../pipeline/errors.ts";
import { proposeOne } from "../pipeline/propose.ts";
import { readView } from "../pipeline/read.ts";
import { mayUseAll } from "../secrets/secrets.ts";
import { rerunDependencies } from "./rerun-dependencies.ts";

/** All jobs of a flow are submitted in one log entry. */
const FLOW_JOBS_MAX = 256;

type Submitting = Promise<Result<SubmitFlowResponse, NlError>>;

export async function submitFlow(
  context: ApiContext,
  caller: Caller,
  request: SubmitFlowRequest,
): Submitting {
  const { view } = context.replica;
  const { flowId, name } = request;
  const rejection = needsLevel(view, "submitting a flow") ?? rejectSize(request);
  if (rejection !== null) return err(rejection);
  const jobs: NamedSpec[] = [];
  for (const named of request.jobs) {
    const spec = admitted(named.spec, context);
    if (!spec.ok) return err({ ...spec.error, message: `${named.name}: ${spec.error.message}` });
    jobs.push({ name: named.name, spec: spec.value });
  }
  const bound = bindFlow({ flowId, name, jobs });
  if (!bound.ok) return err(flowRejection(bound.error));
  const submitted = await propose(context, { caller, mayUseAll: mayUseAll(caller) }, bound.value);
  return submitted.ok && submitted.value.existed && !isAsBefore(context.replica.view, bound.value)
    ? err(flowConflict(flowId))
    : submitted;
}

/**
 * A client that lost the response retries. Different jobs under the same id would be silently
 * ignored, so they are rejected.
 */
function isAsBefore(view: ClusterView, flow: SubmittedFlow): boolean {
  const known = view.records(FLOW).get(flow.flowId)?.jobs ?? [];
  return (
    known.length === flow.jobs.length &&
    flow.jobs.every(({ name, jobId, spec }, i) => {
      const before = view.jobs.get(jobId)?.spec.bytes ?? spec;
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

function admitted(
  spec: SubmitFlowRequest["jobs"][number]["spec"],
  { replica, notifications }: ApiContext,
): Result<NamedSpec["spec"], NlError> {
  const bytes = spec === undefined ? new Uint8Array() : SpecMessage.encode(spec).finish();
  const known = admitSpec(bytes, replica.view.featureLevel);
  if (!known.ok) return known;
  const rejection = rejectNotified(known.value.notified, notifications);
  if (rejection !== null) return err(rejection);
  const decoded = decodeSpec(known.value.canonical);
  return decoded.ok ? decoded : err(nlError("invalid_spec", decoded.error));
}

async function propose(context: ApiContext, submitter: Submitter, flow: SubmittedFlow): Submitting {
  const { caller } = submitter;
  const bytes = flow.jobs.reduce((sum, { spec }) => sum + spec.length, 0);
  if (bytes > ENTRY_SPEC_BYTES_MAX) {
    const words = `the flow is too large: ${bytes} bytes (limit: ${ENTRY_SPEC_BYTES_MAX})`;
    return err(nlError("too_large", words, "split it, and have a job submit the next part"));
  }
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
  const made = view.records(FLOW).get(request.newFlowId);
  if (made !== undefined && isRepeat(caller, made, found.ok ? found.value : null)) {
    return ok({ flowId: made.id, index: view.appliedIndex, existed: true, jobs: [...made.jobs] });
  }
  if (!found.ok) return found;
  const flow = request.onlyFailed ? found.value : wholeOf(view, found.value);
  const rejection = rejectUnlessOwner(caller, FlowsService.rerunFlow.path, flow);
  if (rejection !== null) return err(rejection);
  const bound = flowAgain(view, flow, request);
  if (!bound.ok) return bound;
  const originals = bound.value.jobs.flatMap(
    ({ rerunOf }) => view.jobs.get(rerunOf as JobId) ?? [],
  );
  const original = { subject: `flow ${flow.name}`, principal: flow.principal, jobs: originals };
  const owner = asOwner(view, caller, original);
  if (!owner.ok) return owner;
  const submitted = await propose(context, owner.value, bound.value);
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

function flowAgain(
  view: ClusterView,
  flow: Flow,
  request: RerunFlowRequest,
): Result<SubmittedFlow, NlError> {
  if (!isJobId(request.newFlowId)) return err(notAnId(request.newFlowId));
  if (request.onlyFailed && infoOf(view, flow).state === "running") return err(stillRuns(flow));
  const again = flow.jobs.filter(
    ({ jobId }) => !request.onlyFailed || stateOf(view, jobId) !== "completed",
  );
  const names = new Map<string, string>(again.map(({ name, jobId }) => [jobId, name]));
  const jobs: NamedSpec[] = [];
  for (const { name, jobId } of again) {
    const job = view.jobs.get(jobId);
    if (job === undefined) return err(stepHasGone(flow, name));
    // A flow from below `ACCESS_LEVEL` may list another user's job that took the id of a step.
    if (!mayAccess(flow, job)) return err(rejectionError({ kind: "id-taken", id: jobId }));
    // Dependencies on rerun jobs are kept; the other jobs keep their earlier outcome.
    const after = specOf(job.spec).after.flatMap((dependency): JobSpec["after"] => {
      const step = names.get(dependency.job);
      if (step === undefined) return rerunDependencies(view, [dependency], flow.principal);
      const link = { job: step, when: dependency.when };
      // Completed elements are not rerun: their results are found through the original array.
      const isPart = request.onlyFailed && isArray(view, dependency.job);
      return isPart ? [{ job: dependency.job, when: "any" }, link] : [link];
    });
    const once = [...new Map(after.map((one) => [one.job, one])).values()];
    const spec = rerunSpec(view, job, { onlyFailed: request.onlyFailed, after: once });
    jobs.push({ name, spec, rerunOf: jobId });
  }
  if (jobs.length === 0) return err(nothingFailed(flow));
  const bound = bindFlow({ flowId: request.newFlowId, name: flow.name, jobs });
  return bound.ok ? bound : err(flowRejection(bound.error));
}

/** A partial rerun contains only the rerun jobs; the original flow has all of them. */
function wholeOf(view: ClusterView, flow: Flow): Flow {
  const [first] = flow.jobs;
  const rerunOf = view.jobs.get(first?.jobId ?? ("" as JobId))?.links?.rerunOf ?? "";
  const before = rerunOf === "" ? undefined : view.jobs.get(rerunOf)?.links?.flow;
  const larger = view.records(FLOW).get(before ?? "");
  return larger !== undefined && mayAccess(flow, larger) && larger.jobs.length > flow.jobs.length
    ? wholeOf(view, larger)
    : flow;
}

function isArray(view: ClusterView, id: string): boolean {
  const job = view.jobs.get(id as JobId);
  return job !== undefined && specOf(job.spec).array !== null;
}

export async function listFlows(
  context: ApiContext,
  caller: Caller,
  request: ListFlowsRequest,
): Promise<Result<ListFlowsResponse, NlError>> {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const fits = request.name === "" ? () => true : patternTest(request.name);
  const flows = [...view.records(FLOW).values()].filter(({ name }) => fits(name)).reverse();
  return ok({ flows: flows.map((flow) => infoOf(view, flow)), index: view.appliedIndex });
}

export async function getFlow(
  context: ApiContext,
  caller: Caller,
  request: GetFlowRequest,
): Promise<Result<GetFlowResponse, NlError>> {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const found = findFlow(view, request.flow);
  if (!found.ok) return found;
  const flow = found.value;
  const steps = flow.jobs.map((member) => stepOf(context, caller, flow, member));
  return ok({ flow: infoOf(view, flow), steps, index: view.appliedIndex });
}

function stepOf(context: ApiContext, caller: Caller, flow: Flow, member: FlowMember): FlowStep {
  const { view } = context.replica;
  const { name, jobId } = member;
  const job = view.jobs.get(jobId);
  if (job === undefined) {
    const gone = JobMessage.fromPartial({ id: jobId, state: stateOf(view, jobId) });
    return { name, job: gone, after: [] };
  }
  const waitingFor = whyWaiting(context).inWords(jobId);
  const names = new Map<string, string>(flow.jobs.map((one) => [one.jobId, one.name]));
  return {
    name,
    job: redactJob(caller, job, jobMessage(job, view, waitingFor)),
    after: specOf(job.spec).after.map((dependency) => names.get(dependency.job) ?? dependency.job),
  };
}

function infoOf(view: ClusterView, flow: Flow): FlowInfo {
  const counts: Record<string, number> = {};
  for (const { jobId } of flow.jobs) {
    const state = stateOf(view, jobId);
    counts[state] = (counts[state] ?? 0) + 1;
  }
  const { id, name, submittedAt, principal, schedule } = flow;
  return { id, name, submittedAt, principal, schedule, state: stateFrom(counts), counts };
}

/** A job without any record finished long ago. */
const stateOf = (view: ClusterView, id: JobId): JobState =>
  (view.jobs.get(id) ?? view.expired(id))?.state ?? "completed";

function stateFrom(counts: Readonly<Record<string, number>>): string {
  if (counts["pending"] || counts["assigned"] || counts["running"]) return "running";
  if (counts["failed"]) return "failed";
  return counts["cancelled"] ? "cancelled" : "completed";
}

const PREFIX = /^[0-9a-hjkmnp-tv-z]{4,12}$/;

/** Finds a flow by id, id prefix or name. A name selects the newest flow. */
function findFlow(view: ClusterView, text: string): Result<Flow, NlError> {
  const flows = view.records(FLOW);
  const known = flows.get(text);
  if (known !== undefined) return ok(known);
  const newestFirst = [...flows.values()].reverse();
  const named = newestFirst.find(({ name }) => name === text);
  if (named !== undefined) return ok(named);
  const found = PREFIX.test(text) ? newestFirst.filter(({ id }) => id.startsWith(text)) : [];
  const [first] = found;
  if (found.length === 1 && first !== undefined) return ok(first);
  return found.length === 0
    ? err(nlError("not_found", `flow ${text} not found`, "list flows with nl flow ls"))
    : err(
        nlError("ambiguous_id", `more than one flow id starts with ${text}`, "use a longer prefix"),
      );
}

function rejectSize({ flowId, jobs }: SubmitFlowRequest): NlError | null {
  if (!isJobId(flowId)) return notAnId(flowId);
  if (jobs.length > 0 && jobs.length <= FLOW_JOBS_MAX) return null;
  const words = `a flow must have 1 to ${FLOW_JOBS_MAX} jobs, but this one has ${jobs.length}`;
  return nlError("invalid_argument", words, "for many similar jobs, use an array: array: 200");
}

export function flowRejection(fault: FlowError): NlError {
  switch (fault.kind) {
    case "twice":
      return nlError(
        "invalid_spec",
        `the flow has two jobs named ${fault.name}`,
        "rename one of them",
      );
    case "unknown": {
      const words = `${fault.name}: after refers to ${fault.after}, which is not in this flow`;
      return nlError("invalid_spec", words, "use a job name from the same file, or a job id");
    }
    case "cycle": {
      const words = `dependency cycle: ${fault.path.join(" → ")}`;
      return nlError("invalid_spec", words, "remove one of these dependencies from after");
    }
  }
}

const stepHasGone = (flow: Flow, step: string): NlError =>
  nlError("expired", `${step} of flow ${flow.name} has expired`, "submit the flow again");

/** Jobs that have not finished yet would run twice. */
const stillRuns = ({ id, name }: Flow): NlError =>
  nlError(
    "wrong_state",
    `flow ${name} is still running`,
    `wait for it to finish, or cancel it: nl flow cancel ${id}`,
  );

const nothingFailed = ({ name }: Flow): NlError =>
  nlError(
    "wrong_state",
    `every job of flow ${name} has completed`,
    `to rerun all jobs: nl flow rerun ${name}`,
  );
