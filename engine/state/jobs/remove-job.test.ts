import { heapSize } from "bun:jsc";
import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { runsTier } from "../../../tests/support/tier.ts";
import { attemptId, type JobId } from "../../model/ids.ts";
import { overrideLimits } from "../../model/limits.ts";
import type { JobState } from "../cluster-state.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState, StateWalk } from "../snapshot/state-walk.ts";
import { ordinalOf } from "../store/pending-queue.ts";
import { job, TestCluster } from "../testing/test-cluster.ts";

const ids = (jobs: Iterable<{ readonly id: JobId }>): readonly JobId[] =>
  [...jobs].map(({ id }) => id);

/** Submits the jobs and runs each to completion in one attempt. */
function over(cluster: TestCluster, ...numbers: readonly number[]): void {
  for (const number of numbers) {
    cluster.start(number);
    cluster.finish(number, 0);
  }
}

/** Loads a snapshot and writes it again in one pass. */
function rewritten(bytes: Uint8Array): Uint8Array {
  const loaded = decodeState(bytes);
  if (!loaded.ok) throw new Error(loaded.error);
  return encodeState(loaded.value);
}

const step = fc.record({
  what: fc.constantFrom("submit", "run", "cancel", "remove", "remove", "remove"),
  number: fc.integer({ min: 1, max: 12 }),
  /** The number of records that the walk reads before this step. */
  walked: fc.nat({ max: 3 }),
});

type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

/** `model` holds the expected jobs in submission order. */
function take(cluster: TestCluster, model: Map<JobId, JobState>, { what, number }: Step): void {
  const id = job(number);
  const state = model.get(id);
  if (state === undefined && what !== "remove") {
    if (what === "run") over(cluster, number);
    else cluster.submit(number);
    model.set(id, what === "run" ? "completed" : "pending");
  } else if (state === "pending" && what === "cancel") {
    cluster.cancel(number);
    model.set(id, "cancelled");
  } else if (state !== undefined && state !== "pending" && what === "remove") {
    cluster.state.removeJob(id);
    model.delete(id);
  }
}

/** Takes a snapshot while these steps are applied between its chunks. */
function walkDuring(
  { state }: TestCluster,
  during: readonly Step[],
  happen: (one: Step) => void,
): { readonly bytes: Uint8Array; readonly keptCount: number } {
  const walk = new StateWalk(state);
  const chunks: Uint8Array[] = [];
  let keptCount = 0;
  for (const one of during) {
    const chunk = one.walked === 0 ? null : walk.next(one.walked);
    if (chunk !== null) chunks.push(chunk);
    happen(one);
    keptCount += walk.keptCount;
  }
  for (let chunk = walk.next(2); chunk !== null; chunk = walk.next(2)) chunks.push(chunk);
  return { bytes: Buffer.concat(chunks), keptCount };
}

