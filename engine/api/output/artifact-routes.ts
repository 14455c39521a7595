import { z } from "zod";
import type { ArtifactPiece } from "../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { chunksFrom } from "../../platform/artifact-reader.ts";
import { begin } from "../http/begin.ts";
import { count, flag, invalid, queryOf, validate } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, json, type RouteDeclaration, withQuery } from "../http/route.ts";
import { orAbort, streamOf } from "../http/stream-of.ts";
import {
  collectElements,
  type Element,
  findJob,
  isAmended,
  isWholeArray,
  latestElements,
} from "./array-elements.ts";
import { downloadHeaders } from "./download-headers.ts";
import { storedPath } from "./read-artifacts.ts";

const QUERY = z.strictObject({
  attempt: count(1_000_000).default(0).describe("default: the latest finished attempt"),
});

const LIST_QUERY = QUERY.extend({
  partial: flag.default(false).describe("for an array: report missing elements instead of failing"),
});

const artifact = z
  .looseObject({
    path: z.string().describe("absolute, or relative to the job's working directory"),
    sizeBytes: z.number(),
    executable: z.boolean(),
    element: z.number().optional().describe("for an array: the index with which `path` starts"),
  })
  .meta({ id: "Artifact" });

const listing = z.looseObject({
  artifacts: z.array(artifact),
  missing: z
    .array(z.looseObject({ element: z.number(), reason: z.string() }))
    .optional()
    .describe("for an array: the elements that did not complete, or whose files are lost"),
});

export const ARTIFACT_ROUTES: readonly RouteDeclaration[] = [
  {
    route: "GET /v1/jobs/{id}/artifacts",
    operationId: "listArtifacts",
    query: LIST_QUERY,
    summary: "List a job's artifacts",
    response: { "application/json": listing },
    handle: withQuery(LIST_QUERY, list),
  },
  {
    route: "GET /v1/jobs/{id}/artifacts/{path}",
    operationId: "downloadArtifact",
    query: QUERY,
    summary: "Download an artifact",
    header: { name: "Range", description: "`bytes=N-` resumes at byte N, with status 206" },
    response: { "application/octet-stream": z.string().describe("the file's contents") },
    handle: download,
  },
];

type Artifact = z.output<typeof artifact>;

async function list(
  call: Call,
  { attempt, partial }: z.output<typeof LIST_QUERY>,
): Promise<Response> {
  const job = await findJob(call);
  if (!job.ok) return problemResponse(job.error);
  if (!isWholeArray(job.value)) {
    const own = await listFiles(call, job.value.id, attempt);
    return own.ok ? json({ artifacts: own.value }) : problemResponse(own.error);
  }
  const read = async ({ id, index }: Element): Promise<Result<Artifact[], NlError>> => {
    const own = await listFiles(call, id, attempt);
    if (!own.ok) return own;
    return ok(own.value.map((one) => ({ ...one, path: `${index}/${one.path}`, element: index })));
  };
  const all = await collectElements(call, job.value, { read, partial });
  if (!all.ok) return problemResponse(all.error);
  const { values, missing } = all.value;
  return json({ artifacts: values.flatMap((files) => files ?? []), missing });
}

async function listFiles(
  { deps, caller }: Call,
  jobId: string,
  attempt: number,
): Promise<Result<Artifact[], NlError>> {
  const request = { jobId, attempt, path: "", list: true };
  const artifacts: Artifact[] = [];
  for await (const chunk of deps.api.readArtifacts(caller, request)) {
    if (!chunk.ok) return chunk;
    const { path, sizeBytes, executable } = chunk.value;
    artifacts.push({ path, sizeBytes, executable });
  }
  return ok(artifacts);
}

/** The artifacts of an array are those of its elements, as `INDEX/PATH`. */
async function download(call: Call): Promise<Response> {
  const [, index, path] = /^(\d+)\/(.+)$/s.exec(call.path) ?? [];
  if (path === undefined) return file(call);
  const job = await findJob(call);
  if (!job.ok) return problemResponse(job.error);
  if (!isWholeArray(job.value)) return file(call);
  const latest = isAmended(call, job.value) ? await latestElements(call, job.value) : ok([]);
  if (!latest.ok) return problemResponse(latest.error);
  const element = latest.value.find((one) => one.index === Number(index));
  return file({ ...call, id: element?.id ?? `${job.value.id}/${index}`, path });
}

async function file(call: Call): Promise<Response> {
  const query = validate(QUERY, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const head = await findFile(call, query.value.attempt);
  if (!head.ok) return problemResponse(head.error);
  const { path, sizeBytes, attempt = 0, modifiedAt = 0 } = head.value;
  const etag = `"${attempt}-${sizeBytes}-${modifiedAt}"`;
  const offset = resumeOffset(call.request.headers, etag);
  if (offset > 0 && offset >= sizeBytes) {
    return new Response(null, {
      status: 416,
      headers: { "content-range": `bytes */${sizeBytes}` },
    });
  }
  const resumeAt = offset === 0 ? undefined : { path, offset };
  const wanted = { jobId: call.id, path: call.path, attempt, resumeAt, list: false };
  const reading = chunksFrom(resumeAt, call.deps.api.readArtifacts(call.caller, wanted));
  const chunks = await begin(call, reading);
  if (!chunks.ok) return problemResponse(chunks.error);
  call.lastsLong();
  const bytes = async function* (): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks.value) {
      const { data } = orAbort(chunk);
      if (data.length > 0) yield asBuffer(data);
    }
  };
  const range = resumeAt && { "content-range": `bytes ${offset}-${sizeBytes - 1}/${sizeBytes}` };
  const headers = { ...downloadHeaders(call.path), etag, ...range };
  return new Response(streamOf(bytes()), { status: range ? 206 : 200, headers });
}

async function findFile(call: Call, attempt: number): Promise<Result<ArtifactPiece, NlError>> {
  const request = { jobId: call.id, attempt, path: call.path, list: true };
  for await (const head of call.deps.api.readArtifacts(call.caller, request)) {
    const isInside = head.ok && head.value.path !== storedPath(call.path);
    return isInside ? err(invalid("path: is a directory")) : head;
  }
  // The list leaves out links and empty directories.
  return err(invalid("path: is not a regular file", `nl cp ${call.id}: DIR`));
}

/** RFC 9110 lets a server ignore a range, and only a download that resumes needs one. */
function resumeOffset(headers: Headers, etag: string): number {
  const isSameFile = (headers.get("if-range") ?? etag) === etag;
  const [, offset = 0] = /^bytes=(\d{1,15})-$/.exec(headers.get("range") ?? "") ?? [];
  return isSameFile ? Number(offset) : 0;
}
