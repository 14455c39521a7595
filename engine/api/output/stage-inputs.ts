import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { parseExactJson } from "../../lib/exact-json.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import {
  isGzip,
  isZlibError,
  paddingAfter,
  TAR_END_BYTES,
  tarHeader,
} from "../../lib/tar-header.ts";
import { type JobId, parseAttemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { resultVariable } from "../../model/variable-name.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { UPLOAD_BYTES_MAX, UPLOAD_CHUNK_BYTES } from "../../platform/upload-store.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { indexesOf } from "../../state/flows/element-id.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { predatesRestore } from "../../state/snapshot/restore-state.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { fetchUpload } from "../uploads/uploads.ts";
import { artifactsOf, endedAttempt } from "./read-artifacts.ts";

/** The output and artifacts of a dependency, and the directory in which the job finds them. */
type Input = {
  readonly directory: string;
  readonly isElement: boolean;
  readonly attempt: Attempt;
  readonly result: string;
};

/** A JSON result up to this size is also passed in the environment. */
const RESULT_BYTES_MAX = 64 * 1024;

/** Staged inputs, keyed by their sources: all elements of an array get the same inputs. */
const gathered = new Map<string, Promise<Result<StagedInputs, Failure>>>();
const GATHERED_MAX = 64;
/** A failure is cached for this long, because detecting an unresponsive node is slow. */
const FAILURE_MILLIS = 5_000;

type StagedInputs = { readonly hash: string; readonly env: JobSpec["env"] };

type Failure = { readonly why: string; readonly isLasting: boolean };

/** A retry would fail in the same way. */
class PermanentError extends Error {}

/**
 * Stages a job's inputs on this node: its uploaded directory, and the files of each dependency in
 * a directory named after it. An error is one sentence and is temporary. Inputs that are
 * permanently unavailable, or still unavailable at the start timeout, are reported as `missing` in
 * the request.
 */
export async function stageInputs(
  context: ApiContext,
  request: TaskRequest,
): Promise<Result<TaskRequest, string>> {
  const { spec } = request;
  if (spec.upload !== "") await fetchUpload(context, spec.upload).catch(() => {});
  const { jobId } = parseAttemptId(request.attemptId);
  const inputs = inputsFor(context.replica.view, jobId);
  if (inputs.length === 0) return ok(request);
  if (await isUploadLost(context, jobId, spec.upload)) {
    return ok({ ...request, missing: "its upload was not restored: submit the job again" });
  }
  const key = [spec.upload, ...inputs.map(({ attempt }) => attempt.id)].join(" ");
  const staged = await shared(context, key, () => gather(context, spec.upload, inputs));
  if (!staged.ok) {
    const { why, isLasting } = staged.error;
    return isLasting || isLate(context, request) ? ok({ ...request, missing: why }) : err(why);
  }
  const { hash: upload, env } = staged.value;
  return ok({ ...request, spec: { ...spec, upload, env: { ...spec.env, ...env } } });
}

/** A restore puts the uploads that it has on every server, so waiting would not bring this one. */
async function isUploadLost(context: ApiContext, jobId: JobId, hash: string): Promise<boolean> {
  const { view } = context.replica;
  const job = view.jobs.get(jobId);
  if (hash === "" || job === undefined || !predatesRestore(view, job.submittedIndex)) return false;
  return (await context.uploads.read(hash, 0)) === null;
}

function isLate({ replica }: ApiContext, { attemptId, spec }: TaskRequest): boolean {
  const assignedAt = replica.view.attempt(attemptId)?.assignedAt ?? replica.time();
  return replica.time() - assignedAt >= spec.startTimeoutMillis;
}

/** Staged once for all jobs with the same inputs, and again if garbage collection removed them. */
async function shared(
  context: ApiContext,
  key: string,
  gatherAll: () => Promise<Result<StagedInputs, Failure>>,
): Promise<Result<StagedInputs, Failure>> {
  const known = gathered.get(key);
  if (known === undefined) {
    const gathering = gatherAll();
    remember(key, gathering);
    const staged = await gathering;
    if (!staged.ok) {
      context.platform.timers.after(FAILURE_MILLIS, () => {
        if (gathered.get(key) === gathering) gathered.delete(key);
      });
    }
    return staged;
  }
  const staged = await known;
  if (!staged.ok || (await context.uploads.read(staged.value.hash, 0)) !== null) return staged;
  if (gathered.get(key) === known) gathered.delete(key);
  return shared(context, key, gatherAll);
}

function remember(key: string, staged: Promise<Result<StagedInputs, Failure>>): void {
  gathered.set(key, staged);
  for (const oldest of gathered.keys()) {
    if (gathered.size <= GATHERED_MAX) return;
    gathered.delete(oldest);
  }
}

/** Only dependencies of the same user count: the files of other users' jobs are private. */
function inputsFor(view: ClusterView, id: JobId): readonly Input[] {
  const job = view.jobs.get(id);
  if (job === undefined) return [];
  const inputs = specOf(job.spec).after.flatMap((dependency) => {
    const before = view.jobs.get(dependency.job as JobId);
    return before !== undefined && mayAccess(job, before)
      ? runsOf(view, before).flatMap((run) => inputsOf(view, run))
      : [];
  });
  // A rerun element comes after the original, and replaces it.
  const last = new Map(inputs.map((input) => [input.directory, input]));
  return inputs.filter((one) => !one.isElement || last.get(one.directory) === one);
}

/** Includes completed reruns. For a single job, only the last run counts. */
function runsOf(view: ClusterView, job: Job): readonly Job[] {
  const again = view
    .rerunsOf(job.id)
    .filter((run) => mayAccess(job, run) && run.state === "completed");
  return specOf(job.spec).array === null ? [job, ...again].slice(-1) : [job, ...again];
}

function inputsOf(view: ClusterView, job: Job): readonly Input[] {
  const { name, artifacts, array, result } = specOf(job.spec);
  if (artifacts.length === 0 && result === "") return [];
  const directory = name.replaceAll("/", "-") || job.id;
  if (array === null) return inputOf(view, job, { directory, result, isElement: false });
  return indexesOf(array).flatMap((index) => {
    const element = view.element(job.id, index);
    const place = { directory: `${directory}/${index}`, result: "", isElement: true };
    return element === undefined ? [] : inputOf(view, element, place);
  });
}

function inputOf(view: ClusterView, job: Job, place: Omit<Input, "attempt">): readonly Input[] {
  const attempt = endedAttempt(view, job, 0);
  return attempt.ok ? [{ ...place, attempt: attempt.value }] : [];
}

/** Builds one archive of all inputs, on disk first, because an upload is named by its hash. */
async function gather(
  context: ApiContext,
  upload: string,
  inputs: readonly Input[],
): Promise<Result<StagedInputs, Failure>> {
  try {
    const directory = await mkdtemp(join(tmpdir(), "nl-goods-"));
    try {
      return ok(await gatherIn(context, { directory, upload, inputs }));
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  } catch (cause) {
    const why = `after: ${cause instanceof Error ? cause.message : String(cause)}`;
    return err({ why, isLasting: cause instanceof PermanentError });
  }
}

type Staging = {
  readonly directory: string;
  readonly upload: string;
  readonly inputs: readonly Input[];
};

async function gatherIn(
  context: ApiContext,
  { directory, upload, inputs }: Staging,
): Promise<StagedInputs> {
  const file = await open(join(directory, "goods.tar"), "w+", 0o600);
  try {
    const hasher = new Bun.CryptoHasher("sha256");
    let totalBytes = 0;
    const write = async (bytes: Uint8Array): Promise<void> => {
      totalBytes += bytes.length;
      if (totalBytes > UPLOAD_BYTES_MAX) {
        throw new PermanentError("the results and artifacts of its dependencies exceed 1 GiB");
      }
      hasher.update(bytes);
      await file.appendFile(bytes);
    };
    await writeUpload(context, upload, write);
    const env: Record<string, string> = {};
    for (const input of inputs) Object.assign(env, await writeInput(context, input, write));
    await write(Buffer.alloc(TAR_END_BYTES));
    const hash = hasher.digest("hex");
    for (let offset = 0; offset < totalBytes; offset += UPLOAD_CHUNK_BYTES) {
      const buffer = Buffer.alloc(Math.min(UPLOAD_CHUNK_BYTES, totalBytes - offset));
      await file.read(buffer, 0, buffer.length, offset);
      const taken = await context.uploads.put({ hash, totalBytes, offset, data: buffer });
      if (!taken.ok) throw new Error(taken.error.message);
      if (taken.value.complete) break;
    }
    return { hash, env };
  } finally {
    await file.close();
  }
}

type Write = (bytes: Uint8Array) => Promise<void>;

/** As an uncompressed tar. The task host reads on past its end marker, where the inputs follow. */
async function writeUpload(context: ApiContext, hash: string, write: Write): Promise<void> {
  if (hash === "") return;
  const first = await context.uploads.read(hash, 0);
  const chunks = chunksOf(context, hash);
  const isCompressed = first !== null && isGzip(first.data);
  let bytes = 0;
  try {
    for await (const chunk of isCompressed ? gunzipped(chunks) : chunks) {
      await write(chunk);
      bytes += chunk.length;
    }
  } catch (error) {
    if (!isZlibError(error)) throw error;
    throw new PermanentError(`its upload is invalid gzip data (${error.message})`);
  }
  await write(Buffer.alloc(paddingAfter(bytes)));
}

async function* chunksOf({ uploads }: ApiContext, hash: string): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ; ) {
    const chunk = await uploads.read(hash, offset);
    if (chunk === null) throw new Error("its upload is no longer available on any reachable node");
    yield chunk.data;
    offset += chunk.data.length;
    if (offset >= chunk.totalBytes) return;
  }
}

