import { beforeEach, expect, test } from "bun:test";
import { err, ok } from "../lib/result.ts";
import { nlError } from "../model/error-code.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { type AttemptId, type JobId, NOBODY, type NodeId } from "../model/ids.ts";
import { SPEC_DEFAULTS } from "../model/job-fields/spec-defaults.ts";
import type { HostLink } from "../platform/host-link.ts";
import type { TaskRequest } from "../platform/task-host.ts";
import { RemoteExecutor } from "./remote-executor.ts";
import { EXECUTOR_DEFAULTS } from "./settings.ts";
import { FakeTaskHost } from "./testing/fake-task-host.ts";
import { WorkCluster } from "./testing/work-cluster.ts";

const JOB = "0123456789ab";
const WORKER = "w1" as NodeId;
const HOP_MILLIS = 1;
const AWAY = nlError("unreachable", "no server answers");

/** One draining server, so that the worker node gets the jobs. */
let cluster: WorkCluster;
let host: FakeTaskHost;
let calls = 0;
let slots = 4;
let lowDisk = false;
let rejections: string[] = [];
let isCutOff = false;
/** When not null, the first answer that orders a start is held here instead of delivered. */
let delayed: (() => void)[] | null = null;
let executor: RemoteExecutor;

beforeEach(() => {
  cluster = new WorkCluster(1);
  cluster.settle();
  const drain = { deadlineMillis: 1_000, message: "" };
  cluster.proposeSoon({ kind: "drain-node", nodeId: "n1" as NodeId, ...drain });
  host = new FakeTaskHost(cluster.world);
  [calls, slots, lowDisk, rejections] = [0, 4, false, []];
  isCutOff = false;
  delayed = null;
  executor = agent();
  executor.start();
  cluster.world.advance(2_000);
});

function agent(): RemoteExecutor {
  const { clock, timers } = cluster.world;
  const { duties } = cluster.leadingNode();
  const link: HostLink = {
    holdTasks: (beat, done) => {
      calls += 1;
      const answer: Parameters<typeof duties.holdTasks>[1] = (orders) => {
        if (!orders.ok) return done(orders);
        const starts = orders.value.starts.map((request) => ({ request, secrets: [] }));
        const deliver = (): void => done(ok({ ...orders.value, starts, servers: [] }));
        if (starts.length > 0 && delayed?.length === 0) delayed.push(deliver);
        else timers.after(HOP_MILLIS, deliver);
      };
      const send = () => (isCutOff ? done(err(AWAY)) : duties.holdTasks(beat, answer));
      timers.after(HOP_MILLIS, send);
    },
  };
  return new RemoteExecutor({
    nodeId: WORKER,
    registration: {
      peerId: NOBODY,
      storeId: "store-w1",
      roles: ["worker"],
      labels: {},
      rpcAddress: "127.0.0.1:7271",
      httpAddress: "",
      featureLevel: FEATURE_LEVEL,
      version: "test",
      cpuMillis: 4_000,
      memoryBytes: 4 * 1024 ** 3,
      get slots() {
        return slots;
      },
    },
    taskHost: host,
    link,
    controlLink: { register: (node, done) => duties.register(node, done) },
    clock,
    timers,
    logger: { log: () => {} },
    stats: () => ({ memoryUsedBytes: 0, cpuUsedMillis: 0, lowDisk }),
    onServers: () => {},
    onRejected: ({ code }) => rejections.push(code),
    settings: EXECUTOR_DEFAULTS,
  });
}

test("receives work immediately and reports its end to the log", () => {
  cluster.submit(JOB);
  cluster.world.advance(250);

  expect(cluster.job(JOB)).toMatchObject({ state: "completed", run: { nodeId: WORKER } });
  expect(host.starts).toHaveLength(1);
});

test("after an outage, the lease is renewed without waiting for work", () => {
  isCutOff = true;
  cluster.world.advance(5_000);
  const before = host.leases.length;

  isCutOff = false;
  cluster.world.advance(EXECUTOR_DEFAULTS.slowStartMillis + 50);

  expect(host.leases.length).toBe(before + 1);
});

