import { z } from "zod";
import { asBuffer } from "../../lib/as-buffer.ts";
import { begin } from "../http/begin.ts";
import { count, invalid, queryOf, validate } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, json, type RouteDeclaration } from "../http/route.ts";
import { streamOf } from "../http/stream-of.ts";
import { downloadHeaders } from "./download-headers.ts";
import { storedPath } from "./read-artifacts.ts";

const QUERY = z.strictObject({
  attempt: count(1_000_000).default(0).describe("default: the latest finished attempt"),
});

const artifact = z
  .looseObject({
    path: z.string().describe("absolute, or relative to the job's working directory"),
    sizeBytes: z.number(),
    executable: z.boolean(),
  })
  .meta({ id: "Artifact" });

export const ARTIFACT_ROUTES: readonly RouteDeclaration[] = [
  {
    route: "GET /v1/jobs/{id}/artifacts",
    operationId: "listArtifacts",
    query: QUERY,
    summary: "List a job's artifacts",
    response: { "application/json": z.looseObject({ artifacts: z.array(artifact) }) },
    handle: list,
  },
  {
    route: "GET /v1/jobs/{id}/artifacts/{path}",
    operationId: "downloadArtifact",
    query: QUERY,
    summary: "Download an artifact",
    response: { "application/octet-stream": z.string().describe("the file's contents") },
    handle: file,
  },
];

async function list(call: Call): Promise<Response> {
  const query = validate(QUERY, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const request = { jobId: call.id, attempt: query.value.attempt, path: "", list: true };
  const artifacts: z.output<typeof artifact>[] = [];
  for await (const chunk of call.deps.api.readArtifacts(call.caller, request)) {
    if (!chunk.ok) return problemResponse(chunk.error);
    const { path, sizeBytes, executable } = chunk.value;
    artifacts.push({ path, sizeBytes, executable });
  }
  return json({ artifacts });
}

async function file(call: Call): Promise<Response> {
  const query = validate(QUERY, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const request = { jobId: call.id, attempt: query.value.attempt, path: call.path };
  let isFile = false;
  for await (const head of call.deps.api.readArtifacts(call.caller, { ...request, list: true })) {
    if (!head.ok) return problemResponse(head.error);
    isFile = head.value.path === storedPath(call.path);
    if (!isFile) return problemResponse(invalid("path: is a directory"));
  }
  // The list leaves out links and empty directories.
  if (!isFile) {
    return problemResponse(invalid("path: is not a regular file", `nl cp ${call.id}: DIR`));
  }
  const reading = call.deps.api.readArtifacts(call.caller, { ...request, list: false });
  const chunks = await begin(call, reading);
  if (!chunks.ok) return problemResponse(chunks.error);
  call.lastsLong();
  const bytes = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks.value) {
      // Abort the connection, so that the client cannot mistake a partial file for a complete one.
      if (!chunk.ok) throw new Error(chunk.error.message);
      if (chunk.value.data.length > 0) yield asBuffer(chunk.value.data);
    }
  };
  const headers = downloadHeaders(call.path);
  return new Response(streamOf(bytes()), { headers });
}