const gunzipped = (chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> =>
  pipeline(Readable.from(chunks), createGunzip(), () => undefined);

/** Returns the environment variables to set, such as `NL_RESULT_BUILD` for the job `build`. */
async function writeInput(
  context: ApiContext,
  { directory, attempt, result }: Input,
  write: Write,
): Promise<JobSpec["env"]> {
  const value: Uint8Array[] = [];
  const request = { path: "", list: false, signal: context.stopping };
  let left = 0;
  for await (const found of artifactsOf(context, attempt, request)) {
    if (!found.ok) throw unread(context, { directory, attempt }, found.error.message);
    const { path, sizeBytes, offset, data } = found.value;
    if (offset === 0 && left > 0) throw new Error(`a file of ${directory} is truncated`);
    await writeChunk(directory, found.value, write);
    left = sizeBytes - offset - data.length;
    if (path === result && sizeBytes <= RESULT_BYTES_MAX) value.push(data);
  }
  return value.length === 0
    ? {}
    : { [resultVariable(directory)]: asJson(directory, Buffer.concat(value)) };
}

/** A node that has left the cluster never returns, but a rerun may be recreating its files. */
function unread(
  { replica }: ApiContext,
  { directory, attempt }: Pick<Input, "directory" | "attempt">,
  why: string,
): Error {
  const words =
    `cannot read the files of ${directory}: ${why}; ` +
    `recreate them with nl rerun ${attempt.jobId}`;
  const { view } = replica;
  const array = view.jobs.get(attempt.jobId)?.links?.array || attempt.jobId;
  const runs = [view.jobs.get(attempt.jobId) ?? [], view.rerunsOf(array)].flat();
  const isComing = runs.some((run) => !isJobFinished(run));
  // A restored cluster reuses node names, but its nodes have none of the old files.
  const isOnNode = view.nodes.has(attempt.nodeId) && !predatesRestore(view, attempt.fence);
  const mayCome = isComing || isOnNode;
  return mayCome ? new Error(words) : new PermanentError(words);
}

async function writeChunk(directory: string, chunk: ArtifactChunk, write: Write): Promise<void> {
  const { path, sizeBytes: size, executable: isExecutable, offset, data } = chunk;
  const name = `${directory}/${path.replace(/^\/+/, "")}`;
  const entry = { name, link: "", size, isExecutable, modifiedMillis: 0 };
  if (offset === 0) for (const part of tarHeader(entry)) await write(part);
  await write(data);
  if (offset + data.length === size) await write(Buffer.alloc(paddingAfter(size)));
}

/** The value as single-line JSON. */
function asJson(directory: string, bytes: Buffer): string {
  try {
    return JSON.stringify(parseExactJson(bytes));
  } catch {
    throw new PermanentError(`the result of ${directory} is not valid JSON`);
  }
}
