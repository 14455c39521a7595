import { z } from "zod";
import { JobsService } from "../../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../../lib/as-buffer.ts";
import { begin } from "../begin.ts";
import { downloadHeaders } from "../download-headers.ts";
import { count, invalid, queryOf, understand } from "../input.ts";
import { problemResponse } from "../problem.ts";
import { type Call, json, type Route } from "../route.ts";
import { streamOf } from "../stream-of.ts";

const QUERY = z.strictObject({
  attempt: count(1_000_000).default(0).describe("default: the newest that has ended"),
});

const artifact = z.looseObject({
  path: z.string().describe("relative to the folder where the job started, or absolute"),
  sizeBytes: z.number(),
  executable: z.boolean(),
});

export const ARTIFACT_ROUTES: readonly Route[] = [
  {
    ...{ verb: "get", path: "/v1/jobs/{id}/artifacts", query: QUERY, body: {} },
    summary: "The files that a job has left",
    serves: [JobsService.readArtifacts.path],
    answer: { "application/json": z.looseObject({ artifacts: z.array(artifact) }) },
    handle: list,
  },
  {
    ...{ verb: "get", path: "/v1/jobs/{id}/artifacts/{path}", query: QUERY, body: {} },
    summary: "One of the files that a job has left",
    serves: [JobsService.readArtifacts.path],
    answer: { "application/octet-stream": z.string().describe("the file as the job wrote it") },
    handle: file,
  },
];

async function list(call: Call): Promise<Response> {
  const query = understand(QUERY, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const request = { jobId: call.id, attempt: query.value.attempt, path: "", list: true };
  const artifacts: z.output<typeof artifact>[] = [];
  for await (const piece of call.deps.api.readArtifacts(call.caller, request)) {
    if (!piece.ok) return problemResponse(piece.error);
    const { path, sizeBytes, executable } = piece.value;
    artifacts.push({ path, sizeBytes, executable });
  }
  return json({ artifacts });
}

async function file(call: Call): Promise<Response> {
  const query = understand(QUERY, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const request = { jobId: call.id, attempt: query.value.attempt, path: call.path };
  for await (const head of call.deps.api.readArtifacts(call.caller, { ...request, list: true })) {
    if (!head.ok) return problemResponse(head.error);
    if (head.value.path !== call.path) return problemResponse(invalid("path: that is a folder"));
  }
  const reading = call.deps.api.readArtifacts(call.caller, { ...request, list: false });
  const pieces = await begin(call, reading);
  if (!pieces.ok) return problemResponse(pieces.error);
  call.lastsLong();
  const bytes = async function* (): AsyncGenerator<Uint8Array> {
    for await (const piece of pieces.value) {
      // Half a file must not pass for a whole one: the connection breaks here.
      if (!piece.ok) throw new Error(piece.error.message);
      if (piece.value.data.length > 0) yield asBuffer(piece.value.data);
    }
  };
  const headers = downloadHeaders(call.path);
  return new Response(streamOf(bytes()), { headers });
}
