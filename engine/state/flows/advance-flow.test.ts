import { describe, expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { ACCESS_LEVEL, FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { Index, UnixMillis } from "../../model/ids.ts";
import type { NotifyWhen } from "../../model/job-spec.ts";
import { SCHEDULE } from "../../schedules/state/schedule.ts";
import { firingIds } from "../../schedules/state/start-run.ts";
import { DEAD_LETTER } from "../jobs/dead-letter.ts";
import { elementId } from "../jobs/element-id.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { flowOutcome } from "../lineage/flow-outcome.ts";
import { NOTIFICATION } from "../notifications/notification.ts";
import { restoreState } from "../snapshot/restore-state.ts";
import { job, node, nodeInfo, START, specWith, TestCluster } from "../testing/test-cluster.ts";
import { submitSteps, TestFlow, type TestSteps } from "../testing/test-flow.ts";
import { bindFlow } from "./bind-flow.ts";
import { FLOW, RUNNING_FLOW } from "./flow.ts";
import { failsFlow } from "./flow-state.ts";

const after = (when: NotifyWhen, ...jobs: readonly string[]) => ({
  after: jobs.map((name) => ({ job: name, when })),
});
const FINALLY = { isFinally: true };
const NOTIFIES = { notify: [{ to: "command", when: "any", secret: "" }] } as const;

function submitted(steps: TestSteps, featureLevel = FEATURE_LEVEL) {
  const cluster = new TestCluster({ nodes: 1, featureLevel });
  return { cluster, flow: submitSteps(cluster, job(1), steps) };
}

describe("a step whose condition is not met", () => {
  test("is skipped, and neither fails the flow, notifies nor becomes a dead letter", () => {
    const { cluster, flow } = submitted({
      work: {},
      alarm: { ...after("failure", "work"), ...NOTIFIES },
    });

    flow.finish("work", 0);

    expect(flow.job("alarm")).toMatchObject({ state: "cancelled", reason: "skipped" });
    expect(flow.state).toBe("completed");
    expect(cluster.state.records(NOTIFICATION).size).toBe(0);
    expect(cluster.state.records(DEAD_LETTER).size).toBe(0);
  });

  test("fails in a flow that was stored without its progress", () => {
    const steps = { work: {}, alarm: after("failure", "work") };
    const { cluster, flow } = submitted(steps, ACCESS_LEVEL);
    cluster.upgrade();

    flow.finish("work", 0);

    expect(flow.job("alarm")).toMatchObject({ state: "failed", reason: "dependency" });
    expect(flow.state).toBe("failed");
  });

  test("triggers when: failure at once if a step upstream has failed", () => {
    const { cluster, flow } = submitted({
      a: {},
      b: {},
      merge: after("success", "a", "b"),
      alarm: after("failure", "merge"),
      report: after("any", "merge"),
    });

    flow.finish("a", 1);

    expect(flow.words).toMatchObject({ merge: "skipped", alarm: "queued", report: "blocked" });
    expect(flowOutcome(cluster.state, flow.record).steps.find(failsFlow)?.name).toBe("a");
  });

  test("fails if it needs the success of a job outside the flow", () => {
    const cluster = new TestCluster({ nodes: 1 });
    cluster.start(7);
    const flow = submitSteps(cluster, job(1), { work: after("success", job(7)) });

    cluster.finish(7, 1);

    expect(flow.job("work").reason).toBe("dependency");
    expect(flow.state).toBe("failed");
  });
});

test("an allowed failure neither fails the flow nor becomes a dead letter", () => {
  const { cluster, flow } = submitted({ check: { allowFailure: true } });

  flow.finish("check", 1);

  expect(flow.state).toBe("completed");
  expect(cluster.state.records(DEAD_LETTER).size).toBe(0);
});

describe("a finally step", () => {
  test("survives a client that cancels every job, and can be cancelled once it is released", () => {
    const { flow } = submitted({ work: {}, next: after("success", "work"), cleanup: FINALLY });
    flow.start("work");

    const outcomes = ["cleanup", "next", "work"].map((step) => flow.cancel(step).kind);
    const whileStopping = flow.words["cleanup"];
    flow.finish("work", 143);

    expect(outcomes).toEqual(["refused", "ok", "ok"]);
    expect([whileStopping, flow.words["cleanup"]]).toEqual(["blocked", "queued"]);
    expect(flow.stateSeenBy("cleanup")).toBe("cancelled");
    expect(flow.cancel("cleanup").kind).toBe("ok");
  });

  test("runs although newer flows have evicted its flow", () => {
    const { cluster, flow } = submitted({ work: {}, cleanup: FINALLY });
    // As levels below 9 evicted it.
    cluster.state.table(FLOW).remove(flow.id);

    flow.finish("work", 1);
    flow.finish("cleanup", 0);

    expect(flow.state).toBe("failed");
    expect(cluster.state.records(RUNNING_FLOW).has(flow.id)).toBe(false);
  });

  test("waits for a step that a restore runs again for its outputs", () => {
    const { cluster, flow } = submitted({
      build: { artifacts: ["out"] },
      use: after("success", "build"),
      cleanup: FINALLY,
    });
    flow.finish("build", 0);
    const members = [nodeInfo(2)];
    const state = restoreState(cluster.state, {
      clusterId: "new",
      clusterName: "new",
      at: START,
      members,
    });
    const restored = new TestFlow(new TestCluster({ state }), flow.id);

    const before = restored.words;
    restored.cancel("use");
    const whileRepeating = restored.words["cleanup"];
    restored.cancel("build");

    expect(before).toEqual({ build: "queued", use: "blocked", cleanup: "blocked" });
    expect([whileRepeating, restored.words["cleanup"]]).toEqual(["blocked", "queued"]);
  });

  test("cannot be a dependency of another kind of step", () => {
    const jobs = [
      { name: "cleanup", spec: specWith(FINALLY) },
      { name: "work", spec: specWith(after("any", "cleanup")) },
    ];

    expect(bindFlow({ flowId: job(1), name: "test", jobs })).toEqual({
      ok: false,
      error: { kind: "after-finally", name: "work", after: "cleanup" },
    });
  });
});

test("a timeout cancels and notifies the released steps only when the deadline has passed", () => {
  const limited = { flowTimeoutMillis: 1_000, ...NOTIFIES };
  const { cluster, flow } = submitted({
    work: limited,
    next: { ...limited, ...after("any", "work") },
    cleanup: FINALLY,
  });

  flow.timeOut();
  const early = flow.words["work"];
  cluster.wait(1_000);
  flow.timeOut();

  expect(early).toBe("queued");
  expect(flow.words).toEqual({ work: "cancelled", next: "skipped", cleanup: "queued" });
  expect(flow.stateSeenBy("cleanup")).toBe("failed");
  expect(cluster.state.records(NOTIFICATION).size).toBe(1);
});

test("a step with allow_failure notifies the flow's receiver of a timeout, not of a failure", () => {
  const notify = [{ to: "command", when: "failure", secret: "" }] as const;
  const required = { flowTimeoutMillis: 1_000, notify };
  const allowed = { ...required, allowFailure: true };
  const { cluster, flow } = submitted({ work: required, fails: allowed, hangs: allowed });

  flow.finish("work", 0);
  flow.finish("fails", 1);
  cluster.wait(1_000);
  flow.timeOut();

  expect(flow.state).toBe("failed");
  expect([...cluster.state.records(NOTIFICATION).values()]).toMatchObject([
    { jobId: flow.job("hangs")?.id },
  ]);
});

test("a flow is rejected if a job outside it has the id of a step", () => {
  const cluster = new TestCluster();
  const taken = { jobId: elementId(job(1), 0), spec: encodeSpec(specWith()) };
  cluster.run({ kind: "submit-jobs", jobs: [taken] });
  const flow = { flowId: job(1), name: "test", jobs: [{ ...taken, name: "work" }] };

  const outcome = cluster.run({ kind: "submit-flow", flow, mayUseAll: false });

  expect(outcome).toMatchObject({ rejection: { kind: "job-conflict" } });
});

describe("a scheduled run", () => {
  function scheduled(steps: TestSteps) {
    const cluster = new TestCluster({ nodes: 1 });
    const jobs = Object.entries(steps).map(([name, change]) => ({
      name,
      spec: encodeSpec(specWith({ name, ...change })),
      secrets: [],
    }));
    const when = { kind: "every", everyMillis: 1_000 } as const;
    const timing = { when, timezone: "UTC", startsAt: START, catchUpMax: 1, jitterMillis: 0 };
    const order = { ...timing, overlap: "replace", jobs } as const;
    cluster.run({
      kind: "put-schedule",
      name: "etl",
      order,
      paused: null,
      nextAt: null,
      mayUseAll: true,
    });
    const fire = (number: number): TestFlow => {
      const revision = cluster.state.records(SCHEDULE).get("etl")?.revision as Index;
      const outcome = cluster.run({
        kind: "fire-schedule",
        name: "etl",
        revision,
        cause: "due",
        instant: (START + number * 1_000) as UnixMillis,
        nextAt: null,
        missedAt: null,
        jobIds: firingIds(job(number), jobs.length),
        flowId: job(number),
        mayChangeAny: false,
      });
      assert(outcome.kind === "ok", "the run is accepted");
      return new TestFlow(cluster, job(number));
    };
    return { cluster, fire };
  }

  test("keeps its finally step however often it is replaced", () => {
    const { cluster, fire } = scheduled({ work: {}, cleanup: FINALLY });
    const flow = fire(1);

    fire(2);
    flow.start("cleanup", node(1));
    fire(3);
    flow.finish("cleanup", 0);

    expect(flow.words).toEqual({ work: "cancelled", cleanup: "completed" });
    expect(cluster.state.records(FLOW).size).toBe(1);
  });

  test("times out even if it has a single job", () => {
    const { cluster, fire } = scheduled({ work: { flowTimeoutMillis: 1_000 } });
    const flow = fire(1);

    cluster.wait(1_000);
    flow.timeOut();

    expect(flow.state).toBe("failed");
  });
});
