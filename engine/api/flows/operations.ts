import { z } from "zod";
import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { readFlow } from "../../documents/flows/read-flow.ts";
import { flowDocument } from "../../documents/published-schemas.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import { flowRecord, stepRecord } from "../../records/flow-record.ts";
import { type FlowDetail, flow, flowWithSteps } from "../../records/flow-schema.ts";
import { chosenId } from "../http/chosen-id.ts";
import { flag, ownId, queryOf, readSpecDocument } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, IDEMPOTENCY_KEY, json, type RouteDeclaration } from "../http/route.ts";
import { BATCH_BYTES, idempotentWrite, type Operation, read } from "../operations/declare.ts";
import { OWNERS, SUBMITTERS, USERS } from "../operations/grants.ts";
import { documentWarnings, WARNINGS_SHAPE } from "../templates/document-warnings.ts";
import { documentError, templatesFor } from "../templates/typed-document.ts";
import { getFlow, listFlows, rerunFlow, submitFlow } from "./flows.ts";

const FLOW_BYTES_MAX = 1024 * 1024;

const made = z.looseObject({
  id: z.string(),
  jobs: z.array(z.looseObject({ name: z.string(), jobId: z.string() })),
});

const submitRoute: RouteDeclaration = {
  route: "POST /v1/flows",
  summary: "Submit a flow of jobs with dependencies",
  header: IDEMPOTENCY_KEY,
  query: z.looseObject({}).describe("parameter values, by name"),
  body: { "application/json": flowDocument },
  response: { "application/json": made.extend(WARNINGS_SHAPE) },
  handle: submit,
};

const cancelRoute: RouteDeclaration = {
  route: "POST /v1/flows/{id}/cancel",
  alsoCalls: [JobsService.cancelJob],
  operationId: "cancelFlow",
  summary: "Cancel a flow's unfinished jobs; its finally steps still run",
  response: { "application/json": made.describe("the jobs that were still unfinished") },
  handle: cancel,
};

export const FLOW_OPERATIONS: readonly Operation[] = [
  idempotentWrite(FlowsService.submitFlow, submitFlow, {
    roles: SUBMITTERS,
    limitBytes: BATCH_BYTES,
    routes: [submitRoute],
  }),
  read(FlowsService.listFlows, listFlows, {
    roles: USERS,
    route: "GET /v1/flows",
    summary: "List flows, newest first",
    query: z.strictObject({ name: z.string().default("").describe("* matches any text") }),
    request: ({ query }) => ({ name: query.name, stale: false }),
    response: z.looseObject({ flows: z.array(flow) }),
    toJson: ({ flows, index }) => ({ flows: flows.map(flowRecord), index }),
  }),
  read(FlowsService.getFlow, getFlow, {
    roles: USERS,
    routes: [cancelRoute],
    route: "GET /v1/flows/{id}",
    summary: "Get a flow and its jobs, by id or name",
    request: ({ id }) => ({ flow: id, stale: false }),
    response: flowWithSteps,
    toJson: ({ flow: found, steps, index }): FlowDetail => ({
      flow: found === undefined ? null : flowRecord(found),
      steps: steps.map(stepRecord),
      index,
    }),
  }),
  idempotentWrite(FlowsService.rerunFlow, rerunFlow, {
    roles: OWNERS,
    route: "POST /v1/flows/{id}/rerun",
    summary: "Rerun a flow",
    header: IDEMPOTENCY_KEY,
    body: z.strictObject({
      id: ownId
        .optional()
        .describe("id of the new flow; reuse it, or an idempotency key, to retry safely"),
      onlyFailed: flag
        .default(false)
        .describe("rerun only unsuccessful steps, the steps after them and finally steps"),
    }),
    request: ({ id, body, newId }) => ({
      flow: id,
      newFlowId: body.id ?? newId,
      onlyFailed: body.onlyFailed,
    }),
    response: made,
    toJson: ({ flowId: id, jobs, index }) => ({ id, jobs, index }),
  }),
];

async function cancel(call: Call): Promise<Response> {
  const found = await callApi(call, FlowsService.getFlow, { flow: call.id, stale: false });
  if (!found.ok) return problemResponse(found.error);
  const jobs: object[] = [];
  // Cancel in reverse order, or cancelling one job could start its dependents.
  for (const { name, job, isFinally } of found.value.steps.toReversed()) {
    if (job === undefined || isFinally) continue;
    const { id: jobId } = job;
    const cancelled = await callApi(call, JobsService.cancelJob, { jobId });
    if (cancelled.ok) jobs.push({ name, jobId });
    else if (cancelled.error.code !== "already_over") return problemResponse(cancelled.error);
  }
  return json({ id: found.value.flow?.id ?? call.id, jobs });
}

async function submit(call: Call): Promise<Response> {
  const document = await readSpecDocument(call.request, FLOW_BYTES_MAX);
  if (!document.ok) return problemResponse(document.error);
  const { value, written } = document.value;
  const given = queryOf(call.request.url);
  const parsed = await readFlow(value, { written, given, find: templatesFor(call) });
  if (!parsed.ok) return problemResponse(documentError(parsed.error));
  const flowId = chosenId(call, "");
  if (!flowId.ok) return problemResponse(flowId.error);
  const jobs = parsed.value.jobs.map(({ name, spec }) => ({ name, spec: specToMessage(spec) }));
  const { name, description } = parsed.value;
  const request = { flowId: flowId.value, name, description, jobs };
  const answer = await callApi(call, FlowsService.submitFlow, request);
  if (!answer.ok) return problemResponse(answer.error);
  const { flowId: id, ...rest } = answer.value;
  return json({ id, ...rest, ...documentWarnings(value) }, 201);
}