test("registers the limits that its drivers enforce", () => {
  const { labels } = cluster.leadingNode().replica.view.nodes.get(WORKER) ?? {};

  expect(labels).toMatchObject({ "nl.limits/plain": "memory" });
});

test("a quick job after another costs one call", () => {
  host.runMillis = 10;
  const runJob = (number: number): string | undefined => {
    const jobId = `0123456789${number}`;
    cluster.submit(jobId);
    cluster.world.advance(300);
    return cluster.job(jobId)?.state;
  };
  runJob(10);
  runJob(11);
  const before = calls;

  const states = [12, 13, 14, 15, 16].map(runJob);

  expect(states).toEqual(Array(5).fill("completed"));
  expect(calls - before).toBe(5);
});

test("after a quick job, a long one is reported as running and can be cancelled", () => {
  host.runMillis = 10;
  cluster.submit("ba9876543210");
  cluster.world.advance(300);
  host.runMillis = 60_000;

  cluster.submit(JOB);
  cluster.world.advance(EXECUTOR_DEFAULTS.reportDelayMillis + 50);
  const { state } = cluster.job(JOB) ?? {};
  cluster.proposeSoon({ kind: "cancel-job", jobId: JOB as JobId });
  cluster.world.advance(50);

  expect([state, cluster.job(JOB)?.state]).toEqual(["running", "cancelled"]);
});

test("when idle, it calls about once per heartbeat interval and is not lost", () => {
  const before = calls;

  cluster.world.advance(60_000);

  const { view } = cluster.leadingNode().replica;
  expect(view.nodes.get(WORKER)?.liveness).toBe("alive");
  expect(calls - before).toBeLessThan(35);
});

test("with low disk space it gets no jobs, and its new slot count is reported", () => {
  [slots, lowDisk] = [7, true];
  cluster.world.advance(5_000);
  cluster.submit(JOB);
  cluster.world.advance(5_000);
  const waiting = cluster.job(JOB)?.state;

  lowDisk = false;
  cluster.world.advance(5_000);

  expect([waiting, cluster.job(JOB)?.state]).toEqual(["pending", "completed"]);
  expect(cluster.leadingNode().replica.view.nodes.get(WORKER)?.slots).toBe(7);
});

test("reports whether a leader is responding", () => {
  cluster.world.advance(2 * EXECUTOR_DEFAULTS.heartbeatMillis);
  const before = executor.isLed;

  isCutOff = true;
  cluster.world.advance(EXECUTOR_DEFAULTS.termAfterMillis + 1_000);

  expect([before, executor.isLed]).toEqual([true, false]);
});

test("learns that it was removed from the cluster", () => {
  const leave = { kind: "leave-node", nodeId: WORKER, deadlineMillis: 1_000 } as const;
  cluster.proposeSoon(leave);
  cluster.world.advance(1_000);
  cluster.proposeSoon({ kind: "forget-node", nodeId: WORKER });

  cluster.world.advance(10_000);

  expect(rejections).toEqual(["refused"]);
});

test("a cancel reaches its task", () => {
  host.runMillis = 60_000;
  cluster.submit(JOB);
  cluster.world.advance(100);

  cluster.proposeSoon({ kind: "cancel-job", jobId: JOB as JobId });
  cluster.world.advance(500);

  expect(cluster.job(JOB)?.state).toBe("cancelled");
  expect(host.stops).toMatchObject([{ reason: "cancelled" }]);
});

test("a restarted agent adopts its tasks", () => {
  host.runMillis = 5_000;
  cluster.submit(JOB);
  cluster.world.advance(100);

  host.stop();
  agent().start();
  cluster.world.advance(6_000);

  expect(cluster.job(JOB)?.state).toBe("completed");
  expect([host.starts.length, host.declined.length]).toEqual([1, 0]);
});

