import { z } from "zod";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { type Template, TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { canonicalDocument } from "../../documents/canonical-document.ts";
import { templateDocument } from "../../documents/published-schemas.ts";
import { withWrittenValues } from "../../documents/templates/written-values.ts";
import { fromFailure } from "../../model/error-code.ts";
import { done } from "../../records/cluster-schema.ts";
import { queryOf, readBytes, readSpecDocument } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { rejectFields } from "../http/reject-fields.ts";
import {
  type Call,
  callApi,
  chosenId,
  IDEMPOTENCY_KEY,
  json,
  type RouteDeclaration,
} from "../http/route.ts";
import { submitAll } from "../jobs/submit/read-submission.ts";
import { idempotentWrite, type Operation, read, write } from "../operations/declare.ts";
import { OPERATORS, SUBMITTERS, USERS } from "../operations/grants.ts";
import { PAYLOAD_BYTES_MAX, specByType } from "./spec-by-type.ts";
import {
  getTemplate,
  listTemplates,
  putTemplate,
  removeTemplate,
  renderTemplate,
} from "./templates.ts";

const parameter = z.looseObject({
  name: z.string(),
  type: z.enum(["string", "integer", "number", "boolean", "choice", "json"]),
  required: z.boolean(),
  default: z.string(),
  choices: z.array(z.string()),
  description: z.string(),
});

const template = z.looseObject({
  name: z.string(),
  version: z.number().describe("0 for a built-in template"),
  description: z.string(),
  parameters: z.array(parameter),
  updatedAt: z.number(),
  principal: z.string(),
  project: z.string().optional().describe("the project that it was applied under"),
  owner: z.string().optional().describe("its owner, if another user changed it last"),
  isFlow: z.boolean().describe("submit it with POST /v1/flows and `type`"),
});

const DOCUMENT_BYTES_MAX = 256 * 1024;

const putRoute: RouteDeclaration = {
  route: "POST /v1/templates/{id}",
  summary: "Create or update a template from YAML or JSON",
  body: {
    "application/json": templateDocument,
    "application/yaml": z.string(),
  },
  response: {
    "application/json": done.extend({
      version: z.number(),
      unchanged: z.boolean(),
    }),
  },
  handle: put,
};

const submitRoute: RouteDeclaration = {
  route: "POST /v1/templates/{id}/jobs",
  alsoCalls: [JobsService.submitNewer],
  operationId: "submitTemplate",
  summary: "Submit a job from a template",
  header: IDEMPOTENCY_KEY,
  query: z.looseObject({}).describe("parameter values, by name"),
  body: {
    "application/octet-stream": z
      .string()
      .describe("the payload, at most 4 MiB; a JSON object also sets the parameters"),
  },
  response: {
    "application/json": z.looseObject({ id: z.string(), existed: z.boolean() }),
  },
  handle: submit,
};

export const TEMPLATE_OPERATIONS: readonly Operation[] = [
  read(TemplatesService.listTemplates, listTemplates, {
    roles: USERS,
    route: "GET /v1/templates",
    summary: "List templates",
    response: z.looseObject({ templates: z.array(template), index: z.number() }),
    toJson: ({ templates, index }) => ({ templates: templates.map(withoutDefinition), index }),
  }),
  read(TemplatesService.getTemplate, getTemplate, {
    roles: USERS,
    route: "GET /v1/templates/{id}",
    summary: "Get a template by NAME or NAME@VERSION",
    request: ({ id }) => ({ name: id }),
    response: template.extend({ definition: z.looseObject({}) }),
    toJson: (found) => ({ ...found, definition: JSON.parse(found.definition) as unknown }),
  }),
  // Operators only, because other users submit jobs from templates.
  idempotentWrite(TemplatesService.putTemplate, putTemplate, {
    roles: OPERATORS,
    routes: [putRoute],
  }),
  write(TemplatesService.removeTemplate, removeTemplate, {
    roles: OPERATORS,
    route: "DELETE /v1/templates/{id}",
    summary: "Remove a template",
    request: ({ id }) => ({ name: id }),
    response: done,
  }),
  read(TemplatesService.renderTemplate, renderTemplate, {
    roles: SUBMITTERS,
    routes: [submitRoute],
  }),
];

const withoutDefinition = ({ definition: _, ...rest }: Template) => rest;

async function put(call: Call): Promise<Response> {
  const document = await readSpecDocument(call.request, DOCUMENT_BYTES_MAX);
  if (!document.ok) return problemResponse(document.error);
  const { value, written } = canonicalDocument(document.value);
  const rejection = rejectFields(value);
  if (rejection !== null) return problemResponse(rejection);
  const definition = JSON.stringify(withWrittenValues(value, written));
  const request = { name: call.id, definition, onlyCheck: false };
  const answer = await callApi(call, TemplatesService.putTemplate, request);
  if (!answer.ok) return problemResponse(answer.error);
  return json(answer.value);
}

async function submit(call: Call): Promise<Response> {
  const payload = await readBytes(call.request, PAYLOAD_BYTES_MAX);
  if (!payload.ok) return problemResponse(payload.error);
  const typed = { name: call.id, parameters: queryOf(call.request.url), payload: payload.value };
  const spec = await specByType((rpc, request) => callApi(call, rpc, request), typed);
  if (!spec.ok) return problemResponse(spec.error);
  const jobId = chosenId(call, "");
  if (!jobId.ok) return problemResponse(jobId.error);
  const outcomes = await submitAll(call, [{ jobId: jobId.value, spec: spec.value }]);
  if (!outcomes.ok) return problemResponse(outcomes.error);
  const [outcome] = outcomes.value;
  if (outcome?.failure !== undefined) return problemResponse(fromFailure(outcome.failure));
  const existed = outcome?.existed === true;
  return json({ id: jobId.value, existed }, existed ? 200 : 201);
}
