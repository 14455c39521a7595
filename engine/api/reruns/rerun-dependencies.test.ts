import { expect, spyOn, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import { InputsCluster, shards } from "../../scheduler/inputs/testing/inputs-cluster.ts";
import { bindFlow } from "../../state/flows/bind-flow.ts";
import { flowById } from "../../state/flows/flow.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { rerunDependencies } from "../../state/lineage/dependency-runs.ts";
import { job, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { planRerun } from "./plan-rerun.ts";
import { mixedInputs } from "./uncertain-inputs.ts";

const ALICE = { principal: "user/alice", isStep: false };

test("a rerun element is found without scanning a large array", () => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: 3 });
  const array = { count: 100_000, maxParallel: 1, items: [], only: [] };
  cluster.submit(1, { array });
  const again = (jobId: JobId, rerunOf: JobId, index: number) => {
    const one = { ...array, only: [index] };
    const spec = encodeSpec({
      ...SPEC_DEFAULTS,
      name: "",
      command: ["x"],
      image: "",
      env: {},
      labels: {},
      array: one,
    });
    cluster.run({ kind: "submit-jobs", jobs: [{ jobId, rerunOf, spec }] });
  };
  again(job(2), elementId(job(1), 0), 0);
  again(job(3), job(1), 70_000);
  again(job(4), job(99), 5);
  const lookups = spyOn(cluster.state, "rerunIds");

  const after = rerunDependencies(cluster.state, ALICE, [{ job: job(1), when: "success" }]);

  expect(after.map((one) => one.job)).toEqual([job(1), job(2), job(3)]);
  expect(lookups.mock.calls.length).toBeLessThan(100);
});

test.each([
  ["success", 1],
  ["any", 1],
  ["failure", 2],
] as const)("after a completed run and a cancelled one, %s takes run %i", (when, expected) => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  cluster.start(1);
  cluster.finish(1, 0);
  const jobs = [{ jobId: job(2), rerunOf: job(1), spec: encodeSpec(specWith()) }];
  cluster.run({ kind: "submit-jobs", jobs });
  cluster.cancel(2);

  const after = rerunDependencies(cluster.state, ALICE, [{ job: job(1), when }]);

  expect(after).toEqual([{ job: job(expected), when: "any" }]);
});

test.each([
  [[1], [0], [1]],
  [[1], [], [1]],
  [
    [1, 2],
    [0, 0],
    [2, 3],
  ],
  [[1, 2], [], [2, 3]],
])("a failed rerun of an array counts only if no gap is left (%#)", (only, exitCodes, expected) => {
  const cluster = new InputsCluster();
  cluster.produce(1, shards(), [0, 0, 0]);
  cluster.produce(2, shards(), [0, 1, 1], job(1));
  cluster.produce(3, shards(...only), exitCodes, job(2));

  const after = rerunDependencies(cluster.state, ALICE, [{ job: job(1), when: "success" }]);

  expect(after.map((one) => one.job)).toEqual(expected.map((number) => job(number)));
});

test.each([
  { only: [1], expected: [1] },
  { only: [0, 1], expected: [1] },
  { only: [1, 2], expected: [2, 3] },
])("a running repair must cover the cancelled elements too (%#)", ({ only, expected }) => {
  const cluster = new InputsCluster();
  cluster.produce(1, shards(), [0, 0, 0]);
  cluster.produce(2, shards(), [0], job(1));
  cluster.cancel(2);
  cluster.produce(3, shards(...only), [], job(2));

  const after = rerunDependencies(cluster.state, ALICE, [{ job: job(1), when: "success" }]);

  expect(after.map((one) => one.job)).toEqual(expected.map((number) => job(number)));
});

test("a rerun knows that a deleted step had no files", () => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const jobs = [
    { name: "export", spec: specWith() },
    { name: "publish", spec: specWith({ after: [{ job: "export", when: "success" }] }) },
  ];
  const bound = bindFlow({ flowId: job(1), name: "f", jobs });
  if (!bound.ok) throw new Error("the flow is valid");
  cluster.run({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
  for (const [exitCode, { jobId }] of bound.value.jobs.entries()) {
    const assignment = { jobId, number: 1, nodeId: cluster.node(1).id, cause: "first" } as const;
    cluster.change({ kind: "assign-attempts", assignments: [assignment] });
    const attempt = cluster.state.attemptsOf(jobId)[0] ?? expect.unreachable();
    cluster.reportAttempt(attempt, { end: "exited", exitCode });
  }
  cluster.run({ kind: "remove-job", jobId: elementId(job(1), 0) });
  const flow = flowById(cluster.state, job(1)) ?? expect.unreachable();
  const request = { onlyFailed: true, fromSteps: [], onlyStep: "", definition: null };

  const plan = planRerun(cluster.state, flow, { ...request, flowId: job(2) });

  expect(plan).toMatchObject({ ok: true });
});

test("the repair of an array names a removed rerun that its completed elements have followed", () => {
  const cluster = new InputsCluster();
  cluster.produce(1, shards(), [0, 0, 0]);
  cluster.produce(2, shards(1), [0], job(1));
  cluster.produce(3, { ...shards(), after: [{ job: job(1), when: "success" }] }, [0, 1, 0]);
  const before = mixedInputs(cluster.state, cluster.job(3));

  cluster.remove(job(2));

  expect(before).toEqual({});
  expect(mixedInputs(cluster.state, cluster.job(3))).toEqual({ removedInput: job(2) });
});
