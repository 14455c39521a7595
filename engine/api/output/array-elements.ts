import type { FinishedElement } from "../../../proto/gen/nl/v1/calls.ts";
import {
  type Job,
  JobsService,
  ListJobsRequest,
  type OutputChunk,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { includedOutput } from "../../model/jobs/included-output.ts";
import { indexesOf } from "../../state/jobs/element-id.ts";
import { type Call, callApi } from "../http/route.ts";
import { isDenial } from "../pipeline/admit-caller.ts";
import { elementBatches } from "./element-batches.ts";

export type Element = {
  /** `ARRAY/INDEX` */
  readonly id: string;
  readonly index: number;
  /** Differs from the index in an array that runs only some indexes. */
  readonly position: number;
  /** `not-started` for an element that never ran; empty if nothing is known about it. */
  readonly outcome: string;
  readonly mayHaveOutput: boolean;
  /** Its whole output, if that came with it. */
  readonly chunks?: readonly OutputChunk[] | undefined;
};

type Range = { readonly follow: boolean; readonly from: number; readonly withOutput?: boolean };

export type MissingElement = { readonly element: number; readonly reason: string };

export const NOT_STARTED = "not-started";

const READS_MAX = 8;
/** Uncreated elements need no I/O, so a long run of them would block the event loop. */
const UNCREATED_PER_TURN = 500;
/** Of a response that is assembled in memory. */
const COLLECTED_BYTES_MAX = 32 * 1024 * 1024;
const NAMED_MAX = 5;

export const isWholeArray = (job: Job): boolean =>
  job.array === "" && job.spec?.array !== undefined;

export async function findJob(call: Call): Promise<Result<Job, NlError>> {
  const found = await callApi(call, JobsService.getJob, { jobId: call.id, stale: false });
  if (!found.ok) return found;
  const { job } = found.value;
  return job === undefined ? failWith("not_found", `job ${call.id} not found`) : ok(job);
}

/** Every element from a position on, in order, also one that was deleted or never created. */
export async function* arrayElements(
  call: Call,
  array: Job,
  range: Range,
): AsyncGenerator<Result<Element, NlError>> {
  const { follow, from } = range;
  const mayFollow = follow && !isAmended(call, array);
  const rejection =
    (await rejectReader(call, array)) ?? (mayFollow ? null : rejectUnfinished(array));
  if (rejection !== null) return yield err(rejection);
  if (!isAmended(call, array)) return yield* ownElements(call, array, range);
  const latest = await latestElements(call, array);
  yield* latest.ok ? latest.value.slice(from).map(ok) : [latest];
}

/** A name has selected a rerun of some elements, and means the latest run of every element. */
export const isAmended = ({ wholeJobId }: Call, { id }: Job): boolean =>
  Boolean(wholeJobId) && wholeJobId !== id;

export async function latestElements(call: Call, array: Job): Promise<Result<Element[], NlError>> {
  const whole = await findJob({ ...call, id: call.wholeJobId ?? array.id });
  if (!whole.ok) return whole;
  const stored = new Map<number, Job>();
  const filter = ListJobsRequest.fromPartial({ array: array.id, latestRuns: true, limit: 1_000 });
  do {
    const page = await callApi(call, JobsService.listJobs, filter);
    if (!page.ok) return page;
    for (const job of page.value.jobs) stored.set(job.arrayIndex, job);
    filter.cursor = page.value.nextCursor;
  } while (filter.cursor !== "");
  const own = indexesOf(whole.value.spec?.array ?? { count: 0, only: [] });
  const indexes = [...new Set([...own, ...stored.keys()])].sort((a, b) => a - b);
  return ok(
    indexes.map((index, position) => {
      // The latest array has no such element either, so an older one does not take its place.
      const { array: id = array.id, state: outcome = "" } = stored.get(index) ?? {};
      return { id: `${id}/${index}`, index, position, outcome, mayHaveOutput: true };
    }),
  );
}

async function* ownElements(
  call: Call,
  array: Job,
  { from, withOutput }: Range,
): AsyncGenerator<Result<Element, NlError>> {
  let position = from;
  const request = { jobId: array.id, next: from, inOrder: true, withOutput };
  for await (const batch of elementBatches(call, request)) {
    if (!batch.ok) return yield batch;
    for (const one of batch.value.elements) yield ok(finishedElement(array, one, position++));
  }
  if (call.caller.signal.aborted) return;
  yield* uncreatedElements({ ...call, id: array.id }, position);
}

/** Authorizes a request that may end without reading any of the job's data. */
export async function rejectReader(
  { deps, caller }: Call,
  { id: jobId }: Job,
): Promise<NlError | null> {
  const request = { jobId, attempt: 0, path: "", list: true };
  for await (const first of deps.api.readArtifacts(caller, request)) {
    return !first.ok && isDenial(first.error) ? first.error : null;
  }
  return null;
}

const rejectUnfinished = ({ id, finishedAt }: Job): NlError | null =>
  finishedAt > 0
    ? null
    : nlError("wrong_state", `array ${id} has not finished`, `wait for it: /v1/jobs/${id}/wait`);

function finishedElement(array: Job, finished: FinishedElement, position: number): Element {
  const { arrayIndex: index = 0, state = "", startedAt = 0 } = finished.job ?? {};
  const outcome = startedAt === 0 && !finished.hasOutput ? NOT_STARTED : state;
  const mayHaveOutput = finished.hasOutput || outcome !== "completed";
  const chunks = includedOutput(finished);
  return { id: `${array.id}/${index}`, index, position, outcome, mayHaveOutput, chunks };
}

/** The array is read again, because it may have received its items while it was followed. */
async function* uncreatedElements(
  call: Call,
  from: number,
): AsyncGenerator<Result<Element, NlError>> {
  const array = await findJob(call);
  if (!array.ok) return yield array;
  const { id, spec, state } = array.value;
  const indexes = spec?.array === undefined ? [] : indexesOf(spec.array);
  if (indexes.length === 0 && state !== "completed") {
    const message = `array ${id} ended before it had any elements`;
    return yield failWith("wrong_state", message, `nl explain ${id}`);
  }
  for (const [offset, index] of indexes.slice(from).entries()) {
    const position = from + offset;
    if (offset % UNCREATED_PER_TURN === 0) {
      await new Promise<void>((resume) => call.deps.platform.timers.soon(resume));
    }
    yield ok({ id: `${id}/${index}`, index, position, outcome: NOT_STARTED, mayHaveOutput: true });
  }
}

/** Any other error, such as an unreachable node, may pass, and so fails the whole request. */
export const isPermanent = ({ code }: NlError): boolean =>
  code === "not_found" || code === "expired" || code === "wrong_state";

type Collecting<T> = {
  readonly read: (element: Element) => Promise<Result<T, NlError>>;
  /** Report the missing elements in the response, instead of failing. */
  readonly partial: boolean;
};

type Collected<T> = {
  /** By position; null for a missing element. */
  readonly values: readonly (T | null)[];
  readonly missing: readonly MissingElement[];
};

/** Reads a value from each element of a finished array. Only a completed element has one. */
export async function collectElements<T>(
  call: Call,
  array: Job,
  { read, partial }: Collecting<T>,
): Promise<Result<Collected<T>, NlError>> {
  call.lastsLong();
  const elements = arrayElements(call, array, { follow: false, from: 0 });
  const [values, missing]: [(T | null)[], MissingElement[]] = [[], []];
  let bytes = 0;
  const collect = async (element: Element): Promise<NlError | null> => {
    const { index, position, outcome } = element;
    const value = outcome === "completed" ? await read(element) : notCompleted(outcome);
    values[position] = value.ok ? value.value : null;
    bytes += JSON.stringify(values[position]).length;
    if (value.ok) return bytes > COLLECTED_BYTES_MAX ? tooLarge(array) : null;
    missing.push({ element: index, reason: value.error.message });
    return isPermanent(value.error) ? null : value.error;
  };
  // Returning from one loop ends the generator, and with it the other loops.
  const work = async (): Promise<NlError | null> => {
    for await (const element of elements) {
      const error = element.ok ? await collect(element.value) : element.error;
      if (error !== null) return error;
    }
    return null;
  };
  const errors = await Promise.all(Array.from({ length: READS_MAX }, work));
  missing.sort((a, b) => a.element - b.element);
  const error =
    errors.find((one) => one !== null) ?? (partial ? null : rejectMissing(array, missing));
  return error === null ? ok({ values, missing }) : err(error);
}

const notCompleted = (outcome: string): Result<never, NlError> =>
  failWith("wrong_state", outcome || "deleted");

const tooLarge = ({ id }: Job): NlError =>
  nlError(
    "too_large",
    `the response for array ${id} would be larger than ${COLLECTED_BYTES_MAX} bytes`,
    `read each element by its id, such as ${id}%2F0`,
  );

function rejectMissing({ id }: Job, missing: readonly MissingElement[]): NlError | null {
  if (missing.length === 0) return null;
  const named = missing.slice(0, NAMED_MAX).map(({ element, reason }) => `${element} (${reason})`);
  const more = missing.length > NAMED_MAX ? ` and ${missing.length - NAMED_MAX} more` : "";
  const message = `array ${id} lacks these elements: ${named.join(", ")}${more}`;
  return nlError("wrong_state", message, "to get the others, add ?partial");
}
