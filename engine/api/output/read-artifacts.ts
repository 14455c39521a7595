import {
  type ArtifactPiece as ChunkMessage,
  JobsService,
  type ReadArtifactsRequest,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { unpackFiles } from "../../blobs/formats/files-pack.ts";
import { InvariantError } from "../../lib/assert.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { resultName, STDOUT_RESULT_NAME } from "../../model/files/artifact-paths.ts";
import { attemptId, isJobId } from "../../model/ids.ts";
import type { ArtifactChunk, ArtifactRequest } from "../../platform/artifact-reader.ts";
import { chunksFrom, positionAfter } from "../../platform/artifact-reader.ts";
import { liveServers } from "../../scheduler/inputs/blob-holders.ts";
import { hasCollectedFiles } from "../../state/blobs/attempt-data.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isArray } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { notAnId, resolveJob } from "../jobs/resolve-job.ts";
import type { Reader } from "../pipeline/caller.ts";
import { rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { finderFor, hiddenSecrets } from "../secrets/hidden-secrets.ts";
import { maskNames, maskResult, rejectSecretFiles } from "./mask-artifacts.ts";
import type { Results } from "./output-holders.ts";
import { fromStore, fromTaskHost, isHeld } from "./output-holders.ts";
import type { HeldHere } from "./output-source.ts";

type Chunks = AsyncGenerator<Result<ChunkMessage, NlError>>;

/** Relaying this much costs less than another connection. */
const RELAYED_BYTES = 2 * 1024 * 1024;

/** The artifacts of a job wherever it ran, through any node. */
export async function* readArtifacts(
  context: ApiContext,
  caller: Reader,
  request: ReadArtifactsRequest,
): Chunks {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return yield reading;
  const { view } = reading.value;
  const job = resolveJob(view, request.jobId);
  if (!job.ok) return yield job;
  const rejection = rejectUnlessOwner(caller, JobsService.readArtifacts.path, job.value);
  if (rejection !== null) return yield err(rejection);
  const attempt = endedAttempt(view, job.value, request.attempt);
  if (!attempt.ok) return yield attempt;
  const chunks = await chunksFor(context, caller, {
    request,
    job: job.value,
    attempt: attempt.value,
  });
  let isThere = request.path === "";
  const holderAddress = otherHolder(context, attempt.value);
  let sentBytes = 0;
  for await (const chunk of chunks) {
    if (!chunk.ok) return yield chunk;
    isThere = true;
    if (isHidden(chunk.value, job.value, request)) continue;
    sentBytes += chunk.value.data.length;
    const hint = sentBytes > RELAYED_BYTES && { holderAddress };
    yield ok({ ...message(chunk.value), attempt: attempt.value.number, ...hint });
  }
  if (!isThere) yield err(noArtifact(job.value, request.path));
}

/** The requested files, as far as they reveal no secret to the caller. */
async function chunksFor(
  context: ApiContext,
  caller: Reader,
  {
    request,
    job,
    attempt,
  }: { readonly request: ReadArtifactsRequest; readonly job: Job; readonly attempt: Attempt },
): Promise<Results<ArtifactChunk>> {
  const { list, resumeAt } = request;
  const { signal, cutOff } = caller;
  const wanted = { path: storedPath(request.path), list, resumeAt, signal, cutOff };
  const finder = await finderFor(
    context,
    hiddenSecrets({ view: context.replica.view, caller }, job, attempt),
  );
  if (!finder.ok) return [finder];
  if (finder.value === null) return artifactsOf(context, attempt, wanted);
  if (list) return maskNames(finder.value, artifactsOf(context, attempt, wanted));
  const whole = artifactsOf(context, attempt, {
    ...wanted,
    resumeAt: resumeAt && { ...resumeAt, offset: 0 },
  });
  const resultPath = storedPath(resultName(specOf(job.spec)));
  // A client that wants every kind of file makes a copy.
  const isResult = resultPath !== "" && wanted.path === resultPath && !request.allKinds;
  return chunksFrom(
    resumeAt,
    isResult ? maskResult(finder.value, whole) : rejectSecretFiles(finder.value, whole, resultPath),
  );
}

function isHidden({ kind, path }: ArtifactChunk, job: Job, request: ReadArtifactsRequest): boolean {
  // A client that knows only regular files would write a link as an empty one.
  if (kind !== undefined && !request.allKinds) return true;
  // A printed result is stored with the outputs, but is not one of them.
  return path === STDOUT_RESULT_NAME && request.path === "" && specOf(job.spec).outputs !== "";
}

/** The address of a server that has the files, unless this one does. Worker nodes serve no users. */
function otherHolder(
  { replica: { view }, nodeId }: ApiContext,
  attempt: Attempt,
): string | undefined {
  const holders = view.blobs.of(attempt.id, "files")?.holders ?? [attempt.nodeId];
  if (holders.includes(nodeId)) return undefined;
  return liveServers(view).find((server) => holders.includes(server.nodeId))?.address;
}

/** Reads from the store, or from the task host if the files are not in the store yet. */
export async function* artifactsOf(
  context: ApiContext,
  attempt: Attempt,
  {
    signal,
    cutOff,
    ...wanted
  }: Omit<ArtifactRequest, "attemptId"> & Pick<Reader, "signal" | "cutOff">,
): AsyncGenerator<Result<ArtifactChunk, NlError>> {
  if (!hasCollectedFiles(context.replica.view, attempt)) return;
  const stored = storedArtifacts(context, attempt, { ...wanted, cutOff });
  if (stored !== null) return yield* stored;
  // Undefined until the first chunk, which a caller that resumes must get even if it is empty.
  let reached: ArtifactRequest["resumeAt"];
  const rest = (): ArtifactRequest => ({
    ...wanted,
    resumeAt: reached ?? wanted.resumeAt,
    attemptId: attempt.id,
  });
  const chunks = fromTaskHost(context, attempt, (source) =>
    chunksFrom(
      reached,
      source === null
        ? here(context, rest())
        : context.outputLink.readArtifacts({ ...rest(), source, signal }),
    ),
  );
  for await (const chunk of chunks) {
    // The files may have reached the store meanwhile.
    if (!chunk.ok)
      return yield* chunksFrom(
        reached,
        storedArtifacts(context, attempt, { ...rest(), cutOff }) ?? [chunk],
      );
    reached = positionAfter(chunk.value);
    yield chunk;
  }
}

/** Null if the state knows nothing about the files yet. */
function storedArtifacts(
  context: ApiContext,
  attempt: Attempt,
  { cutOff, ...wanted }: Omit<ArtifactRequest, "attemptId"> & Pick<Reader, "cutOff">,
): Results<ArtifactChunk> | null {
  const { view } = context.replica;
  const blob = view.blobs.of(attempt.id, "files");
  if (blob === undefined) return null;
  if (blob.sizeBytes === 0) return [];
  if (!isHeld(context, blob)) return [err(noCopy(view, attempt))];
  return fromStore(context, blob, { read: (pack) => unpackFiles(pack, wanted), cutOff });
}

/** `Worker.ReadLocalArtifacts`: serves artifacts stored on this machine to another node. */
export async function* readLocalArtifacts(
  context: HeldHere,
  _caller: Reader,
  { jobId, attempt, path, list, allKinds, resumeAt }: ReadArtifactsRequest,
): Chunks {
  if (!isJobId(jobId)) return yield err(notAnId(jobId));
  const request = { attemptId: attemptId(jobId, attempt), path, list, resumeAt };
  for await (const chunk of here(context, request)) {
    if (chunk.ok && chunk.value.kind !== undefined && !allKinds) continue;
    yield chunk.ok ? ok(message(chunk.value)) : chunk;
  }
}

async function* here(
  context: HeldHere,
  request: ArtifactRequest,
): AsyncGenerator<Result<ArtifactChunk, NlError>> {
  try {
    const { tasks, data } = context;
    const chunks = data.legacyCopies.has(request.attemptId)
      ? data.legacyCopies.artifacts(request)
      : tasks.readArtifacts(request);
    for await (const chunk of chunks) yield ok(chunk);
  } catch (error) {
    if (error instanceof InvariantError) throw error;
    const what = `cannot read the artifacts of attempt ${request.attemptId}`;
    const cause = error instanceof Error ? error.message : String(error);
    yield failWith("not_found", `${what} on node ${context.nodeId}`, cause);
  }
}

/** Artifacts are collected when an attempt finishes. */
function endedAttempt(view: ClusterView, job: Job, number: number): Result<Attempt, NlError> {
  const attempts = view.attemptsOf(job.id);
  const isWanted = (one: Attempt): boolean => number === 0 || one.number === number;
  const found = attempts.findLast((one) => one.state === "exited" && isWanted(one));
  if (found !== undefined) return ok(found);
  if (isArray(job)) {
    const message = `job ${job.id} is an array: each element has its own artifacts`;
    return failWith("wrong_state", message, `use the id of an element: ${job.id}/INDEX`);
  }
  if (attempts.length === 0 && isJobFinished(job)) {
    const message = `job ${job.id} never ran, so it has no artifacts`;
    return failWith("wrong_state", message, `to see why: nl inspect ${job.id}`);
  }
  const what = number === 0 ? `no attempt of job ${job.id}` : `attempt ${number} of job ${job.id}`;
  const sentence =
    `${what} has ${number === 0 ? "" : "not "}finished: artifacts are collected when an ` +
    "attempt finishes";
  return failWith("wrong_state", sentence, `nl wait ${job.id}`);
}

/** The path as it is stored. */
export const storedPath = (path: string): string =>
  path.replace(/^(\.\/)+/, "").replace(/(?<!\/)\/+$/, "");

const message = (chunk: ArtifactChunk): ChunkMessage => ({ ...chunk, data: asBuffer(chunk.data) });

const noArtifact = (job: Job, path: string): NlError =>
  nlError("not_found", `job ${job.id} has no artifact ${path}`, `nl cp --ls ${job.id}:`);

function noCopy(view: ClusterView, { id, jobId }: Attempt): NlError {
  const isTrimmed = view.blobs.of(id, "files")?.isTrimmed;
  const why = isTrimmed
    ? "were deleted to free disk space"
    : "are lost: the last copy was damaged, or its node was removed";
  // The rerun of a scheduled job would store today's data under the old date.
  const isOfRun = isTrimmed && view.jobs.get(jobId)?.scheduled != null;
  const hint = isOfRun ? "nl help retention" : `nl rerun ${jobId}`;
  return nlError("not_found", `the artifacts of attempt ${id} ${why}`, hint);
}