test("a start that its host rejects is retried with backoff until the start timeout", () => {
  let starts = 0;
  host.startTask = (_request, done) => {
    starts += 1;
    cluster.world.timers.soon(() => done(err({ kind: "refused", detail: "the disk is full" })));
  };
  host.decline = () => {};
  cluster.submit(JOB, { startTimeoutMillis: 60_000 });

  cluster.world.advance(50_000);
  expect(cluster.attempt(`${JOB}.1`)?.state).toBe("assigned");
  expect(starts).toBeLessThan(150);
  cluster.world.advance(20_000);

  const detail = "not started within 60 s: the disk is full";
  expect(cluster.attempt(`${JOB}.1`)).toMatchObject({
    state: "exited",
    end: "agent-fault",
    detail,
  });
});

test("a start that is delayed until its lost node is back does not run", () => {
  const calls: (() => void)[] = [];
  const start = host.startTask.bind(host);
  host.startTask = (...call) => calls.push(() => start(...call));
  cluster.submit(JOB, { once: true });
  cluster.world.advance(250);
  isCutOff = true;
  cluster.world.advance(40_000);
  isCutOff = false;
  cluster.world.advance(2_000);
  expect(cluster.attempt(`${JOB}.1`)?.state).toBe("lost");

  for (const call of calls) call();

  expect(calls).toHaveLength(1);
  expect(host.starts).toEqual([]);
});

test("a delayed order does not start an abandoned attempt", () => {
  const start = host.startTask.bind(host);
  host.startTask = (_request, done) => {
    cluster.world.timers.soon(() => done(err({ kind: "refused", detail: "the disk is full" })));
  };
  host.decline = () => {};
  delayed = [];
  cluster.submit(JOB, { startTimeoutMillis: 1_000, once: true });
  // Each change of another task sends a heartbeat in addition to the pending one.
  for (let number = 1; number <= 10; number++) {
    cluster.world.advance(500);
    const attemptId = `ba9876543210.${number}` as AttemptId;
    start({ attemptId, fence: 1, spec: SPEC_DEFAULTS } as TaskRequest, () => {});
  }
  expect(cluster.job(JOB)?.state).toBe("failed");
  host.startTask = start;

  for (const deliver of delayed) deliver();

  expect(delayed).toHaveLength(1);
  expect(host.starts).not.toContain(`${JOB}.1` as AttemptId);
});

test("repeats a start that timed out before it reached the task host", () => {
  const start = host.startTask.bind(host);
  host.startTask = (_, done) => {
    host.startTask = start;
    const timedOut = err({ kind: "unavailable", detail: "no response" } as const);
    cluster.world.timers.after(100, () => done(timedOut));
  };

  cluster.submit(JOB as JobId);
  cluster.world.advance(10_000);

  expect(cluster.attempt(`${JOB}.1`)?.state).toBe("exited");
});

test.each([0, 1_000])("after a stop %d ms into a poll, jobs wait for the next agent", (millis) => {
  cluster.world.advance(millis);
  executor.stop();
  executor.announceStop(() => {});
  cluster.world.advance(2 * HOP_MILLIS);

  cluster.submit(JOB);
  cluster.world.advance(60_000);
  expect(cluster.leadingNode().replica.view.attemptsOf(JOB as JobId)).toEqual([]);

  agent().start();
  cluster.world.advance(2_000);
  expect(cluster.job(JOB)?.state).toBe("completed");
});

test.each(["before", "after"])("a task survives a stop announced %s the restart", (order) => {
  host.runMillis = 20_000;
  cluster.submit(JOB);
  cluster.world.advance(1_000);
  const steps = [() => executor.announceStop(() => {}), () => agent().start()];

  executor.stop();
  for (const step of order === "before" ? steps : steps.toReversed()) {
    step();
    cluster.world.advance(500);
  }
  cluster.submit("ba9876543210");
  cluster.world.advance(25_000);

  for (const id of [JOB, "ba9876543210"]) {
    expect(cluster.job(id)).toMatchObject({ state: "completed", run: { attempt: 1 } });
  }
});
