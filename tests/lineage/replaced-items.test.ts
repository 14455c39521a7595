import { expect, test } from "bun:test";
import { rerunJob } from "../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { JobId } from "../../engine/model/ids.ts";
import type { Attempt } from "../../engine/state/cluster-state.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { elementId } from "../../engine/state/jobs/element-id.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { job, node, reportOf, specWith } from "../../engine/state/testing/test-cluster.ts";
import { JobSpec } from "../../proto/gen/nl/v1/spec.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";

const [PART, MERGE] = [elementId(job(1), 0), elementId(job(1), 1)];

test.each([
  ["replaced", PART, []],
  ["current", job(2), ["merge"]],
])("the rerun of a %s item leaves these steps to run", async (_, array, steps) => {
  const nl = new ApiCluster();
  const merge = specWith({ name: "merge", after: [{ job: "part", when: "success" }] });
  const jobs = [
    { name: "part", spec: withItems("a", "b") },
    { name: "merge", spec: merge },
  ];
  const flow = bindFlow({ flowId: job(1), name: "f", jobs });
  assert(flow.ok, "the flow is valid");
  nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
  completeAll(nl);
  await rerun(nl, {
    jobId: PART,
    newJobId: job(2),
    spec: JobSpec.decode(encodeSpec(withItems("c", "d"))),
  });
  await rerun(nl, { jobId: MERGE, newJobId: job(3) });

  const remainder = await rerun(nl, { jobId: elementId(array, 0), newJobId: job(4) });

  expect<unknown>(remainder).toMatchObject({ steps, outOfDate: steps });
});

const withItems = (...items: string[]) =>
  specWith({ name: "part", array: { count: items.length, maxParallel: 0, items, only: [] } });

async function rerun(nl: ApiCluster, request: { jobId: JobId; newJobId: JobId; spec?: JobSpec }) {
  const result = await rerunJob(nl.context, ALICE, {
    onlyFailed: false,
    spec: undefined,
    ...request,
  });
  assert(result.ok, "the rerun is accepted");
  completeAll(nl);
  return result.value.remainder;
}

function completeAll(nl: ApiCluster): void {
  for (let [next] = nl.state.ready(nl.now); next; [next] = nl.state.ready(nl.now)) {
    const assignments = [{ jobId: next.id, number: 1, nodeId: node(1), cause: "first" } as const];
    nl.apply({ kind: "assign-attempts", assignments });
    const attempt = nl.state.attemptsOf(next.id)[0] as Attempt;
    const reports = [reportOf(attempt, { end: "exited", exitCode: 0 })];
    nl.apply({ kind: "report-attempts", reports });
  }
}
