import { z } from "zod";
import { type GetRunResponse, SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { nlError } from "../../model/error-code.ts";
import { incompleteWork } from "../../model/jobs/incomplete-work.ts";
import { flowRecord, stepRecord } from "../../records/flow-record.ts";
import { cancelSteps } from "../flows/flow-routes.ts";
import { invalid } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type Route } from "../http/route.ts";

/** `forward` calls the route with this id in place of the schedule's name. */
type Dated = {
  readonly call: Call;
  readonly run: GetRunResponse;
  readonly step: string | null;
  readonly forward: (id: string) => Promise<Response>;
};

type Handle = (dated: Dated) => Response | Promise<Response>;

const date = z
  .string()
  .describe(
    "{id} is a schedule; use its run for this date or time, yesterday, last or last-success. The response has the state of that run in the header Nl-Run-State",
  )
  .optional();
const step = z.string().describe("with date: the step, if the run has several").optional();

const HANDLERS: Readonly<Record<string, Handle>> = {
  "get /v1/flows/{id}": showRun,
  "post /v1/flows/{id}/cancel": cancelRun,
  "post /v1/flows/{id}/rerun": rerunFlow,
  "get /v1/jobs/{id}": forwardToStep,
  "get /v1/jobs/{id}/wait": forwardToStep,
  "get /v1/jobs/{id}/output": forwardToStep,
  "get /v1/jobs/{id}/result": forwardIfComplete,
  "get /v1/jobs/{id}/artifacts": forwardIfComplete,
  "get /v1/jobs/{id}/artifacts/{path}": forwardIfComplete,
  "post /v1/jobs/{id}/rerun": rerunJob,
};

/** Adds the parameter `date` to a route for a flow or a job. Other routes are returned unchanged. */
export function withDateParameter(route: Route): Route {
  const handleRun = HANDLERS[`${route.verb} ${route.path}`];
  if (handleRun === undefined) return route;
  const added = route.path.startsWith("/v1/jobs/") ? { date, step } : { date };
  const handle = async (call: Call): Promise<Response> => {
    const url = new URL(call.request.url);
    const [date, step] = [url.searchParams.get("date"), url.searchParams.get("step")];
    if (date === null) return route.handle(call);
    if (date.trim() === "") return problemResponse(invalid("date: must not be empty", "date=last"));
    const found = await callApi(call, SchedulesService.getRun, { name: call.id, date });
    if (!found.ok) return problemResponse(found.error);
    // A rerun changes the id that the date selects, so a retry is recognized by the time.
    const keyScope = `${url.pathname} ${found.value.flow?.scheduledAt} ${step}`;
    for (const name of Object.keys(added)) url.searchParams.delete(name);
    const forward = (id: string): Promise<Response> =>
      route.handle({ ...call, id, keyScope, request: new Request(url.href, call.request) });
    const response = await handleRun({ call, run: found.value, step, forward });
    // The output of a failed run looks like that of any other.
    response.headers.set("nl-run-state", found.value.flow?.state ?? "");
    return response;
  };
  return { ...route, query: route.query.extend(added), handle };
}

function showRun({ run: { flow, steps, index } }: Dated): Response {
  return json({ flow: flow && flowRecord(flow), steps: steps.map(stepRecord), index });
}

async function cancelRun({ call, run, forward }: Dated): Promise<Response> {
  const { id = "", scheduledAt: instant = 0 } = run.flow ?? {};
  const request = { name: call.id, instant };
  const skipped = run.waiting && (await callApi(call, SchedulesService.cancelWaitingRun, request));
  if (skipped?.ok === false) return problemResponse(skipped.error);
  return run.hasFlow ? forward(id) : cancelSteps(call, id, run.steps);
}

function rerunFlow({ call, run, forward }: Dated): ReturnType<Handle> {
  if (run.hasFlow) return forward(run.flow?.id ?? "");
  if (run.steps.length === 0) return notStarted(run);
  const hint = `POST /v1/jobs/${call.id}/rerun?date=${encodeURIComponent(run.date)}`;
  return problemResponse(
    nlError("wrong_state", `this run of ${call.id} is a job, not a flow`, hint),
  );
}

function rerunJob(dated: Dated): ReturnType<Handle> {
  const { run, step, forward } = dated;
  return run.wholeJobId !== "" && step === null ? forward(run.wholeJobId) : forwardToStep(dated);
}

/** Only an id or an attempt chooses work that has not completed. */
function forwardIfComplete(dated: Dated): ReturnType<Handle> {
  const { call, run } = dated;
  if (Number(new URL(call.request.url).searchParams.get("attempt")) > 0)
    return forwardToStep(dated);
  const forward = async (id: string): Promise<Response> => {
    const states = [
      [`the run of ${call.id} for ${run.date}`, run.flow?.state],
      [`job ${id}`, run.steps.find(({ job }) => job?.id === id)?.job?.state],
    ] as const;
    const [subject, state = ""] = states.find((one) => one[1] !== "completed") ?? [];
    if (subject === undefined) return dated.forward(id);
    const hint = `to read them anyway, use the id ${id}; for a successful run, use date=last-success`;
    return problemResponse(incompleteWork(subject, state, hint));
  };
  return forwardToStep({ ...dated, forward });
}

function forwardToStep({ run, step, forward }: Dated): ReturnType<Handle> {
  if (run.steps.length === 0) return notStarted(run);
  const [chosen, other] = run.steps.filter(({ name }) => step === null || name === step);
  if (chosen?.job !== undefined && other === undefined) return forward(chosen.job.id);
  const message =
    step === null ? "the run has several steps" : `the run has no step ${clip(step, 200)}`;
  const names = run.steps.map(({ name }) => name).join(", ");
  return problemResponse(invalid(cleanLine(message), cleanLine(`set step to one of: ${names}`)));
}

const notStarted = ({ waiting }: GetRunResponse): Response =>
  problemResponse(
    nlError("wrong_state", `the run is waiting for ${waiting?.detail}`, waiting?.remedy),
  );
