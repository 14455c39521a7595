import { expect, test } from "bun:test";
import { assert } from "../lib/assert.ts";
import type { UnixMillis } from "../model/ids.ts";
import { NOTHING_RAN } from "../model/jobs/run-facts.ts";
import type { TaskRequest, TaskStatus } from "../platform/task-host.ts";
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

const IDLE_WORKER = { nodeId: NODE, tasks: [], agent: AGENT };
const TINY = { cpuMillis: 1, memoryBytes: 1, pids: 1 };

const decideFor = (cluster: TestCluster, tasks: readonly TaskStatus[], now: UnixMillis) => {
  const { reports, ...orders } = decideForHost(
    { nodeId: NODE, tasks, agent: null },
    cluster.state,
    now,
  );
  return { orders, reports };
};
const viaLeaseProxy = (cluster: TestCluster, tasks: readonly TaskStatus[]) =>
  decideFor(cluster, tasks, cluster.now);

test("a wanted task keeps running, and a cancelled one is stopped", () => {
  const cluster = new TestCluster({ nodes: 1 });
  for (const number of [1, 2]) cluster.start(number, { killGraceMillis: 70 });
  cluster.cancel(2);

  const { orders, reports } = viaLeaseProxy(cluster, [held(cluster, 1), held(cluster, 2)]);

  const attemptId = cluster.newest(2).id;
  expect(orders.stops).toMatchObject([{ attemptId, reason: "cancelled", graceMillis: 70 }]);
  expect([orders.declines, orders.settled, reports]).toEqual([[], [], []]);
});

test("a finished task is reported until the log has it", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.start(1);
  const ended = held(cluster, 1, { phase: "exited", end: "exited", exitCode: 0 });

  const first = viaLeaseProxy(cluster, [ended]);
  cluster.change({ kind: "report-attempts", reports: first.reports });
  const second = viaLeaseProxy(cluster, [ended]);

  expect(cluster.job(1).state).toBe("completed");
  expect([first.orders.settled, second.orders.settled]).toEqual([[], [ended.attemptId]]);
  expect(second.reports).toEqual([]);
});

test("without an agent nothing starts, and the host must record unlisted attempts as ended", () => {
  const cluster = new TestCluster({ nodes: 1 });
  cluster.submit(1);
  cluster.assign(1);
  cluster.start(2);

  const { orders, reports } = viaLeaseProxy(cluster, []);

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

/** The start of the only element of an array that no server has validated. */
function elementStart(command: readonly string[], item: string): TaskRequest | undefined {
  const cluster = new TestCluster({ nodes: 1 });
  const array = { count: 1, maxParallel: 0, items: [item], only: [], placeholders: true };
  cluster.submit(1, { command, array });
  const element = cluster.state.element(cluster.job(1).id, 0);
  assert(element !== undefined, "the array has created its element");
  const first = { number: 1, nodeId: NODE, cause: "first", grownMemoryBytes: undefined } as const;
  cluster.change({ kind: "assign-attempts", assignments: [{ ...first, jobId: element.id }] });
  return decideForHost(IDLE_WORKER, cluster.state, cluster.now).starts[0];
}

test("an element whose command is too long with its item fails with the cause", () => {
  const start = elementStart(["true", "{}".repeat(100)], "a".repeat(60_000));

  expect(start?.missing).toContain("an argument has 6000000 bytes");
  expect(start?.spec.command).toEqual(["false"]);
});

test("an element fails if its item would run as code", () => {
  const command = ["nice", "ssh", "host", "echo", "{}"];

  expect(elementStart(command, "$(id)")?.missing).toContain("would run as code");
  expect(elementStart(command, "id")?.spec.command.at(-1)).toBe("id");
});

test("an exception while a task is built fails only that attempt", () => {
  const cluster = new TestCluster({ nodes: 1 });
  for (const number of [1, 2]) cluster.submit(number);
  for (const number of [1, 2]) cluster.assign(number);
  const scheduled = { schedule: "s", createdIndex: 1, at: 0, timezone: "No/Zone" };
  Object.assign(cluster.job(1), { scheduled });

  const { starts } = decideForHost(IDLE_WORKER, cluster.state, cluster.now);

  expect(starts.map(({ missing }) => missing)).toEqual([
    expect.stringContaining("cannot build the task: RangeError"),
    undefined,
  ]);
});

test("large starts are spread over several responses", () => {
  const cluster = new TestCluster({ nodes: 1 });
  for (let number = 1; number <= 200; number++) {
    cluster.submit(number, { env: { A: "a".repeat(120_000) }, resources: TINY });
    cluster.assign(number);
  }

  const first = decideForHost(IDLE_WORKER, cluster.state, cluster.now).starts;
  const tasks = first.map((_, at) => held(cluster, at + 1));
  const second = decideForHost({ ...IDLE_WORKER, tasks }, cluster.state, cluster.now).starts;

  expect(first.length * 120_000).toBeWithin(1, 5 * 1024 * 1024);
  expect(second[0]?.attemptId).toBe(cluster.newest(first.length + 1).id);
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
