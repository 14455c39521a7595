import { z } from "zod";
import { FlowInfo, FlowStep } from "../../../proto/gen/nl/v1/flows.ts";
import { type Failure, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { GetRunResponse, SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import {
  SelectionService,
  SelectJobsRequest,
  type SelectJobsResponse,
  type Target,
} from "../../../proto/gen/nl/v1/selection.ts";
import { assert } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { fromFailure, type NlError } from "../../model/error-code.ts";
import { isJobId } from "../../model/ids.ts";
import { isUnfinishedStep } from "../../model/jobs/steps-to-cancel.ts";
import { flowRecord, stepRecord } from "../../records/flow-record.ts";
import { jobDetail } from "../../records/job-record.ts";
import { cancelSteps, rerunRoute as flowRerun } from "../flows/flow-routes.ts";
import { flag, invalid } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type Route } from "../http/route.ts";
import { rerunRoute as jobRerun } from "../reruns/job-rerun-route.ts";
import { rejectWaiting } from "./choose-step.ts";

/** `forward` calls the route, or another one, with this id in place of the word. */
type Named = {
  readonly call: Call;
  readonly target: Target;
  readonly forward: (id: string, route?: Pick<Route, "handle">) => Promise<Response>;
};

type Verb = {
  readonly handle: (named: Named) => Response | Promise<Response>;
  /** The route needs one job, which has this if the run has several. */
  readonly reads?: "" | "files" | "result";
};

const date = z
  .string()
  .describe("if {id} is a schedule: its run for this date or time, yesterday, last or last-success")
  .optional();
const step = z.string().describe("the step, if {id} is a run that has several").optional();

const VERBS: Readonly<Record<string, Verb>> = {
  "get /v1/flows/{id}": { handle: showRun },
  "post /v1/flows/{id}/cancel": { handle: cancelRun },
  "post /v1/flows/{id}/rerun": { handle: rerun },
  "get /v1/jobs/{id}": { handle: readJob, reads: "" },
  "get /v1/jobs/{id}/wait": { handle: wait },
  "get /v1/jobs/{id}/explain": { handle: explain },
  "get /v1/jobs/{id}/output": { handle: readJob, reads: "" },
  "get /v1/jobs/{id}/result": { handle: readJob, reads: "result" },
  "get /v1/jobs/{id}/artifacts": { handle: readJob, reads: "files" },
  "get /v1/jobs/{id}/artifacts/{path}": { handle: readJob, reads: "files" },
  "post /v1/jobs/{id}/cancel": { handle: cancel },
  "post /v1/jobs/{id}/rerun": { handle: rerun },
};

/** Lets `{id}` be any word, in the routes that take a job, a flow or a schedule alike. */
export function withWords(route: Route): Route {
  const verb = VERBS[`${route.verb} ${route.path}`];
  if (verb === undefined) return route;
  const added = route.path.startsWith("/v1/jobs/") ? { date, step } : { date };
  const handle = async (call: Call): Promise<Response> => {
    const { searchParams } = new URL(call.request.url);
    const isPlainId = isJobId(call.id) && !searchParams.has("date") && !searchParams.has("step");
    // Most reads are by id, and some of those work without a quorum.
    const direct = isPlainId && route.verb === "get" ? await route.handle(call) : null;
    if (direct !== null && direct.status !== 404) return direct;
    const response = await handleWord(call, route, verb);
    return response.status === 404 ? (direct ?? response) : response;
  };
  return { ...route, query: route.query.extend(added), handle };
}

/** The selection of one word, or the error of that word. */
export async function selectWord(
  call: Call,
  request: SelectJobsRequest,
): Promise<Result<SelectJobsResponse & { readonly target: Target }, NlError>> {
  const selected = await callApi(call, SelectionService.selectJobs, request);
  if (!selected.ok) return selected;
  const [target] = selected.value.targets;
  assert(target !== undefined, "each word has a target");
  return target.failure ? err(errorOf(target.failure)) : ok({ ...selected.value, target });
}

const errorOf = (failure: Failure): NlError =>
  fromFailure({ ...failure, hint: failure.hint.replace("--date ", "date=") });

async function handleWord(call: Call, route: Route, { handle, reads }: Verb): Promise<Response> {
  const request = wordRequest(call, reads);
  const found = await selectWord(call, request);
  const isPlainId = isJobId(call.id) && request.date === undefined && !request.oneJob?.step;
  // The outcome of a deleted job is remembered, and its route knows what to do with it.
  if (!found.ok && found.error.code === "expired" && isPlainId) return route.handle(call);
  if (!found.ok) return problemResponse(found.error);
  const { target } = found.value;
  if (request.oneJob?.step && target.run === undefined)
    return problemResponse(invalid("step: applies to a run, but {id} is a job", "leave it out"));
  const response = await handle({ call, target, forward: forwarder(call, route, target) });
  // The output of a failed run looks like that of any other.
  if (!response.headers.has(RUN_STATE)) response.headers.set(RUN_STATE, target.state);
  return response;
}

function wordRequest({ id, request }: Call, reads: Verb["reads"]): SelectJobsRequest {
  const { date, step, stale } = Object.fromEntries(new URL(request.url).searchParams);
  const isOneJob = step !== undefined || reads !== undefined;
  const oneJob = isOneJob ? { step: step ?? "", reads: reads ?? "" } : undefined;
  const filter = { stale: flag.safeParse(stale).data === true, limit: 1 };
  return SelectJobsRequest.fromPartial({ words: [id], date, oneJob, filter });
}

function forwarder(call: Call, route: Route, target: Target): Named["forward"] {
  const url = new URL(call.request.url);
  const { kind, isByName, run } = target;
  const step = url.searchParams.get("step");
  // A rerun changes the id that a name selects, so a retry is recognized by the name and the time.
  const keyScope =
    kind === "schedule" || step
      ? `${url.pathname} ${run?.flow?.scheduledAt} ${step}`
      : `${route.path}/${call.id}`;
  const wholeJobId = (isByName && (target.wholeJobId || run?.wholeJobId)) || "";
  for (const name of ["date", "step"]) url.searchParams.delete(name);
  return (id, other = route) => {
    const request = new Request(url.href, call.request);
    return other.handle({ ...call, id, keyScope, wholeJobId, request });
  };
}

const RUN_STATE = "nl-run-state";

/** Only an id or an attempt chooses work that has not completed. */
function readJob({ call, target, forward }: Named): ReturnType<Verb["handle"]> {
  const hasAttempt = Number(new URL(call.request.url).searchParams.get("attempt")) > 0;
  if (target.incomplete && !hasAttempt) return problemResponse(errorOf(target.incomplete));
  return forward(target.job?.id ?? target.id);
}

/** A job is shown as a run of one step. */
function runOf({ run, job, state }: Target): GetRunResponse {
  if (run !== undefined) return run;
  const { id = "", principal = "", submittedAt = 0, spec } = job ?? {};
  const name = spec?.name ?? "";
  const flow = FlowInfo.fromPartial({ id, name, principal, submittedAt, state });
  const steps = [{ ...FlowStep.fromPartial({ name }), job }];
  return { ...GetRunResponse.fromPartial({}), flow, steps };
}

function showRun({ target }: Named): Response {
  const { flow, steps, index } = runOf(target);
  return json({ flow: flow && flowRecord(flow), steps: steps.map(stepRecord), index });
}

/** Responds with the job that decides the outcome: an unfinished one, else one that has failed. */
async function wait({ call, target, forward }: Named): Promise<Response> {
  if (target.job && (target.run || !target.isByName)) return forward(target.job.id);
  const rejection = target.run && rejectWaiting(target.run);
  if (rejection) return problemResponse(rejection);
  const first = await latestAttempt(call, target);
  const live = first.ok ? runOf(first.value).steps.find(isUnfinishedStep)?.job : undefined;
  const ended = live && (await forward(live.id));
  if (ended?.ok === false) return ended;
  const now = live ? await latestAttempt(call, target) : first;
  return now.ok ? decidingJob(now.value) : problemResponse(now.error);
}

/** Reads the same run or job again, because its name may have passed to another. */
async function latestAttempt(call: Call, earlier: Target): Promise<Result<Target, NlError>> {
  const { flow } = earlier.run ?? {};
  const word =
    earlier.kind === "schedule"
      ? { words: [earlier.word], date: new Date(flow?.scheduledAt ?? 0).toISOString() }
      : { words: [(flow?.state === "completed" && flow.newerRun) || earlier.id] };
  const found = await selectWord(call, SelectJobsRequest.fromPartial(word));
  if (!found.ok) return found;
  const { target } = found.value;
  return ok(target.run ? target : { ...target, state: target.wholeState });
}

function decidingJob(target: Target): Response {
  const { steps, index } = runOf(target);
  const { state } = target;
  const inState = steps.filter(({ job, allowFailure }) => job?.state === state && !allowFailure);
  const unsuccessful = steps.find(({ job }) => job?.state !== "completed");
  const { job } = steps.find(isUnfinishedStep) ?? inState.at(-1) ?? unsuccessful ?? steps[0] ?? {};
  // A forced step or a partial rerun can complete although its run has not.
  const detail = job && jobDetail(job.finishedAt > 0 ? { ...job, state } : job);
  const response = json({ job: detail ?? null, index, ageMillis: 0 });
  response.headers.set(RUN_STATE, state);
  return response;
}

function explain({ target, forward }: Named): ReturnType<Verb["handle"]> {
  const run = runOf(target);
  const pending = run.steps.find(({ job }) => job?.state === "pending");
  const job = target.job ?? (pending ?? run.steps.at(-1))?.job;
  const rejection = rejectWaiting(run);
  return rejection ? problemResponse(rejection) : forward(job?.id ?? target.id);
}

async function cancel(named: Named): Promise<Response> {
  const { call, target, forward } = named;
  const { job, run, unfinishedIds } = target;
  if (job === undefined) return cancelRun(named);
  for (const jobId of unfinishedIds.filter((id) => id !== job.id)) {
    const cancelled = await callApi(call, JobsService.cancelJob, { jobId });
    if (!cancelled.ok && cancelled.error.code !== "already_over")
      return problemResponse(cancelled.error);
  }
  return forward(run ? job.id : target.id);
}

async function cancelRun({ call, target }: Named): Promise<Response> {
  const { flow, steps, waiting } = runOf(target);
  const request = { name: flow?.schedule ?? "", instant: flow?.scheduledAt ?? 0 };
  const skipped = waiting && (await callApi(call, SchedulesService.cancelWaitingRun, request));
  return skipped?.ok === false
    ? problemResponse(skipped.error)
    : cancelSteps(call, target.id, steps);
}

/** Only a rerun of the flow evaluates the conditions of its steps again. */
function rerun({ target, forward }: Named): ReturnType<Verb["handle"]> {
  const { run, job, id } = target;
  if (run?.hasFlow && job === undefined) return forward(id, flowRerun);
  const rejection = run && rejectWaiting(run);
  if (rejection) return problemResponse(rejection);
  return forward(job?.id ?? run?.steps[0]?.job?.id ?? id, jobRerun);
}
