import { readElements } from "./elements.ts";
import { JobError, NlError } from "./errors.ts";
import type { CallOptions, JobDocument, MapOptions, Outcome, RunOptions } from "./index.d.ts";
import { cancelJob, upload, waitJob } from "./jobs.ts";
import { NoteWarnings } from "./notes.ts";
import { fetchOutcome, type Reading } from "./outcome.ts";
import type { Servers } from "./servers.ts";

/** A longer list is uploaded, because it would not fit in the job with its other fields. */
const INLINE_ITEMS_BYTES_MAX = 32 * 1024;
const CANCEL_MILLIS = 5_000;
const STDERR_TAIL_LINES = 5;

export async function runJob(servers: Servers, job: JobDocument, options: RunOptions) {
  if (job.array !== undefined) {
    throw new NlError("invalid_argument", "run cannot return the output of an array", "use map");
  }
  const outcome = await supervised(servers, { job, options }, async (id, reading) =>
    fetchOutcome(servers, await waitJob(servers, id, options), reading),
  );
  if (options.check !== false) requireSuccess([outcome]);
  return outcome;
}

export async function mapItems(
  servers: Servers,
  { items, job }: { readonly items: Iterable<string | number>; readonly job: JobDocument },
  options: MapOptions,
): Promise<Outcome[]> {
  if (job.array !== undefined) {
    throw new NlError("invalid_argument", "the job of map cannot have an array", "use maxParallel");
  }
  const texts = textsOf(items);
  if (texts.length === 0) return [];
  const array = {
    ...(await listOf(servers, texts, options)),
    max_parallel: options.maxParallel ?? 0,
  };
  const outcomes = await supervised(servers, { job: { ...job, array }, options }, (id, reading) =>
    readElements(servers, { id, count: texts.length }, reading),
  );
  if (options.check !== false) requireSuccess(outcomes);
  return outcomes;
}

function textsOf(items: Iterable<string | number>): readonly string[] {
  // A string is iterable too, but nobody means its characters.
  if (typeof items === "string") throw new NlError("invalid_argument", "items must be a list");
  return Array.from(items, (item, at) => {
    // Neither NUL nor half of a surrogate pair can be in an environment variable.
    if (typeof item === "string" ? !/[\0\p{Cs}]/u.test(item) : Number.isFinite(item)) {
      return `${item}`;
    }
    const message = `item ${at} must be a number, or valid text without NUL`;
    throw new NlError("invalid_argument", message, "use JSON.stringify for other values");
  });
}

async function listOf(servers: Servers, items: readonly string[], options: CallOptions) {
  if (Buffer.byteLength(JSON.stringify(items)) <= INLINE_ITEMS_BYTES_MAX) return { items };
  const hash = await upload(servers, Buffer.from(`${items.join("\0")}\0`), options);
  return { count: items.length, items_hash: hash };
}

/** Submits a job for `collect`, and cancels it if the caller aborts. */
async function supervised<T>(
  servers: Servers,
  { job, options }: { readonly job: JobDocument; readonly options: RunOptions },
  collect: (id: string, reading: Reading) => Promise<T>,
): Promise<T> {
  options.signal?.throwIfAborted();
  // An aborted submission could leave a job whose id is unknown.
  const id = await servers.create("/v1/jobs", job, { idempotencyKey: options.idempotencyKey });
  // Without the check, the caller examines the outcomes itself.
  const warnings = options.check === false ? null : new NoteWarnings();
  try {
    return await collect(id, { signal: options.signal, warnings });
  } catch (error) {
    if (options.signal?.aborted) {
      // The caller gets the reason of the abort, even if the cluster cannot be reached.
      await cancelJob(servers, id, { signal: AbortSignal.timeout(CANCEL_MILLIS) }).catch(() => {});
    } else if (error instanceof NlError) {
      throw new NlError(error.code, `job ${id}: ${error.message}`, error.hint);
    }
    throw error;
  } finally {
    warnings?.end();
  }
}

function requireSuccess(outcomes: readonly Outcome[]): void {
  const failed = outcomes.filter((one) => one.state !== "completed" || one.missingBytes > 0);
  const [first] = failed;
  if (first === undefined) return;
  const count =
    outcomes.length === 1 ? "" : `${failed.length} of ${outcomes.length} items failed; `;
  throw new JobError(`${count}job ${first.id} ${describeFailure(first)}`, outcomes);
}

function describeFailure({
  state,
  exitCode,
  reason,
  stderr,
  missingBytes,
  notes,
}: Outcome): string {
  if (state === "completed")
    return `completed, but ${missingBytes} bytes of its output are missing`;
  const cause = exitCode === null ? reason : `${reason}, exit code ${exitCode}`;
  const lines = stderr.trimEnd().split("\n").slice(-STDERR_TAIL_LINES);
  const hints = notes.filter((note) => note.startsWith("hint: "));
  return [`${state} (${cause})`, ...lines, ...hints].join("\n").trimEnd();
}
