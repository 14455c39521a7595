import { expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import type { Condition } from "../../model/job-spec.ts";
import { job, specWith, TestCluster } from "../testing/test-cluster.ts";
import { submitSteps, TestFlow } from "../testing/test-flow.ts";
import { bindFlow } from "./bind-flow.ts";

const after = (when: Condition, ...jobs: readonly string[]) => ({
  after: jobs.map((name) => ({ job: name, when })),
});

function branches() {
  const cluster = new TestCluster({ nodes: 1 });
  const flow = submitSteps(cluster, job(1), {
    left: {},
    right: {},
    fixLeft: after("failure", "left"),
    fixRight: after("failure", "right"),
    join: after("not_failed", "fixLeft", "fixRight"),
  });
  return { cluster, flow };
}

test("a job outside the flow starts after a step that was not needed", () => {
  const { cluster, flow } = branches();
  const needs = after("not_failed", flow.idOf("left"), flow.idOf("fixLeft"));
  const other = submitSteps(cluster, job(2), { next: needs });

  flow.finish("left", 0);

  expect(other.words).toEqual({ next: "queued" });
});

test("a job outside the flow fails after a step that was skipped because of a failure", () => {
  const { cluster, flow } = branches();
  const other = submitSteps(cluster, job(2), { next: after("not_failed", flow.idOf("join")) });

  flow.finish("left", 1);
  flow.finish("fixLeft", 1);

  expect(other.job("next")).toMatchObject({ state: "failed", reason: "dependency" });
});

test("a partial rerun skips a join whose kept and new dependencies were not needed", () => {
  const { cluster, flow } = branches();
  flow.finish("left", 0);
  flow.finish("right", 1);
  flow.finish("fixRight", 1);
  const join = [
    ...after("any", flow.idOf("fixLeft")).after,
    ...after("not_failed", "fixRight").after,
  ];
  const jobs = [
    { name: "right", spec: specWith({}) },
    { name: "fixRight", spec: specWith(after("failure", "right")) },
    { name: "join", spec: specWith({ after: join }) },
  ];
  const bound = bindFlow({ flowId: job(2), name: "test", jobs });
  assert(bound.ok, "the rerun is valid");
  cluster.run({
    kind: "submit-flow",
    flow: { ...bound.value, rerunOf: flow.id },
    mayUseAll: false,
  });
  const rerun = new TestFlow(cluster, job(2));

  rerun.finish("right", 0);

  expect(rerun.words).toMatchObject({ fixRight: "skipped", join: "skipped" });
  expect(rerun.state).toBe("completed");
});

function ifElse() {
  return submitSteps(new TestCluster({ nodes: 1 }), job(1), {
    check: { allowFailure: true },
    build: {},
    load: after("success", "check", "build"),
    publish: after("success", "load"),
    otherwise: after("failure", "check"),
    join: after("not_failed", "publish", "otherwise"),
    joinOne: after("not_failed", "publish"),
  });
}

test.each([
  [0, "queued"],
  [1, "skipped"],
])("after a false condition and a step that exits with %i, the join is %s", (code, join) => {
  const flow = ifElse();
  flow.finish("check", 1);
  flow.finish("otherwise", 0);
  const before = flow.words["join"];

  flow.finish("build", code);

  expect([before, flow.words]).toMatchObject(["blocked", { join, joinOne: "skipped" }]);
});
