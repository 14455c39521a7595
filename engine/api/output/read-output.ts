import {
  OutputChunk as ChunkMessage,
  JobsService,
  type ReadOutputRequest,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { firstOf, whenAborted } from "../../lib/first-of.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isFinished, isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import type { Reader } from "../pipeline/caller.ts";
import { rejectUnlessOwner } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining } from "../pipeline/errors.ts";
import { readView } from "../pipeline/read.ts";
import { finderFor, hiddenSecrets } from "../secrets/hidden-secrets.ts";
import { maskOutput } from "./mask-output.ts";
import { attemptOutput } from "./output-source.ts";

type Chunks = AsyncGenerator<Result<ChunkMessage, NlError>>;

/** The position of a reader in one job's output. */
type Cursor = {
  /** Read this attempt; 0 = the newest that has started. */
  attempt: number;
  /** True if a later attempt is acceptable too, because this one has been read. */
  orLater: boolean;
  offset: number;
  tailBytes: number;
  /** Consecutive failures to reach the node that holds a finished attempt's output. */
  failures: number;
};

const RETRY_MILLIS = 1_000;
/** Maximum tries to reach the node of a finished attempt. */
const RETRIES_MAX = 5;

/**
 * Reads a job's output through any node. With `follow` it waits for an attempt that has not
 * started; with `untilJobOver` it continues with later attempts. The last result is a chunk with
 * `complete`, or an error.
 */
export async function* readOutput(
  context: ApiContext,
  caller: Reader,
  request: ReadOutputRequest,
): Chunks {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return yield reading;
  const found = resolveJob(reading.value.view, request.jobId);
  if (!found.ok) return yield found;
  const rejection = rejectUnlessOwner(caller, JobsService.readOutput.path, found.value);
  if (rejection !== null) return yield err(rejection);
  const signal = AbortSignal.any([caller.signal, context.stopping]);
  yield* readJob({ context, caller, request, jobId: found.value.id, signal });
  if (context.stopping.aborted) yield err(draining(context.nodeId));
}

type Reading = {
  readonly context: ApiContext;
  readonly caller: Reader;
  readonly request: ReadOutputRequest;
  readonly jobId: JobId;
  readonly signal: AbortSignal;
};

async function* readJob(reading: Reading): Chunks {
  const { context, request, jobId, signal } = reading;
  const { attempt, offset, tailBytes } = request;
  const cursor: Cursor = { attempt, orLater: false, offset, tailBytes, failures: 0 };
  while (!signal.aborted) {
    const { view } = context.replica;
    const next = chooseAttempt(view, jobId, cursor);
    if (next !== undefined && hasStarted(next)) {
      if ((yield* readAttempt(reading, next, cursor)) === "ended") return;
      continue;
    }
    const job = view.jobs.get(jobId);
    if (!request.follow || !mayStillStart(job, next, cursor))
      return yield nothingThere(job, cursor);
    await context.jobChanges.next(jobId, signal);
  }
}

/** Picks the requested attempt, skipping those that ended without starting and have no output. */
function chooseAttempt(view: ClusterView, jobId: JobId, cursor: Cursor): Attempt | undefined {
  const attempts = view.attemptsOf(jobId);
  if (cursor.attempt === 0) return attempts.findLast(hasStarted) ?? attempts.at(-1);
  if (!cursor.orLater) return attempts.find((one) => one.number === cursor.attempt);
  const later = attempts.filter((one) => one.number >= cursor.attempt);
  return later.find(hasStarted) ?? later.at(-1);
}

const hasStarted = (attempt: Attempt): boolean =>
  attempt.state === "running" || (isFinished(attempt) && attempt.startedAt !== null);

function mayStillStart(
  job: Job | undefined,
  attempt: Attempt | undefined,
  cursor: Cursor,
): boolean {
  const isPast = attempt !== undefined && isFinished(attempt) && !cursor.orLater;
  return job !== undefined && !isJobFinished(job) && !(isPast && cursor.attempt !== 0);
}

function nothingThere(job: Job | undefined, cursor: Cursor): Result<ChunkMessage, NlError> {
  const ran = job?.run?.attempt ?? 0;
  if (job !== undefined && cursor.attempt > ran && !cursor.orLater) {
    return failWith(
      "not_found",
      `job ${job.id} has no attempt ${cursor.attempt} (attempts so far: ${ran})`,
      `nl inspect ${job.id} shows every attempt`,
    );
  }
  return ok(emptyChunk(cursor));
}

const emptyChunk = ({ offset, attempt }: Cursor): ChunkMessage =>
  ChunkMessage.create({ offset, attempt, complete: true });

