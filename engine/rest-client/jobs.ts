import { createHash } from "node:crypto";
import { resultName } from "../model/files/artifact-paths.ts";
import { hasCode, NlError } from "./errors.ts";
import type { Request } from "./exchange.ts";
import type { Artifact, CallOptions, Job } from "./index.d.ts";
import { type Servers, segment } from "./servers.ts";

/** How long a server holds a request that waits for a job. */
const LONG_POLL_MILLIS = 30_000;
/** How long a server may take for each element of an array. */
const ELEMENT_MILLIS = 20;
/** The slowest upload that does not time out. */
const UPLOAD_BYTES_PER_MILLI = 8;

export const jobPath = (id: string, rest = ""): string => `/v1/jobs/${segment(id)}${rest}`;

export const isFinished = ({ state }: Pick<Job, "state">): boolean =>
  state === "completed" || state === "failed" || state === "cancelled";

export async function getJob(servers: Servers, id: string, options: CallOptions): Promise<Job> {
  return (await servers.get<{ job: Job }>(jobPath(id), options)).job;
}

export async function waitJob(servers: Servers, id: string, { signal }: CallOptions): Promise<Job> {
  for (let wanted = id; ;) {
    const path = jobPath(wanted, "/wait");
    const request = { method: "GET", path, pausesMillis: LONG_POLL_MILLIS, signal } as const;
    const { job } = await servers.json<{ job: Job }>(request);
    if (isFinished(job)) return job;
    // A prefix may become ambiguous.
    wanted = job.id;
  }
}

export async function cancelJob(servers: Servers, id: string, { signal }: CallOptions) {
  try {
    await servers.json({ method: "POST", path: jobPath(id, "/cancel"), signal });
  } catch (error) {
    // This is also the response to a retry whose first try took effect.
    if (!hasCode(error, "already_over")) throw error;
  }
}

const isArray = (job: Job): boolean => Boolean(job.spec?.array) && job.array === undefined;

const reading = (path: string, job: Job, { signal }: CallOptions): Request => ({
  method: "GET",
  path,
  pausesMillis: (job.elements?.total ?? 0) * ELEMENT_MILLIS,
  signal,
});

export async function listArtifacts(servers: Servers, id: string, options: CallOptions) {
  const path = jobPath(id, "/artifacts");
  const request = reading(path, await getJob(servers, id, options), options);
  return (await servers.json<{ artifacts: readonly Artifact[] }>(request)).artifacts;
}

/** Resumes an interrupted download, unless the server is older or the file has changed. */
export async function readArtifact(
  servers: Servers,
  { id, path }: { readonly id: string; readonly path: string },
  { signal }: CallOptions,
): Promise<Buffer> {
  let chunks: Buffer[] = [];
  let [bytes, mostBytes, etag] = [0, 0, ""];
  const request = (): Request => ({
    method: "GET",
    path: jobPath(id, `/artifacts/${segment(path)}`),
    // The last byte is read again, because a range that starts at the end is an error.
    headers: etag !== "" && bytes > 1 ? { range: `bytes=${bytes - 1}-`, "if-range": etag } : {},
    signal,
    onSuccess({ statusCode, headers }) {
      bytes = statusCode === 206 ? bytes - 1 : 0;
      chunks = [Buffer.concat(chunks, bytes)];
      etag = headers.etag ?? "";
    },
  });
  // Only new data renews the time for retries, or a damaged file would be read for ever.
  async function* progress(body: AsyncIterable<Buffer>): AsyncGenerator<number> {
    for await (const chunk of body) {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes > mostBytes) yield bytes;
    }
  }
  for await (const reached of servers.stream(request, progress)) mostBytes = reached;
  return Buffer.concat(chunks);
}

export async function readResult(servers: Servers, id: string, options: CallOptions) {
  const job = await getJob(servers, id, options);
  const path = job.spec === null ? "" : resultName(job.spec);
  if (path === "") throw new NlError("wrong_state", `job ${id} has no result`, "set result: FILE");
  if (isArray(job)) {
    const results = await servers.bytes(reading(jobPath(id, "/result"), job, options));
    return JSON.parse(results.toString()) as unknown;
  }
  const text = (await readArtifact(servers, { id, path }, options)).toString();
  try {
    return JSON.parse(text) as unknown;
  } catch {
    const hint = `read it with artifact("${id}", "${path}")`;
    throw new NlError("wrong_state", `job ${id} wrote a result that is not JSON`, hint);
  }
}

export async function upload(servers: Servers, body: Uint8Array, { signal }: CallOptions) {
  if (!ArrayBuffer.isView(body)) {
    const hint = "create one with tar -cf, and pass its contents as a Uint8Array";
    throw new NlError("invalid_argument", "upload takes the bytes of a tar archive", hint);
  }
  const hash = createHash("sha256").update(body).digest("hex");
  await servers.json({
    method: "POST",
    path: `/v1/uploads/${hash}`,
    headers: { "content-type": "application/octet-stream" },
    body,
    pausesMillis: Math.ceil(body.length / UPLOAD_BYTES_PER_MILLI),
    signal,
  });
  return hash;
}
