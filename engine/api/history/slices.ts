import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isDebugJob } from "../debug/debug-mark.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining } from "../pipeline/errors.ts";

/** A long computation that yields wherever the event loop should get a turn. */
export type Sliced<T> = Generator<void, T>;

export type SliceCaller = Pick<Caller, "principal" | "deadlineMillis">;

/** The job and attempt records read between two pauses: a few milliseconds of work. */
export const SLICE_RECORDS = 2_000;

/**
 * Visits the jobs newest first, until `visit` returns false. The state changes during a pause, so
 * each slice finds its position again: a job is visited at most once, as it is at that moment.
 * Debug jobs have no history, and are skipped.
 */
export function* scanJobs(view: ClusterView, visit: (job: Job) => boolean): Sliced<void> {
  for (let last = scanSlice(view.newestFirst(), visit); last !== null;) {
    yield;
    last = scanSlice(view.newestFirst(last), visit);
  }
}

/** Returns the job after which the scan continues, or null at its end. */
function scanSlice(jobs: Iterable<Job>, visit: (job: Job) => boolean): Job | null {
  let records = 0;
  for (const job of jobs) {
    if (!isDebugJob(job) && !visit(job)) return null;
    records += recordCount(job);
    if (records >= SLICE_RECORDS) return job;
  }
  return null;
}

/** The job itself describes its only attempt. */
export const recordCount = ({ run }: Job): number => Math.max(1, run?.attempt ?? 0);

/** `items.map(convert)`, with a pause after each `SLICE_RECORDS` of their `cost`. */
export function* mapInSlices<T, R>(
  items: Iterable<T>,
  cost: (item: T) => number,
  convert: (item: T) => R,
): Sliced<R[]> {
  const results: R[] = [];
  let records = 0;
  for (const item of items) {
    results.push(convert(item));
    records += cost(item);
    if (records < SLICE_RECORDS) continue;
    records = 0;
    yield;
  }
  return results;
}

/** The first `limit` items that pass the test, with a pause after each `SLICE_RECORDS` items. */
export function* filterInSlices<T>(
  items: Iterable<T>,
  test: (item: T) => boolean,
  limit = Infinity,
): Sliced<T[]> {
  const found: T[] = [];
  let records = 0;
  for (const item of items) {
    if (test(item) && found.push(item) >= limit) break;
    if (++records % SLICE_RECORDS === 0) yield;
  }
  return found;
}

/**
 * Runs one slice in each turn of the event loop, however many calls are in progress. Users take
 * turns, so the calls of one user slow down those of another at most by half.
 */
export function runInSlices<T>(
  context: ApiContext,
  caller: SliceCaller,
  work: Sliced<T>,
): Promise<Result<T, NlError>> {
  const { turns, platform, stopping, nodeId } = context;
  const nextSlice = async () => {
    await new Promise<void>((resume) => platform.timers.soon(resume));
    return work.next();
  };
  return turns.run(`slices of ${authorOf(caller.principal)}`, async () => {
    for (;;) {
      if (stopping.aborted) return err(draining(nodeId));
      if (platform.clock.monotonicMillis() > caller.deadlineMillis) return err(timedOut());
      const slice = await turns.run("slices", nextSlice);
      if (slice.done === true) return ok(slice.value);
    }
  });
}

const timedOut = (): NlError =>
  nlError("timed_out", "timed out reading the job records", "try again, or use another node");
