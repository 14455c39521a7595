import { describe, expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { overrideLimits } from "../../model/limits.ts";
import { bindFlow } from "../../state/flows/bind-flow.ts";
import { FLOW } from "../../state/flows/flow.ts";
import { frozenMachine } from "../../state/frozen/frozen-machine.ts";
import { oldApprovalBefore } from "../../state/lineage/approvals.ts";
import { decodeState } from "../../state/snapshot/state-loader.ts";
import { encodeState } from "../../state/snapshot/state-walk.ts";
import { job, specWith } from "../../state/testing/test-cluster.ts";
import { submitSteps, TestFlow } from "../../state/testing/test-flow.ts";
import { namedSpecs, RerunCluster } from "../reruns/testing/rerun-cluster.ts";

const after = (step: string) => ({ after: [{ job: step, when: "success" as const }] });
const FILE = [specWith({ name: "fetch" }), specWith({ name: "load", ...after("fetch") })];

function failedFlow(file = FILE) {
  const cluster = new RerunCluster(FEATURE_LEVEL);
  cluster.submitFile(file);
  cluster.runJobs((name) => name === "load/0");
  const remove = (jobId: JobId) =>
    expect(cluster.run({ kind: "remove-job", jobId }).kind).toBe("ok");
  const stored = () => [...cluster.state.records(FLOW).keys()];
  return { cluster, flow: new TestFlow(cluster, cluster.flowId), remove, stored };
}

describe("a flow", () => {
  test("outlasts any number of newer flows, also in a snapshot", () => {
    using _ = overrideLimits({ flows: 2 });
    const { cluster, flow } = failedFlow();

    for (let i = 10; i < 15; i++) submitSteps(cluster, job(i), { other: {} });

    expect(flow.state).toBe("failed");
    const loaded = decodeState(encodeState(cluster.state));
    expect(loaded.ok && loaded.value.records(FLOW).size).toBe(6);
  });

  test.each(["oldest", "newest"])("is deleted with the last job of its run, %s first", (order) => {
    const { cluster, remove, stored } = failedFlow();
    cluster.rerun({ onlyFailed: true });
    cluster.runJobs();
    const { id: rerunOf, spec } = new TestFlow(cluster, cluster.flowId).job("load");
    const jobs = [{ jobId: job(50), spec: spec.bytes, rerunOf }];
    cluster.run({ kind: "submit-jobs", jobs });
    cluster.runJobs();
    const ids = [...cluster.state.jobs.keys()];

    const counts = (order === "oldest" ? ids : ids.toReversed()).map((id) => {
      remove(id);
      return stored().length;
    });

    expect(counts).toEqual([2, 2, 2, 0]);
  });

  test("keeps the tombstones of its steps beyond their limit, until it is deleted", () => {
    using _ = overrideLimits({ tombstones: 2 });
    const { cluster, flow, remove } = failedFlow();
    const [fetch, load] = [flow.idOf("fetch"), flow.idOf("load")];
    const flood = (first: number): void => {
      for (let number = first; number < first + 5; number++) {
        cluster.submit(number);
        cluster.cancel(number);
        cluster.collect(number);
      }
    };

    remove(load);
    flood(10);
    expect(cluster.state.expired(load)?.state).toBe("failed");
    remove(fetch);
    flood(20);

    expect([...cluster.state.allExpired()].map(({ id }) => id)).toEqual([job(23), job(24)]);
  });

  test("is not kept by its full rerun", () => {
    const { cluster, flow, stored } = failedFlow();
    cluster.rerun({});
    cluster.runJobs();

    flow.remove("fetch");
    flow.remove("load");

    expect(stored()).toEqual([cluster.flowId]);
  });

  test("does not start again when its submission is repeated after its deletion", () => {
    const { cluster, flow, stored } = failedFlow();
    flow.remove("fetch");
    flow.remove("load");
    const submit = (file: typeof FILE) => {
      const bound = bindFlow({ flowId: flow.id, name: "etl", jobs: namedSpecs(file) });
      return bound.ok && cluster.run({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
    };

    const longer = [...FILE, specWith({ name: "publish", ...after("load") })];

    expect(submit(FILE)).toMatchObject({ kind: "ok", existed: true });
    expect(submit(longer)).toMatchObject({ rejection: { kind: "job-conflict" } });
    expect([stored(), cluster.state.jobs.size]).toEqual([[], 0]);
  });
});

test("without the flow that level 8 has evicted, no step is rerun behind a possible approval", () => {
  using _ = frozenMachine().overrideLimits({ flows: 1 });
  const cluster = new RerunCluster(8);
  const flow = submitSteps(cluster, job(1), {
    plan: {},
    gate: { approve: "Deploy?", ...after("plan") },
    build: after("gate"),
    deploy: after("build"),
    report: after("plan"),
  });
  cluster.runJobs();
  flow.cancel("gate");
  const [deploy, report, build] = [flow.job("deploy"), flow.job("report"), flow.idOf("build")];
  const check = (one = deploy) => oldApprovalBefore(cluster.state, one, { isRerun: true });

  submitSteps(cluster, job(2), { other: {} });
  cluster.upgrade();

  expect([check(), check(report)]).toEqual([{ gate: "gate", becauseOf: null }, null]);
  cluster.run({ kind: "remove-job", jobId: build });
  expect(check()).toEqual({ gate: `job ${build}`, becauseOf: null });
});
