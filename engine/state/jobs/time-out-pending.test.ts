import { expect, test } from "bun:test";
import { job, TestCluster } from "../testing/test-cluster.ts";

const LIMIT = { pendingTimeoutMillis: 10_000 };

const newCluster = () => new TestCluster({ nodes: 1 });

/** The state of job 1 if the leader proposes its timeout after this long. */
function stateAfter(cluster: TestCluster, millis: number): string {
  cluster.wait(millis);
  cluster.run({ kind: "time-out-pending", jobs: [{ jobId: job(1), detail: "" }] });
  return cluster.job(1).state;
}

const WAITS: Readonly<Record<string, (cluster: TestCluster) => void>> = {
  submission: (cluster) => cluster.submit(1, LIMIT),
  "the end of its dependency": (cluster) => {
    cluster.start(2);
    cluster.submit(1, { ...LIMIT, after: [{ job: job(2), when: "success" }] });
    expect(stateAfter(cluster, 60_000)).toBe("pending");
    cluster.finish(2, 0);
  },
  "its release": (cluster) => {
    cluster.submit(1, LIMIT);
    cluster.run({ kind: "hold-job", jobId: job(1) });
    expect(stateAfter(cluster, 60_000)).toBe("pending");
    cluster.run({ kind: "release-job", jobId: job(1) });
  },
  "the loss of its node": (cluster) => {
    cluster.start(1, LIMIT);
    expect(stateAfter(cluster, 60_000)).toBe("running");
    cluster.mark(1, "lost");
    cluster.wait((cluster.job(1).run?.notBefore ?? 0) - cluster.now);
  },
};

test.each(Object.entries(WAITS))("pending_timeout counts from %s", (_, arrange) => {
  const cluster = newCluster();
  arrange(cluster);

  expect(stateAfter(cluster, 9_999)).toBe("pending");
  expect([...cluster.state.waits.overdue(cluster.now)]).toEqual([]);
  cluster.wait(1);
  expect([...cluster.state.waits.overdue(cluster.now)]).toEqual([job(1)]);
  expect(stateAfter(cluster, 0)).toBe("failed");
  expect([...cluster.state.waits.overdue(cluster.now)]).toEqual([]);
});

test("an array creates no more elements after one has timed out", () => {
  const cluster = newCluster();
  cluster.submit(1, { ...LIMIT, array: { count: 100, maxParallel: 2, items: [], only: [] } });
  cluster.wait(10_000);

  const jobs = [...cluster.state.waits.overdue(cluster.now)].map((jobId) => ({
    jobId,
    detail: "",
  }));
  cluster.run({ kind: "time-out-pending", jobs });

  const detail = "2 failed of 2; no node within pending_timeout";
  expect(cluster.job(1)).toMatchObject({ state: "failed", run: { detail } });
});
