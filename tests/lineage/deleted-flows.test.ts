import { expect, test } from "bun:test";
import { findFlow, getFlow } from "../../engine/api/flows/flows.ts";
import { namedSpecs } from "../../engine/api/reruns/testing/rerun-cluster.ts";
import { assert } from "../../engine/lib/assert.ts";
import { overrideLimits } from "../../engine/model/limits.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { job, specWith } from "../../engine/state/testing/test-cluster.ts";
import { ALICE } from "./api-cluster.ts";
import { EditedCluster } from "./edits/edited-cluster.ts";

const STEPS = namedSpecs([
  specWith({ name: "build" }),
  specWith({ name: "undo", after: [{ job: "build", when: "failure" }] }),
]);

function deploy(nl: EditedCluster, number: number, state: string): void {
  const bound = bindFlow({ flowId: job(number), name: "deploy", jobs: STEPS });
  assert(bound.ok, "the flow is valid");
  nl.jobs = state === "failed" ? { "": "fail" } : {};
  nl.apply({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
  nl.work();
}

function removeJobsAfter(nl: EditedCluster, kept: number): void {
  for (const jobId of [...nl.state.jobs.keys()].slice(kept))
    nl.apply({ kind: "remove-job", jobId });
  nl.reload();
}

async function read(nl: EditedCluster, flow: string) {
  const found = await getFlow(nl.context, ALICE, { flow, stale: false });
  return found.ok ? { flow: found.value.flow, steps: found.value.steps } : found.error;
}

test.each(["completed", "failed"])("a deleted flow that %s keeps its outcome", async (state) => {
  const nl = new EditedCluster();
  deploy(nl, 101, "completed");
  deploy(nl, 102, state);
  const stored = await read(nl, job(102));

  removeJobsAfter(nl, STEPS.length);

  const deleted = await read(nl, job(102));
  assert("flow" in stored && stored.flow !== undefined, "a stored flow can be read");
  const { id, name, submittedAt } = stored.flow;
  expect(deleted).toMatchObject({
    flow: { id, name, submittedAt, state },
    steps: [{ name: "build" }, { name: "undo" }],
  });
  expect(await read(nl, "deploy")).toEqual(deleted);
});

test("the name of a deleted flow selects no earlier flow to rerun, only a later one", () => {
  const nl = new EditedCluster();
  deploy(nl, 101, "completed");
  deploy(nl, 102, "failed");
  removeJobsAfter(nl, STEPS.length);

  expect(findFlow(nl.state, ALICE, "deploy")).toMatchObject({ error: { code: "expired" } });
  deploy(nl, 103, "completed");
  expect(findFlow(nl.state, ALICE, "deploy")).toMatchObject({ value: { id: job(103) } });
});

test("a deleted flow keeps its repaired result without the tombstones of its jobs", async () => {
  using _ = overrideLimits({ tombstones: 1 });
  const nl = new EditedCluster();
  const bound = bindFlow({ flowId: job(101), name: "deploy", jobs: STEPS.slice(0, 1) });
  assert(bound.ok, "the flow is valid");
  nl.jobs = { "": "fail" };
  nl.apply({ kind: "submit-flow", flow: bound.value, mayUseAll: false });
  nl.work();
  nl.jobs = {};
  nl.rerunFailed();
  deploy(nl, 102, "failed");

  removeJobsAfter(nl, 0);

  expect(await read(nl, job(101))).toMatchObject({ flow: { state: "completed" } });
});
