import { beforeEach, describe, expect, test } from "bun:test";
import { runsTier } from "../../tests/support/tier.ts";
import { jobSummaryMessage } from "../api/jobs/job-message.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import { type AttemptId, type JobId, type NodeId, parseAttemptId } from "../model/ids.ts";
import { SPEC_DEFAULTS } from "../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { Attempt, ClusterView } from "../state/cluster-state.ts";
import { isJobFinished } from "../state/jobs/attempts/attempt-lifecycle.ts";
import type { FakeTaskHost } from "./testing/fake-task-host.ts";
import { WorkCluster } from "./testing/work-cluster.ts";
import { WorkWorker } from "./testing/work-worker.ts";

const ARRAY = "0123456789ab";
const OTHER = "ba9876543210";
/** Of both nodes together. */
const SLOTS = 8;
/** Every commit takes at least this long, so an attempt that waits for one leaves its slot idle. */
const SYNC_MILLIS = 15;

const KINDS: Kind[] = runsTier("ci") ? ["servers", "worker nodes"] : ["worker nodes"];
/** More elements than the slots and their queues hold. */
const MANY = runsTier("ci") ? 200 : 80;

/** Whose job it is, and how long it waits in this test with release 1.6.0. */
const WAITS_OF_RELEASE: Record<Kind, [whose: string, millis: number][]> = {
  servers: [
    ["another user", 510],
    ["a higher priority", 100],
  ],
  "worker nodes": [
    ["another user", 490],
    ["a higher priority", 140],
  ],
};

const ELEMENTS = { count: 40, maxParallel: 0, items: [], only: [] };

type Kind = "servers" | "worker nodes";
type Machine = { nodeId: NodeId; host: FakeTaskHost; isLinked: boolean };

let cluster: WorkCluster;
let machines: readonly [Machine, Machine];
let restart: () => void;
/** In the order of their starts. */
let started: AttemptId[];
let peak: { all: number; onNode: number };
let runMillisOf: (jobId: JobId) => number;

const view = (): ClusterView => cluster.leadingNode().replica.view;
const indexOf = (jobId: JobId): number => view().jobs.get(jobId)?.links?.index ?? -1;
const attempts = (): Attempt[] => [...view().jobs.keys()].flatMap((id) => view().attemptsOf(id));
const runningOn = ({ host }: Machine): number =>
  [...host.tasks.values()].filter(({ phase }) => phase !== "exited").length;

function submitArray(count: number, maxParallel = 0, spec: Partial<JobSpec> = {}): void {
  cluster.submit(ARRAY, { array: { ...ELEMENTS, count, maxParallel }, ...spec });
}

/** Returns the time that it took. */
function runUntil(isDone: () => boolean): number {
  const { world } = cluster;
  const from = world.clock.monotonicMillis();
  while (!isDone() && world.clock.monotonicMillis() - from < 120_000) world.advance(10);
  expect(isDone()).toBe(true);
  return world.clock.monotonicMillis() - from;
}

const finish = (jobId = ARRAY): number =>
  runUntil(() => isJobFinished(cluster.job(jobId) ?? { state: "pending" }));

const fillQueues = (): number =>
  runUntil(() => machines.every(({ nodeId }) => view().slotQueues.queuedOn(nodeId) >= 12));

function expectEachRanOnce(count: number): void {
  expect(cluster.job(ARRAY)?.state).toBe("completed");
  const indexes = started.map((id) => indexOf(parseAttemptId(id).jobId)).filter((at) => at >= 0);
  expect(indexes.toSorted((a, b) => a - b)).toEqual([...Array(count).keys()]);
}

function createMachines(kind: Kind): void {
  cluster = new WorkCluster(3, { featureLevel: FEATURE_LEVEL });
  cluster.settle();
  const [first, second] = cluster.work.filter((node) => node !== cluster.leadingNode());
  if (first === undefined || second === undefined) throw new Error("three servers");
  cluster.setSlots(cluster.leadingNode(), 0);
  if (kind === "servers") {
    machines = [first, second];
    restart = () => cluster.restartExecutor(first);
    return;
  }
  for (const server of [first, second]) cluster.setSlots(server, 0);
  const worker = new WorkWorker(cluster, "w1" as NodeId);
  machines = [worker, new WorkWorker(cluster, "w2" as NodeId)];
  restart = () => worker.restart();
}