describe("a job that is removed", () => {
  test("leaves no trace in the state, and does not affect an active walk", async () => {
    const numRuns = runsTier("ci") ? 150 : 45;
    let kept = 0;
    const before = fc.array(step, { minLength: 10, maxLength: 40 });
    const during = fc.array(step, { minLength: 10, maxLength: 60, size: "max" });
    await fc.assert(
      fc.property(before, during, (first, then) => {
        const cluster = new TestCluster({ nodes: 1 });
        const model = new Map<JobId, JobState>();
        for (const one of first) take(cluster, model, one);
        const atStart = encodeState(cluster.state);

        const { bytes, keptCount } = walkDuring(cluster, then, (one) => take(cluster, model, one));
        kept += keptCount;

        const { state } = cluster;
        expect(rewritten(bytes)).toEqual(atStart);
        expect([...state.jobs.values()].map((one) => [one.id, one.state])).toEqual([...model]);
        expect([...state.jobs.keys()]).toEqual([...model.keys()]);
        expect(ids(state.newestFirst())).toEqual([...model.keys()].reverse());
        expect(ids(state.findByPrefix("", 99)).toSorted()).toEqual([...model.keys()].toSorted());
        expect(ids(state.pending())).toEqual(
          [...model].filter(([, is]) => is === "pending").map(([id]) => id),
        );
        expect(state.jobs.size).toBe(model.size);
        expect(rewritten(encodeState(state))).toEqual(encodeState(state));
      }),
      // The count below must not depend on luck.
      { numRuns, seed: 1 },
    );
    expect(kept).toBeGreaterThan((numRuns * 10) / 3);
  });

  test("is deleted with its attempts, and frees its id", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const empty = decodeState(encodeState(cluster.state));
    over(cluster, 1);
    const attempt = cluster.newest(1);

    cluster.state.removeJob(job(1));

    expect(cluster.state.attempt(attempt.id)).toBeUndefined();
    expect(cluster.state.contents()).toMatchObject({ jobs: 0, attempts: 0 });
    expect(empty.ok && cluster.state.contents().firstKinds).toEqual([1, 0, 0]);
    expect(cluster.submit(1)).toMatchObject({ kind: "ok", existed: false });
    expect(cluster.state.attemptsOf(job(1))).toEqual([]);
  });

  test("frees capacity under the limit", () => {
    using _ = overrideLimits({ jobs: 1 });
    const cluster = new TestCluster({ nodes: 1 });
    over(cluster, 1);
    expect(cluster.submit(2)).toMatchObject({ kind: "refused" });

    cluster.state.removeJob(job(1));

    expect(cluster.submit(2)).toMatchObject({ kind: "ok" });
  });

  test("must be finished: a pending or running job cannot be removed", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.submit(1);
    cluster.start(2);

    for (const number of [1, 2]) {
      expect(() => cluster.state.removeJob(job(number))).toThrow("only a finished job is removed");
    }
  });

  test("is still a valid list cursor", () => {
    const cluster = new TestCluster({ nodes: 1 });
    for (let number = 1; number <= 6; number++) cluster.submit(number);
    const { state } = cluster;
    for (const number of [2, 5]) {
      const deleted = cluster.job(number);
      cluster.cancel(number);
      state.removeJob(deleted.id);

      const older = [1, 2, 3, 4, 5, 6].filter(
        (other) => other < number && state.jobs.has(job(other)),
      );
      expect(ids(state.newestFirst(deleted))).toEqual(older.reverse().map(job));
    }
  });

  test("does not change other jobs' ordinals, which pagination relies on", () => {
    const cluster = new TestCluster({ nodes: 1 });
    over(cluster, 1, 2, 3, 4, 5);
    for (const number of [1, 2, 4]) cluster.state.removeJob(job(number));

    const loaded = decodeState(encodeState(cluster.state));

    const jobs = loaded.ok ? [...loaded.value.jobs.values()] : [];
    expect(jobs.map(({ id, queueKey }) => [id, ordinalOf(queueKey)])).toEqual(
      [3, 5].map((number) => [job(number), ordinalOf(cluster.job(number).queueKey)]),
    );
  });
});

/** Heap growth while this many jobs are submitted, run and removed. */
function growth(jobCount: number): number {
  const kept = 5_000;
  const cluster = new TestCluster({ nodes: 1 });
  over(cluster, 0);
  const [model, attempt] = [cluster.state.jobs.get(job(0)), cluster.newest(0)];
  if (model === undefined) throw new Error("the first job is there");
  let before = 0;
  for (let number = 1; number <= jobCount; number++) {
    const jobId = job(number);
    cluster.state.addJob({ ...model, id: jobId });
    cluster.state.putAttempt({ ...attempt, jobId, id: attemptId(jobId, 1) });
    // One in a thousand is never removed.
    if (number > kept && number % 1_000 !== 0) cluster.state.removeJob(job(number - kept));
    if (number === 4 * kept) before = heapBytes();
  }
  expect(cluster.state.jobs.size).toBe(1 + kept + (jobCount - kept) / 1_000);
  return heapBytes() - before;
}

function heapBytes(): number {
  Bun.gc(true);
  return heapSize();
}

test("memory stays constant while many jobs are submitted and removed", () => {
  expect(growth(runsTier("ci") ? 300_000 : 60_000)).toBeLessThan(1024 * 1024);
});
