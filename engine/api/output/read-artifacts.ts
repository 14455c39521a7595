import {
  type ArtifactPiece as ChunkMessage,
  JobsService,
  type ReadArtifactsRequest,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { unpackFiles } from "../../blobs/formats/files-pack.ts";
import { asBuffer } from "../../lib/as-buffer.ts";
import { InvariantError } from "../../lib/assert.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { attemptId, isJobId } from "../../model/ids.ts";
import type { ArtifactChunk, ArtifactRequest } from "../../platform/artifact-reader.ts";
import { hasCollectedFiles } from "../../state/blobs/attempt-data.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { notAnId, resolveJob } from "../jobs/resolve-job.ts";
import { type Caller, rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { fromStore, fromTaskHost, isHeld } from "./output-holders.ts";
import type { HeldHere } from "./output-source.ts";

type Reader = Caller & { readonly signal: AbortSignal };
type Chunks = AsyncGenerator<Result<ChunkMessage, NlError>>;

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
  const wanted = { path: storedPath(request.path), list: request.list, signal: caller.signal };
  let isThere = request.path === "";
  for await (const chunk of artifactsOf(context, attempt.value, wanted)) {
    isThere = true;
    // A client that knows only regular files would write a link as an empty one.
    if (chunk.ok && chunk.value.kind !== undefined && !request.allKinds) continue;
    yield chunk.ok ? ok(message(chunk.value)) : chunk;
  }
  if (!isThere) yield err(noArtifact(job.value, request.path));
}

/** Reads from the store, or from the task host if the files are not in the store yet. */
export async function* artifactsOf(
  context: ApiContext,
  attempt: Attempt,
  { signal, ...wanted }: Omit<ArtifactRequest, "attemptId"> & { readonly signal: AbortSignal },
): AsyncGenerator<Result<ArtifactChunk, NlError>> {
  const { view } = context.replica;
  const blob = view.blobs.of(attempt.id, "files");
  if (!hasCollectedFiles(view, attempt) || blob?.sizeBytes === 0) return;
  if (isHeld(context, blob))
    return yield* fromStore(context, blob, (pack) => unpackFiles(pack, wanted));
  if (view.blobs.of(attempt.id, "files") !== undefined) return yield err(noCopy(view, attempt));
  const request = { ...wanted, attemptId: attempt.id };
  let sent = 0;
  const chunks = fromTaskHost(context, attempt, (source) =>
    from(
      sent,
      source === null
        ? here(context, request)
        : context.outputLink.readArtifacts({ ...request, source, signal }),
    ),
  );
  for await (const chunk of chunks) {
    sent += 1;
    yield chunk;
  }
}

/** `Worker.ReadLocalArtifacts`: serves artifacts stored on this machine to another node. */
export async function* readLocalArtifacts(
  context: HeldHere,
  { jobId, attempt, path, list, allKinds }: ReadArtifactsRequest,
): Chunks {
  if (!isJobId(jobId)) return yield err(notAnId(jobId));
  for await (const chunk of here(context, { attemptId: attemptId(jobId, attempt), path, list })) {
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
    yield failWith("not_found", `${what} on node ${context.nodeId}`, String(error));
  }
}

/** A copy has the same chunks in the same order, so reading resumes where the first node failed. */
async function* from<T>(position: number, chunks: AsyncIterable<Result<T, NlError>>) {
  let count = 0;
  for await (const chunk of chunks) {
    count += 1;
    if (count > position || !chunk.ok) yield chunk;
  }
}

/** Artifacts are collected when an attempt finishes. */
export function endedAttempt(
  view: ClusterView,
  job: Job,
  number: number,
): Result<Attempt, NlError> {
  const attempts = view.attemptsOf(job.id);
  const isWanted = (one: Attempt): boolean => number === 0 || one.number === number;
  const found = attempts.findLast((one) => one.state === "exited" && isWanted(one));
  if (found !== undefined) return ok(found);
  const what = number === 0 ? `no attempt of job ${job.id}` : `attempt ${number} of job ${job.id}`;
  const sentence =
    `${what} has ${number === 0 ? "" : "not "}finished: artifacts are collected when an ` +
    "attempt finishes";
  return failWith("wrong_state", sentence, `nl wait ${job.id}`);
}

/** The path as it is stored. */
export const storedPath = (path: string): string =>
  path.replace(/^(\.\/)+/, "").replace(/\/+$/, "");

const message = (chunk: ArtifactChunk): ChunkMessage => ({ ...chunk, data: asBuffer(chunk.data) });

const noArtifact = (job: Job, path: string): NlError =>
  nlError("not_found", `job ${job.id} has no artifact ${path}`, `nl cp --ls ${job.id}:`);

function noCopy(view: ClusterView, { id, jobId }: Attempt): NlError {
  const isTrimmed = view.blobs.of(id, "files")?.isTrimmed;
  const why = isTrimmed
    ? "were deleted to free disk space"
    : "are lost: no node of the cluster has a copy";
  return nlError("not_found", `the artifacts of attempt ${id} ${why}`, `nl rerun ${jobId}`);
}
