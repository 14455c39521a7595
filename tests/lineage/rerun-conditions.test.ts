import { expect, test } from "bun:test";
import { planRerun } from "../../engine/api/reruns/plan-rerun.ts";
import { rerunJob } from "../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { JobId } from "../../engine/model/ids.ts";
import type { Dependency, JobSpec } from "../../engine/model/job-spec.ts";
import { jobSources } from "../../engine/scheduler/inputs/job-inputs.ts";
import type { Attempt, Job } from "../../engine/state/cluster-state.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { type Flow, flowById } from "../../engine/state/flows/flow.ts";
import { elementId } from "../../engine/state/jobs/element-id.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { flowState } from "../../engine/state/lineage/flow-outcome.ts";
import { job, node, reportOf, specWith } from "../../engine/state/testing/test-cluster.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";

const after = (when: Dependency["when"], ...names: string[]) => ({
  after: names.map((name) => ({ job: name, when })),
});

const step = (position: number, flow = 1): JobId => elementId(job(flow), position);

const CHAIN = { load: {}, total: after("success", "load") };
const [LOAD, TOTAL] = [step(0), step(1)];

test("a step that was cancelled before its dependency ended is forced", async () => {
  const nl = withFlow(CHAIN);
  for (const jobId of [TOTAL, LOAD]) nl.apply({ kind: "cancel-job", jobId });

  const unmet = await rerun(nl, TOTAL, 2, 0);
  await rerun(nl, LOAD, 3, 0);

  expect(unmet).toEqual(["load"]);
  expect(flowState(nl.state, flowById(nl.state, job(1)) as Flow)).toBe("failed");
});

test("a skipped step is not forced if it receives a completed run", async () => {
  const nl = withFlow(CHAIN);
  end(nl, LOAD, 1);
  await rerun(nl, LOAD, 2, 0);
  await rerun(nl, LOAD, 3, 1);

  expect(await rerun(nl, TOTAL, 4)).toEqual([]);
  expect(completedInputs(nl, 4)).toEqual([job(2)]);
});

test("a step is forced if a job outside its flow did not complete", async () => {
  const nl = new ApiCluster();
  submit(nl, 9, { name: "export" });
  withFlow({ load: after("success", job(9)) }, nl);
  end(nl, job(9), 1);

  const request = { onlyFailed: false, fromSteps: [], onlyStep: "", definition: null };
  const plan = planRerun(nl.state, flowById(nl.state, job(1)) as Flow, {
    ...request,
    flowId: job(3),
  });

  expect(plan).toMatchObject({
    value: { remainder: { unmet: ["export"] }, flow: { jobs: [{ rerunCause: "forced" }] } },
  });
  expect(await rerun(nl, LOAD, 2)).toEqual(["export"]);
});

test("the rerun of a rerun still needs the success of a dependency that it waits for", async () => {
  const nl = withFlow(CHAIN);
  end(nl, LOAD, 1);
  await rerun(nl, TOTAL, 2, 0);
  await rerun(nl, LOAD, 3);
  await rerun(nl, job(2), 4);

  end(nl, job(3), 1);

  expect(nl.state.jobs.get(job(4))?.state).not.toBe("pending");
});

test("every id of a step that joins two branches receives only the branch taken last", async () => {
  const nl = withFlow({
    check: { allowFailure: true },
    full: after("success", "check"),
    quick: after("failure", "check"),
    join: after("not_failed", "full", "quick"),
  });
  for (const position of [0, 1, 3]) end(nl, step(position), 0);
  const request = { onlyFailed: false, fromSteps: ["check"], onlyStep: "", definition: null };
  const first = flowById(nl.state, job(1)) as Flow;
  const plan = planRerun(nl.state, first, { ...request, flowId: job(2) });
  assert(plan.ok, "the rerun is accepted");
  nl.apply({ kind: "submit-flow", flow: plan.value.flow, mayUseAll: false });
  for (const position of [0, 2, 3]) end(nl, step(position, 2), Number(position === 0));

  const unmet = [await rerun(nl, step(3, 2), 3, 0), await rerun(nl, step(3), 4, 0)];

  expect(unmet).toEqual([[], []]);
  expect([3, 4].map((number) => completedInputs(nl, number))).toEqual([[step(2, 2)], [step(2, 2)]]);
});

test("--failed does not repeat an item that a full rerun with other items has completed", async () => {
  const nl = new ApiCluster();
  const array = (...items: string[]) => ({ array: { count: 2, items, only: [], maxParallel: 0 } });
  submit(nl, 1, array("a", "b"));
  for (const index of [0, 1]) end(nl, elementId(job(1), index), index);
  submit(nl, 2, array("x", "b"), job(1));
  for (const index of [0, 1]) end(nl, elementId(job(2), index), 0);

  const request = { jobId: job(1), newJobId: job(3), onlyFailed: true, spec: undefined };

  expect(await rerunJob(nl.context, ALICE, request)).toMatchObject({
    error: { message: `job ${job(1)} has no failures to rerun` },
  });
});

function submit(nl: ApiCluster, number: number, fields: Partial<JobSpec>, rerunOf?: JobId): void {
  const spec = encodeSpec(specWith(fields));
  nl.apply({
    kind: "submit-jobs",
    jobs: [{ jobId: job(number), spec, ...(rerunOf && { rerunOf }) }],
  });
}

function withFlow(steps: Record<string, Partial<JobSpec>>, nl = new ApiCluster()): ApiCluster {
  const jobs = Object.entries(steps).map(([name, fields]) => ({
    name,
    spec: specWith({ name, ...fields }),
  }));
  const flow = bindFlow({ flowId: job(1), name: "sums", jobs });
  assert(flow.ok, "the flow is valid");
  nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
  return nl;
}

/** Returns the unmet dependencies. Without an exit code, the rerun stays unfinished. */
async function rerun(nl: ApiCluster, jobId: JobId, number: number, exitCode?: number) {
  const request = { jobId, newJobId: job(number), onlyFailed: false, spec: undefined };
  const response = await rerunJob(nl.context, ALICE, request);
  assert(response.ok, "the rerun is accepted");
  if (exitCode !== undefined) end(nl, job(number), exitCode);
  return response.value.remainder?.unmet;
}

function end(nl: ApiCluster, jobId: JobId, exitCode: number): void {
  const assignments = [{ jobId, number: 1, nodeId: node(1), cause: "first" } as const];
  nl.apply({ kind: "assign-attempts", assignments });
  const attempt = nl.state.attemptsOf(jobId)[0] as Attempt;
  nl.apply({ kind: "report-attempts", reports: [reportOf(attempt, { end: "exited", exitCode })] });
}

const completedInputs = ({ state }: ApiCluster, number: number): readonly JobId[] =>
  jobSources(state, state.jobs.get(job(number)) as Job).flatMap(({ runs }) =>
    runs.isComplete ? runs.full.id : [],
  );
