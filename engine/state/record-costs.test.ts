import { heapSize } from "bun:jsc";
import { afterAll, expect, test } from "bun:test";
import { runsTier } from "../../tests/support/tier.ts";
import { assert } from "../lib/assert.ts";
import { noChanges } from "../model/blobs/blob-sync.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { bindFlow } from "./flows/bind-flow.ts";
import { encodeSpec } from "./jobs/spec-codec.ts";
import { decodeState } from "./snapshot/state-loader.ts";
import { encodeState } from "./snapshot/state-walk.ts";
import { RECORD_COSTS } from "./store/record-costs.ts";
import { blobId } from "./testing/stored-data.ts";
import { job, node, reportOf, specWith, type TestCluster } from "./testing/test-cluster.ts";
import { scheduledJob, TestSchedule } from "./testing/test-schedule.ts";

const BATCH = 100;

type Load = {
  readonly batches: number;
  readonly add: (cluster: TestSchedule, first: number) => void;
};

const numbersFrom = (first: number) => Array.from({ length: BATCH }, (_, i) => first + i);

function submit(cluster: TestCluster, first: number, change: Partial<JobSpec> = {}): void {
  const jobs = numbersFrom(first).map((number) => ({
    jobId: job(number),
    spec: encodeSpec(specWith({ command: ["echo", `${number}`], ...change })),
  }));
  cluster.change({ kind: "submit-jobs", jobs });
}

/** Each job leaves output. */
function runAll(cluster: TestCluster): void {
  const { state, now } = cluster;
  const assignments = [...state.ready(now)].map(
    ({ id }) => ({ jobId: id, number: 1, nodeId: node(1), cause: "first" }) as const,
  );
  cluster.change({ kind: "assign-attempts", assignments });
  const attempts = state.liveAttempts(node(1));
  const end = { end: "exited", exitCode: 0, startedAt: now, finishedAt: now } as const;
  const used = { stdoutBytes: 6, driver: "bubblewrap", peakMemoryBytes: 2 ** 20 };
  const reports = attempts.map((attempt) => reportOf(attempt, { ...end, ...used }));
  cluster.change({ kind: "report-attempts", reports });
  const sealed = attempts.map(({ id, fence }, i) => ({
    attemptId: id,
    blobs: [{ id: blobId(1_000 * fence + i), sizeBytes: 100, content: "output" } as const],
  }));
  cluster.change({ kind: "record-blobs", ...noChanges(node(1)), sealed });
}

const LOADS: Record<string, Load> = {
  "small waiting jobs": { batches: 600, add: submit },
  "large waiting jobs": {
    batches: 4,
    add: (cluster, first) => submit(cluster, first, { env: { ROWS: "x".repeat(30_000) } }),
  },
  "finished jobs": {
    batches: 200,
    add(cluster, first) {
      submit(cluster, first);
      runAll(cluster);
    },
  },
  "deleted flows": {
    batches: 500,
    add(cluster, first) {
      const [flowNumber = 0, ...numbers] = numbersFrom(first);
      const jobs = numbers.map((n) => ({ name: `step-${n}`, jobId: job(n), spec: specWith() }));
      const flow = bindFlow({ flowId: job(flowNumber), name: "flow", jobs });
      assert(flow.ok, "the flow is valid");
      cluster.change({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
      runAll(cluster);
      cluster.change({ kind: "collect-jobs", jobIds: numbers.map(job), rule: "request" });
    },
  },
  "runs of a schedule": {
    batches: 150,
    add(cluster, first) {
      for (const number of numbersFrom(first)) cluster.fire(number);
      runAll(cluster);
    },
  },
};

function filled({ add }: Load, batches: number): TestSchedule {
  const cluster = new TestSchedule({ overlap: "allow", jobs: [scheduledJob()] });
  for (let batch = 0; batch < batches; batch++) {
    add(cluster, 1 + batch * BATCH);
    cluster.entries.length = 0;
  }
  return cluster;
}

/** A state that is collected during a later measurement would falsify it. */
const measured: unknown[] = [];
afterAll(() => void measured.splice(0));

/** Per byte of the estimate, without what waiting jobs have yet to need. */
function heapOf(create: () => TestCluster["state"]) {
  Bun.gc(true);
  const before = heapSize();
  const state = create();
  measured.push(state);
  Bun.gc(true);
  const heapBytes = heapSize() - before;
  return {
    state,
    ratio: heapBytes / (state.storedBytes - state.counts.pending * RECORD_COSTS.firstRun),
  };
}

/** Many records are needed to outweigh the noise of the heap, unless they are large. */
const loads = Object.entries(LOADS).filter(
  ([, { batches }]) => batches < 10 || runsTier("release"),
);

test.each(loads)("the estimate is close to the heap of %s", (_, load) => {
  // The first use compiles code, which is on the heap too.
  const warmedUp = decodeState(encodeState(filled(load, 2).state));

  const applied = heapOf(() => filled(load, load.batches).state);
  const snapshot = encodeState(applied.state);
  const loaded = heapOf(() => {
    const decoded = decodeState(snapshot);
    assert(decoded.ok && warmedUp.ok, "the snapshots load");
    return decoded.value;
  });

  measured.push(snapshot);
  // What earlier tests have left may be freed meanwhile, which only a large state outweighs.
  const least = runsTier("release") ? 0.7 : -Infinity;
  for (const { ratio } of [applied, loaded]) expect(ratio).toBeWithin(least, 1.4);
});