describe.each(KINDS)("attempts assigned ahead on %s", (kind) => {
  beforeEach(() => {
    createMachines(kind);
    cluster.world.advance(3_000);
    for (const node of cluster.nodes) node.store.writeMillis = SYNC_MILLIS;
    [started, peak, runMillisOf] = [[], { all: 0, onNode: 0 }, () => 100];
    for (const machine of machines) {
      machine.host.onStart = ({ attemptId }) => {
        started.push(attemptId);
        machine.host.runMillis = runMillisOf(parseAttemptId(attemptId).jobId);
        peak.onNode = Math.max(peak.onNode, runningOn(machine) + 1);
        peak.all = Math.max(peak.all, runningOn(machines[0]) + runningOn(machines[1]) + 1);
      };
    }
  });

  test("keep the slots busy with short jobs, and never exceed them", () => {
    submitArray(400);

    const busy = (400 * 100) / SLOTS / finish();

    expect(busy).toBeGreaterThan(0.9);
    expect(peak).toEqual({ all: SLOTS, onNode: SLOTS / 2 });
    expectEachRanOnce(400);
    expect(attempts()).toHaveLength(400);
  });

  test("let many jobs share a log entry", () => {
    runMillisOf = (jobId) => 15 + (indexOf(jobId) % 10);
    const before = view().appliedIndex;
    submitArray(600);

    finish();

    expect((view().appliedIndex - before) / 600).toBeLessThan(0.3);
  });

  test("do not exceed the CPU of a node that has free slots", () => {
    submitArray(100, 0, { resources: { ...SPEC_DEFAULTS.resources, cpuMillis: 2_000 } });

    finish();

    expect(attempts().some(({ ahead }) => ahead !== "")).toBe(true);
    expect(peak).toEqual({ all: 4, onNode: 2 });
  });

  test.each(["max_parallel", "a quota"])("keep to %s, and use all of it", (limit) => {
    const quota = { user: "*", running: 3, jobs: 0, share: 0 };
    if (limit === "a quota") cluster.proposeSoon({ kind: "set-quota", ...quota });
    submitArray(150, limit === "a quota" ? 0 : 3);

    const busy = (150 * 100) / 3 / finish();

    expect(peak.all).toBe(3);
    expect(busy).toBeGreaterThan(0.9);
    expectEachRanOnce(150);
  });

  test("run in order with max_parallel 1, also around a long element", () => {
    runMillisOf = (jobId) => (indexOf(jobId) === 30 ? 5_000 : 20);
    submitArray(80, 1);

    finish();

    expect(attempts().some(({ isRecalled }) => isRecalled)).toBe(true);
    expect(started.map((id) => indexOf(parseAttemptId(id).jobId))).toEqual([...Array(80).keys()]);
    expect(peak.all).toBe(1);
  });

  test("are recalled for a job with a higher priority, at no cost to their jobs", () => {
    submitArray(MANY);
    fillQueues();
    const before = started.length;

    cluster.submit(OTHER, { priority: 100 });
    finish();

    expect(started.indexOf(`${OTHER}.1` as AttemptId) - before).toBeLessThanOrEqual(2 * SLOTS);
    expectEachRanOnce(MANY);
    const again = [...view().jobs.values()].filter(({ run }) => run?.attempt === 2);
    expect(again.length).toBeGreaterThan(0);
    for (const { run } of again) expect(run).toMatchObject({ failures: 0, losses: 0 });
  });

  test.each(WAITS_OF_RELEASE[kind])(
    "delay a job of %s by at most the %d ms of 1.6.0",
    (whose, millisMax) => {
      runMillisOf = () => 10;
      submitArray(100_000);
      cluster.world.advance(1_500);

      if (whose === "another user") cluster.submit(OTHER, {}, "user/other:submitter");
      else cluster.submit(OTHER, { priority: 100 });
      const millis = runUntil(() => started.includes(`${OTHER}.1` as AttemptId));

      expect(millis).toBeLessThanOrEqual(millisMax);
    },
  );

  test("do not show the recall as the reason why their jobs wait", () => {
    submitArray(MANY);
    fillQueues();
    const recalled = () =>
      [...view().jobs.values()].find(
        ({ id, state }) => state === "pending" && view().attemptsOf(id)[0]?.isRecalled,
      );

    cluster.submit(OTHER, { priority: 100 });
    runUntil(() => recalled() !== undefined);

    const job = recalled();
    expect(job && jobSummaryMessage(job, view()).detail).toBe("");
  });

  test("stay assigned until their node has confirmed the recall", () => {
    submitArray(MANY);
    fillQueues();
    machines[0].isLinked = false;

    cluster.submit(OTHER, { priority: 100 });
    cluster.world.advance(5_000);

    const recalled = view()
      .liveAttempts(machines[0].nodeId)
      .filter(({ isRecalled }) => isRecalled);
    expect(recalled.length).toBeGreaterThan(0);
    machines[0].isLinked = true;
    finish();
    expectEachRanOnce(MANY);
  });

  test("move to an idle node from behind long jobs", () => {
    submitArray(MANY);
    fillQueues();
    const { onStart } = machines[0].host;
    machines[0].host.onStart = (request) => {
      onStart(request);
      machines[0].host.runMillis = 60_000;
    };

    const millis = runUntil(() => view().elementCounts.completed === MANY - SLOTS / 2);

    expect(millis).toBeLessThan(8_000);
  });

  test("leave a draining node without starting there", () => {
    submitArray(MANY);
    fillQueues();
    const [{ nodeId, host }] = machines;
    const before = host.starts.length;

    cluster.proposeSoon({ kind: "drain-node", nodeId, deadlineMillis: 60_000, message: "" });
    finish();

    expect(host.starts.length - before).toBeLessThanOrEqual(SLOTS / 2);
    expectEachRanOnce(MANY);
  });

  test("do not start after their array is cancelled", () => {
    submitArray(MANY);
    fillQueues();
    const before = started.length;

    cluster.proposeSoon({ kind: "cancel-job", jobId: ARRAY as JobId });
    finish();

    expect(started.length - before).toBeLessThanOrEqual(SLOTS);
  });

  test("survive a restart of the agent", () => {
    submitArray(MANY);
    fillQueues();

    restart();
    finish();

    expect(peak.onNode).toBe(SLOTS / 2);
    expectEachRanOnce(MANY);
  });

  test("do not start on a node that was lost, even when a slot becomes free there", () => {
    submitArray(MANY);
    fillQueues();
    runMillisOf = () => 40_000;
    cluster.world.advance(100);
    runMillisOf = () => 100;
    const [machine] = machines;
    machine.isLinked = false;
    const before = machine.host.starts.length;

    runUntil(() => view().nodes.get(machine.nodeId)?.liveness === "lost");
    machine.isLinked = true;
    finish();

    const late = machine.host.starts.slice(before).map((id) => view().attempt(id)?.state);
    expect(late).not.toContain("lost");
  });

  test.each<[string, Partial<JobSpec>, number]>([
    ["once", { once: true }, 100],
    ["on_lost: fail", { onLost: "fail" }, 100],
    ["on_lost: wait", { onLost: "wait" }, 100],
    ["a pending_timeout", { pendingTimeoutMillis: 60_000 }, 100],
    ["max_failures", { array: { ...ELEMENTS, maxFailures: 1 } }, 100],
    ["long runs", {}, 600],
  ])("are not made for jobs with %s", (_, spec, runMillis) => {
    runMillisOf = () => runMillis;
    submitArray(40, 0, spec);

    finish();

    expect(attempts().filter(({ ahead }) => ahead !== "")).toEqual([]);
  });
});
