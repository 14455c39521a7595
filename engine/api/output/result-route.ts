import { z } from "zod";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { resultName } from "../../model/files/artifact-paths.ts";
import { NO_RESULT, resultText } from "../../records/result-text.ts";
import { flag } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import type { Call, RouteDeclaration } from "../http/route.ts";
import { withQuery } from "../http/route.ts";
import { collectElements, findJob, isWholeArray, rejectReader } from "./array-elements.ts";
import { downloadHeaders } from "./download-headers.ts";

const QUERY = z.strictObject({
  partial: flag.default(false).describe("for an array: a missing element is null, not an error"),
});

export const resultRoute: RouteDeclaration = {
  route: "GET /v1/jobs/{id}/result",
  operationId: "getResult",
  query: QUERY,
  summary: "Get a job's result, or the list of the results of an array's elements",
  response: { "application/json": z.unknown().describe("the JSON value that the job wrote") },
  handle: withQuery(QUERY, async (call, { partial }) => {
    const text = await read(call, partial);
    if (!text.ok) return problemResponse(text.error);
    const headers = { ...downloadHeaders(`${call.id}.json`), "content-type": "application/json" };
    return new Response(text.value, { headers });
  }),
};

async function read(call: Call, partial: boolean): Promise<Result<string, NlError>> {
  const found = await findJob(call);
  if (!found.ok) return found;
  const job = found.value;
  const path = job.spec === undefined ? "" : resultName(job.spec);
  if (path === "") return err((await rejectReader(call, job)) ?? NO_RESULT);
  const readOne = ({ id: jobId }: { readonly id: string }): Promise<Result<string, NlError>> => {
    const request = { jobId, attempt: 0, path, list: false };
    return resultText(call.deps.api.readArtifacts(call.caller, request), request);
  };
  if (!isWholeArray(job)) return readOne(job);
  const all = await collectElements(call, job, { partial, read: readOne });
  if (!all.ok) return all;
  return ok(`[${all.value.values.map((text) => text?.trim() ?? "null").join(",")}]\n`);
}
