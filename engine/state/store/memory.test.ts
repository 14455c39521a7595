import { heapSize } from "bun:jsc";
import { expect, test } from "bun:test";
import { runsTier } from "../../../tests/support/tier.ts";
import { mintJobId } from "../../model/ids.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { specWith, TestCluster } from "../testing/test-cluster.ts";

const JOBS = runsTier("ci") ? 100_000 : 25_000;
const WARM_UP_JOBS = 5_000;
const BATCH = 500;
const BYTES_MAX = 500;

/** A fixed sequence, so that the measurement is repeatable. */
function sequence(): (below: number) => number {
  let state = 42;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    // The high bits: the low ones of this generator repeat after a few thousand draws.
    return Math.floor((state / 2 ** 32) * below);
  };
}

function heapBytes(): number {
  Bun.gc(true);
  return heapSize();
}

function clusterWithJobs(count: number): TestCluster {
  const cluster = new TestCluster();
  const random = sequence();
  for (let first = 0; first < count; first += BATCH) {
    const jobs = Array.from({ length: BATCH }, (_, i) => ({
      jobId: mintJobId(random),
      spec: encodeSpec(specWith({ command: ["sh", "-ec", `echo ${first + i}`] })),
    }));
    cluster.change({ kind: "submit-jobs", jobs });
    cluster.entries.length = 0;
  }
  return cluster;
}

test(`a pending job with a unique spec uses at most ${BYTES_MAX} B at ${JOBS} jobs`, () => {
  // The heap also holds compiled code, of which earlier test files may or may not have made some.
  const warmedUp = clusterWithJobs(WARM_UP_JOBS);
  const before = heapBytes();

  const cluster = clusterWithJobs(JOBS);

  const bytesPerJob = Math.round((heapBytes() - before) / JOBS);
  // Both are used here, so that neither is collected during the measurement.
  expect([warmedUp, cluster].map(({ state }) => state.counts.pending)).toEqual([
    WARM_UP_JOBS,
    JOBS,
  ]);
  expect(bytesPerJob).toBeLessThanOrEqual(BYTES_MAX);
});
