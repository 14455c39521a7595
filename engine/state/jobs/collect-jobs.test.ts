import { heapStats } from "bun:jsc";
import { describe, expect, test } from "bun:test";
import { runsTier } from "../../../tests/support/tier.ts";
import { overrideLimits } from "../../model/limits.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { RECORD_COSTS } from "../store/record-costs.ts";
import { job, node, specWith, TestCluster } from "../testing/test-cluster.ts";
import { encodeSpec } from "./spec-codec.ts";

const withJobs = (...numbers: readonly number[]): TestCluster => {
  const cluster = new TestCluster({ nodes: 1 });
  for (const number of numbers) {
    cluster.start(number);
    cluster.finish(number, number);
  }
  return cluster;
};

describe("a job that the leader collects", () => {
  test("leaves a tombstone with its result, and a fact", () => {
    const cluster = withJobs(1, 2);
    cluster.wait(5_000);

    const { facts } = cluster.collect(1);

    expect(cluster.state.jobs.has(job(1))).toBe(false);
    expect(cluster.state.expired(job(1))).toMatchObject({
      id: job(1),
      state: "failed",
      reason: "exit-code",
      exitCode: 1,
      rule: "room",
      removedAt: cluster.now,
    });
    expect(facts).toMatchObject([
      { kind: "record-changed", recordKind: "dead-letter", id: job(1) },
      { kind: "job-removed", jobId: job(1), attempts: 1 },
    ]);
    expect(cluster.state.expired(job(2))).toBeUndefined();
  });

  test("never runs again: the same submission is a duplicate, another spec a conflict", () => {
    const cluster = withJobs(1);
    cluster.collect(1);

    expect(cluster.submit(1)).toMatchObject({ kind: "ok", existed: true });
    expect(cluster.submit(1, { name: "other" })).toMatchObject({
      rejection: { kind: "job-conflict" },
    });
    expect(cluster.state.jobs.size).toBe(0);
  });

  test("must be finished: pending, running and unknown jobs are skipped", () => {
    const cluster = withJobs();
    cluster.submit(1);
    cluster.start(2);

    const { facts, outcomes } = cluster.collect(1, 2, 3);

    expect({ facts, outcomes: outcomes.length }).toEqual({ facts: [], outcomes: 1 });
    expect(cluster.state.jobs.size).toBe(2);
  });

  test("has its tombstone in snapshots until it is evicted", () => {
    using _ = overrideLimits({ tombstones: 4 });
    const cluster = withJobs(1, 2);
    cluster.collect(1, 2);
    const loaded = decodeState(encodeState(cluster.state));
    if (!loaded.ok) throw new Error(loaded.error);
    expect(loaded.value.expired(job(1))).toEqual(cluster.state.expired(job(1)));
    expect(loaded.value.stateHash()).toBe(cluster.state.stateHash());

    for (const number of [3, 4, 5]) {
      cluster.start(number);
      cluster.finish(number, 0);
      cluster.collect(number);
    }

    expect([1, 2, 3, 4, 5].map((number) => cluster.state.expired(job(number))?.exitCode)).toEqual([
      ...[undefined, 2, 0, 0, 0],
    ]);
  });

  test("is still a valid list cursor within its entry, also on a loaded node", () => {
    const cluster = new TestCluster({ nodes: 1 });
    const spec = encodeSpec(specWith());
    const jobs = [1, 2, 3, 4, 5, 6].map((number) => ({ jobId: job(number), spec }));
    cluster.change({ kind: "submit-jobs", jobs });
    const cursors = [2, 4, 5].map((number) => cluster.job(number));
    for (const number of [1, 2, 4, 5]) cluster.cancel(number);
    cluster.collect(1, 4, 5);
    const loaded = decodeState(encodeState(cluster.state));
    if (!loaded.ok) throw new Error(loaded.error);
    cluster.entries.length = 0;
    cluster.collect(2);

    for (const state of [cluster.state, loaded.value]) {
      const older = cursors.map((cursor) => [...state.newestFirst(cursor)].map(({ id }) => id));
      const left = state === cluster.state ? [job(3)] : [job(3), job(2)];
      expect(older).toEqual([[], left, left]);
    }
  });
});

describe("a job that a user removes", () => {
  const remove = (cluster: TestCluster, number: number) =>
    cluster.run({ kind: "remove-job", jobId: job(number) });

  test("is deleted once finished, and a retry is not an error", () => {
    const cluster = withJobs(1);
    cluster.submit(2);

    expect(remove(cluster, 1)).toMatchObject({ kind: "ok", existed: false });
    expect(remove(cluster, 1)).toMatchObject({ kind: "ok", existed: true });
    expect(remove(cluster, 2)).toMatchObject({ rejection: { kind: "not-over", state: "pending" } });
    expect(remove(cluster, 3)).toMatchObject({ rejection: { kind: "unknown-job" } });
    expect(cluster.state.expired(job(1))?.rule).toBe("request");
  });
});

test("finished jobs are listed in order of completion", () => {
  const cluster = withJobs();
  for (const number of [1, 2, 3]) cluster.start(number);
  for (const number of [2, 3, 1]) cluster.finish(number, 0);

  cluster.collect(3);

  expect([...cluster.state.finished()].map(({ id }) => id)).toEqual([job(2), job(1)]);
});

test("a spec counts towards the stored size while a job has it", () => {
  const cluster = withJobs(1, 2);

  const freed = [1, 2].map((number) => {
    const before = cluster.state.storedBytes;
    cluster.collect(number);
    return before - cluster.state.storedBytes;
  });

  const [first = 0, last = 0] = freed;
  expect(last - first).toBe(RECORD_COSTS.spec + encodeSpec(specWith()).length);
});

/** Submits, runs and collects short jobs, and measures the heap after each quarter. */
function passThrough(jobCount: number, kept: number) {
  const cluster = new TestCluster({ nodes: 1 });
  const spec = encodeSpec(specWith());
  const heapBytes: number[] = [];
  for (let first = 0; first < jobCount; first += BATCH) {
    const numbers = Array.from({ length: BATCH }, (_, i) => first + i);
    const jobs = numbers.map((number) => ({ jobId: job(number), spec }));
    cluster.change({ kind: "submit-jobs", jobs });
    const assignments = jobs.map(({ jobId }) => {
      return { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
    });
    cluster.change({ kind: "assign-attempts", assignments });
    cluster.finishAll(numbers);
    if (first >= kept) cluster.collect(...numbers.map((number) => number - kept));
    cluster.entries.length = 0;
    if ((first + BATCH) % (jobCount / 2) !== 0) continue;
    Bun.gc(true);
    const { heapSize, extraMemorySize } = heapStats();
    heapBytes.push(heapSize + extraMemorySize);
  }
  return { cluster, heapBytes };
}

const BATCH = 100;

test("memory stays constant while many times the job limit passes through", () => {
  const kept = runsTier("ci") ? 5_000 : 500;
  using _ = overrideLimits({ jobs: 2 * kept, tombstones: 2 * kept });

  const { cluster, heapBytes } = passThrough(20 * kept, kept);

  const loaded = decodeState(encodeState(cluster.state));
  expect(cluster.state.jobs.size).toBe(kept);
  expect(loaded.ok && loaded.value.contents()).toEqual(cluster.state.contents());
  const [middle = 0, last = 0] = heapBytes;
  expect(last - middle).toBeLessThan(2 * 1024 * 1024);
});
