import { expect, test } from "bun:test";
import type { UnixMillis } from "../model/ids.ts";
import { NOTHING_RAN } from "../model/run-facts.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import { node, TestCluster } from "../state/testing/test-cluster.ts";
import { decideForHost } from "./decide-for-host.ts";

const NODE = node(1);

/** The newest attempt of that job, as its host reports it. */
function held(cluster: TestCluster, number: number, change: Partial<TaskStatus> = {}): TaskStatus {
  const { id, fence } = cluster.newest(number);
  return { attemptId: id, fence, phase: "running", ...NOTHING_RAN, driver: "plain", ...change };
}

const AGENT = {
  memoryUsedBytes: 0,
  cpuUsedMillis: 0,
  lowDisk: false,
  version: "",
  waitMillis: 0,
  queued: [],
};

const decideFor = (cluster: TestCluster, tasks: readonly TaskStatus[], now: UnixMillis) => {
  const { reports, ...orders } = decideForHost(
    { nodeId: NODE, tasks, agent: null },
    cluster.state,
    now,
  );
  return { orders, reports };
};
const standIn = (cluster: TestCluster, tasks: readonly TaskStatus[]) =>
  decideFor(cluster, tasks, cluster.now);

test("a wanted task keeps running, and a cancelled one is stopped", () => {
  const cluster = new TestCluster({ nodes: 1 });
  for (const number of [1, 2]) cluster.start(number, { killGraceMillis: 70 });
  cluster.cancel(2);

  const { orders, reports } = standIn(cluster, [held(cluster, 1), held(cluster, 2)]);

  const attemptId = cluster.newest(2).id;
  expect(orders.stops).toMatchObject([{ attemptId, reason: "cancelled", graceMillis: 70 }]);
  expect([orders.declines, orders.settled, reports]).toEqual([[], [], []]);
});

test("a finished task is reported until the log has it", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1);
  const ended = held(cluster, 1, { phase: "exited", end: "exited", exitCode: 0 });

  const first = standIn(cluster, [ended]);
  cluster.change({ kind: "report-attempts", reports: first.reports });
  const second = standIn(cluster, [ended]);

  expect(cluster.job(1).state).toBe("completed");
  expect([first.orders.settled, second.orders.settled]).toEqual([[], [ended.attemptId]]);
  expect(second.reports).toEqual([]);
});

test("without an agent nothing starts, and the host must record unlisted attempts as ended", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1);
  cluster.assign(1);
  cluster.start(2);

  const { orders, reports } = standIn(cluster, []);

  const [first, second] = [cluster.newest(1), cluster.newest(2)];
  expect(orders.starts).toEqual([]);
  expect(orders.declines).toEqual([
    { attemptId: first.id, fence: first.fence, end: "drained" },
    { attemptId: second.id, fence: second.fence, end: "agent-fault" },
  ]);
  // Only the host knows whether the task exists.
  expect(reports).toEqual([]);
});

test("a worker node is ordered to start its attempts, unless it is draining", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1);
  cluster.assign(1);
  const decide = () =>
    decideForHost({ nodeId: NODE, tasks: [], agent: AGENT }, cluster.state, cluster.now);

  const working = decide();
  cluster.run({ kind: "drain-node", nodeId: NODE, deadlineMillis: 1_000, message: "" });
  const draining = decide();

  const { id: attemptId, fence } = cluster.newest(1);
  expect(working.starts).toMatchObject([{ attemptId, fence, principal: "user/alice" }]);
  expect([working.declines, draining.starts]).toEqual([[], []]);
  expect(draining.declines).toEqual([{ attemptId, fence, end: "drained" }]);
});

test("a task starts as it does on a server, and its result is kept", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1, { artifacts: ["a.txt"], result: "n.json" });
  cluster.assign(1);

  const beat = { nodeId: NODE, tasks: [], agent: AGENT };
  const { starts } = decideForHost(beat, cluster.state, cluster.now);

  expect(starts.map(({ spec }) => spec.artifacts)).toEqual([["a.txt", "n.json"]]);
});

test("a drain ends at its deadline, even without an agent", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1);
  cluster.run({ kind: "drain-node", nodeId: NODE, deadlineMillis: 1_000, message: "" });
  const tasks = [held(cluster, 1)];

  const before = decideFor(cluster, tasks, cluster.now);
  const later = (cluster.now + 1_000) as UnixMillis;
  const after = decideFor(cluster, tasks, later);

  expect(before.orders.stops).toEqual([]);
  expect(after.orders.stops).toMatchObject([{ reason: "drain" }]);
});