/** Sends the output of one attempt. `ended` means that the whole read is complete. */
async function* readAttempt(
  reading: Reading,
  attempt: Attempt,
  cursor: Cursor,
): AsyncGenerator<Result<ChunkMessage, NlError>, "ended" | "again"> {
  const { context, caller } = reading;
  const { view } = context.replica;
  const job = view.jobs.get(attempt.jobId);
  if (job === undefined) return "again";
  const hidden = hiddenSecrets({ view, caller }, job, attempt);
  const finder = hidden.length === 0 ? ok(null) : await finderFor(context, hidden);
  if (!finder.ok) {
    yield finder;
    return "ended";
  }
  const wanted = readFrom(reading, attempt, cursor);
  const chunks =
    finder.value === null
      ? attemptOutput(context, wanted)
      : maskOutput(
          finder.value,
          (range) => attemptOutput(context, { ...wanted, ...range }),
          wanted,
        );
  return yield* sendChunks(reading, chunks, cursor);
}

async function* sendChunks(
  reading: Reading,
  chunks: Chunks,
  cursor: Cursor,
): AsyncGenerator<Result<ChunkMessage, NlError>, "ended" | "again"> {
  for await (const chunk of chunks) {
    if (!chunk.ok) return yield* onFailure(reading, cursor, chunk.error);
    yield* emitChunk(reading, chunk.value);
    advance(cursor, chunk.value);
    if (chunk.value.complete) return afterEnd(reading, cursor);
  }
  if (reading.signal.aborted) return "ended";
  // The source ended without a final chunk: everything available has been sent.
  yield* emitChunk(reading, emptyChunk(cursor));
  return afterEnd(reading, cursor);
}

/** True if the read continues after an attempt ends. */
const followsRetries = ({ request }: Reading): boolean => request.follow && request.untilJobOver;

function* emitChunk(
  reading: Reading,
  chunk: ChunkMessage,
): Generator<Result<ChunkMessage, NlError>> {
  if (!(followsRetries(reading) && chunk.complete)) yield ok(chunk);
  // The final chunk of an attempt reports missing output.
  else if (chunk.data.length > 0 || chunk.skippedCause !== "")
    yield ok({ ...chunk, complete: false });
}

function afterEnd(reading: Reading, cursor: Cursor): "ended" | "again" {
  return followsRetries(reading) ? goOnAfter(cursor) : "ended";
}

function readFrom(reading: Reading, attempt: Attempt, cursor: Cursor) {
  if (cursor.attempt !== 0 && cursor.attempt !== attempt.number) cursor.offset = 0;
  cursor.attempt = attempt.number;
  const { offset, tailBytes } = cursor;
  const { follow, holds } = reading.request;
  const { signal, caller } = reading;
  return { attempt, offset, tailBytes, follow, holds, signal, cutOff: caller.cutOff };
}

function advance(cursor: Cursor, chunk: ChunkMessage): void {
  cursor.offset = chunk.offset + chunk.data.length;
  cursor.tailBytes = 0;
  cursor.failures = 0;
}

function goOnAfter(cursor: Cursor): "again" {
  cursor.attempt += 1;
  cursor.orLater = true;
  cursor.offset = 0;
  cursor.failures = 0;
  return "again";
}

/**
 * A reader that follows the whole job survives the loss of an attempt's node: while the attempt is
 * unfinished the node may return, and afterwards there may be another attempt.
 */
async function* onFailure(
  reading: Reading,
  cursor: Cursor,
  error: NlError,
): AsyncGenerator<Result<ChunkMessage, NlError>, "ended" | "again"> {
  const { context, jobId, signal } = reading;
  const attempts = context.replica.view.attemptsOf(jobId);
  const attempt = attempts.find((one) => one.number === cursor.attempt);
  if (followsRetries(reading) && attempt?.state === "lost") {
    const { nodeId } = attempt;
    yield ok({ ...emptyChunk(cursor), complete: false, skippedCause: "cut-off", nodeId });
    return goOnAfter(cursor);
  }
  if (attempt === undefined || isFinished(attempt)) cursor.failures += 1;
  if (followsRetries(reading) && cursor.failures <= RETRIES_MAX) {
    const { timers } = context.platform;
    await firstOf(whenAborted(signal), (finish) => timers.after(RETRY_MILLIS, finish));
    return "again";
  }
  if (followsRetries(reading) && hasNext(context.replica.view, jobId, cursor.attempt)) {
    return goOnAfter(cursor);
  }
  yield err(error);
  return "ended";
}

/** Whether a later attempt exists or may still be created. */
function hasNext(view: ClusterView, jobId: JobId, attempt: number): boolean {
  const job = view.jobs.get(jobId);
  return job !== undefined && (!isJobFinished(job) || (job.run?.attempt ?? 0) > attempt);
}
