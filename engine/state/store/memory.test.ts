import { heapStats } from "bun:jsc";
import { expect, test } from "bun:test";
import { runsTier } from "../../../tests/support/tier.ts";
import { mintJobId } from "../../model/ids.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { specWith, TestCluster } from "../testing/test-cluster.ts";

const JOBS = runsTier("ci") ? 100_000 : 25_000;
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
  return heapStats().heapSize;
}

test(`a pending job with a unique spec uses at most ${BYTES_MAX} B at ${JOBS} jobs`, () => {
  const cluster = new TestCluster();
  const random = sequence();
  const before = heapBytes();

  for (let first = 0; first < JOBS; first += BATCH) {
    const jobs = Array.from({ length: BATCH }, (_, i) => ({
      jobId: mintJobId(random),
      spec: encodeSpec(specWith({ command: ["sh", "-ec", `echo ${first + i}`] })),
    }));
    cluster.change({ kind: "submit-jobs", jobs });
    cluster.entries.length = 0;
  }

  const bytesPerJob = Math.round((heapBytes() - before) / JOBS);
  expect(cluster.state.counts.pending).toBe(JOBS);
  expect(bytesPerJob).toBeLessThanOrEqual(BYTES_MAX);
});
