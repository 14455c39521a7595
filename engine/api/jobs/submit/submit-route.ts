import { z } from "zod";
import { JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { jobDocument } from "../../../documents/published-schemas.ts";
import { fromFailure, nlError } from "../../../model/error-code.ts";
import { flag, invalid, readText } from "../../http/input.ts";
import { problemResponse } from "../../http/problem.ts";
import {
  type Call,
  IDEMPOTENCY_KEY,
  json,
  type RouteDeclaration,
  withQuery,
} from "../../http/route.ts";
import { readSubmission, submitAll } from "./read-submission.ts";
import { isLines, submitLines } from "./submit-lines.ts";

const DOCUMENT_BYTES_MAX = 256 * 1024;

const QUERY = z.strictObject({
  interactive: flag
    .default(false)
    .describe("the job reads its standard input from /v1/jobs/{id}/input"),
});

export const submitRoute: RouteDeclaration = {
  route: "POST /v1/jobs",
  alsoCalls: [JobsService.submitJobs, JobsService.submitStream, JobsService.submitNewer],
  query: QUERY,
  header: IDEMPOTENCY_KEY,
  summary: "Submit a job as YAML or JSON, or many jobs as JSON Lines",
  body: {
    "application/json": jobDocument,
    "application/yaml": z.string(),
    "application/jsonl": z.string().describe("one spec per line, each with an optional id"),
  },
  response: {
    "application/json": z.looseObject({ id: z.string(), existed: z.boolean(), index: z.number() }),
    "application/jsonl": z
      .string()
      .describe("one result per line, in the order of the specs; read them while sending"),
  },
  handle: withQuery(QUERY, async (call, { interactive }) => {
    if (!isLines(call.request)) return submitOne(call, interactive);
    return interactive ? problemResponse(ONE_READS) : submitLines(call);
  }),
};

const ONE_READS = invalid(
  "interactive: applies only to a single job",
  "submit each job in its own request",
);

/** Detects several specs, each starting a line, in a body that is not declared as JSON Lines. */
const SEVERAL = /^\s*\{.*\}[ \t]*\r?\n\s*\{/;

const NOT_ONE = nlError(
  "invalid_spec",
  "the request body contains several specs",
  "send them as JSON Lines: curl -H 'Content-Type: application/jsonl'",
);

async function submitOne(call: Call, interactive: boolean): Promise<Response> {
  const text = await readText(call.request, DOCUMENT_BYTES_MAX);
  if (!text.ok) return problemResponse(text.error);
  if (SEVERAL.test(text.value)) return problemResponse(NOT_ONE);
  const submission = await readSubmission(call, text.value);
  if (!submission.ok) return problemResponse(submission.error);
  const { jobId, spec } = submission.value;
  const outcomes = await submitAll(call, [{ jobId, spec: { ...spec, interactive } }]);
  if (!outcomes.ok) return problemResponse(outcomes.error);
  const [outcome] = outcomes.value;
  if (outcome?.failure !== undefined) return problemResponse(fromFailure(outcome.failure));
  const { existed, index } = { existed: false, index: 0, ...outcome };
  return json({ id: jobId, existed, index }, existed ? 200 : 201);
}
