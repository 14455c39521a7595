import { expect, test } from "bun:test";
import { rerunJob } from "../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { JobId } from "../../engine/model/ids.ts";
import { inputObstacle } from "../../engine/scheduler/inputs/input-obstacle.ts";
import type { Attempt, Job } from "../../engine/state/cluster-state.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { elementId } from "../../engine/state/jobs/element-id.ts";
import { job, node, reportOf, specWith } from "../../engine/state/testing/test-cluster.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";

const [BUILD, GATE, DEPLOY] = [elementId(job(1), 0), elementId(job(1), 1), elementId(job(1), 2)];

test.each([
  ["rejected", true, "build has changed since gate was approved"],
  ["cancelled", true, "build has changed since gate was approved"],
  ["approved", true, undefined],
  ["rejected", false, undefined],
])("a queued step, if its gate's rerun is %s (new work: %p)", async (end, hasNewWork, words) => {
  const nl = withQueuedStep();
  if (hasNewWork) complete(nl, await rerun(nl, BUILD, job(2)));
  const jobId = await rerun(nl, GATE, job(3));

  if (end === "cancelled") nl.apply({ kind: "cancel-job", jobId });
  else nl.apply({ kind: "decide-approval", jobId, isApproved: end === "approved" });
  if (end === "approved") complete(nl, jobId);

  const queued = nl.state.jobs.get(DEPLOY) as Job;
  expect(queued.reason).toBe("queued");
  const situation = { view: nl.state, now: nl.now, suspects: new Set<never>() };
  expect<unknown>(inputObstacle(situation, queued)?.words).toBe(words);
});

function withQueuedStep(): ApiCluster {
  const nl = new ApiCluster();
  const step = (name: string, after: readonly string[], approve = "") => ({
    name,
    spec: specWith({ name, approve, after: after.map((one) => ({ job: one, when: "success" })) }),
  });
  const jobs = [
    step("build", []),
    step("gate", ["build"], "Go?"),
    step("deploy", ["build", "gate"]),
  ];
  const flow = bindFlow({ flowId: job(1), name: "release", jobs });
  assert(flow.ok, "the flow is valid");
  nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
  complete(nl, BUILD);
  nl.apply({ kind: "decide-approval", jobId: GATE, isApproved: true });
  complete(nl, GATE);
  return nl;
}

async function rerun(nl: ApiCluster, jobId: JobId, newJobId: JobId): Promise<JobId> {
  const request = { jobId, newJobId, onlyFailed: false, spec: undefined };
  assert((await rerunJob(nl.context, ALICE, request)).ok, "the rerun is accepted");
  return newJobId;
}

function complete(nl: ApiCluster, jobId: JobId): void {
  const assignments = [{ jobId, number: 1, nodeId: node(1), cause: "first" } as const];
  nl.apply({ kind: "assign-attempts", assignments });
  const attempt = nl.state.attemptsOf(jobId)[0] as Attempt;
  nl.apply({
    kind: "report-attempts",
    reports: [reportOf(attempt, { end: "exited", exitCode: 0 })],
  });
}
