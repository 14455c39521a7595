import { mkdtemp, open, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { err, ok, type Result } from "../../lib/result.ts";
import { isGzip, isZlibError, paddingAfter, TAR_END_BYTES } from "../../lib/tar-header.ts";
import { type JobId, parseAttemptId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import { UPLOAD_BYTES_MAX, UPLOAD_CHUNK_BYTES } from "../../platform/upload-store.ts";
import { predatesRestore } from "../../state/snapshot/restore-state.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { fetchUpload } from "../uploads/uploads.ts";
import { type Input, jobInputs } from "./job-inputs.ts";
import { PermanentError, type Write, writeInput } from "./write-staged-input.ts";

/** Staged inputs, keyed by their sources: all elements of an array get the same inputs. */
const gathered = new Map<string, Promise<Result<StagedInputs, Failure>>>();
const GATHERED_MAX = 64;
/** A failure is cached for this long, because detecting an unresponsive node is slow. */
const FAILURE_MILLIS = 5_000;

type StagedInputs = { readonly hash: string; readonly env: JobSpec["env"] };

type Failure = { readonly why: string; readonly isLasting: boolean };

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
  const inputs = jobInputs(context.replica.view, jobId);
  if (inputs.every(isEmpty)) return ok(request);
  if (await isUploadLost(context, jobId, spec.upload)) {
    return ok({ ...request, missing: "its upload was not restored: submit the job again" });
  }
  const key = [spec.upload, ...inputs.map(keyOf)].join("\n");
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

const isEmpty = ({ isList, parts }: Input): boolean =>
  !isList && parts.every(({ attempt, isCompleted }) => attempt === null && !isCompleted);

const keyOf = ({ directory, isRequired, parts }: Input): string =>
  [directory, isRequired, ...parts.map((part) => part.attempt?.id ?? part.isCompleted)].join(" ");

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
