import { expect, test } from "bun:test";
import { rerunFlow } from "../../engine/api/flows/rerun-flow.ts";
import { rerunJob } from "../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { JobId } from "../../engine/model/ids.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { elementId } from "../../engine/state/jobs/element-id.ts";
import { job, specWith } from "../../engine/state/testing/test-cluster.ts";
import { ALICE, ApiCluster } from "./api-cluster.ts";

const STEP = elementId(job(1), 0);

const RERUNS = {
  job: (nl: ApiCluster, newJobId: JobId) =>
    rerunJob(nl.context, ALICE, { jobId: STEP, newJobId, onlyFailed: false, spec: undefined }),
  flow: (nl: ApiCluster, newFlowId: JobId) =>
    rerunFlow(nl.context, ALICE, {
      flow: job(1),
      newFlowId,
      onlyFailed: false,
      options: undefined,
    }),
};

test.each(["job", "flow"] as const)(
  "accepts one of two simultaneous reruns of a %s",
  async (kind) => {
    const nl = withFinishedFlow();

    const answers = await Promise.all([job(2), job(3)].map((id) => RERUNS[kind](nl, id)));

    expect(answers.map((one) => one.ok || one.error.code)).toEqual([true, "wrong_state"]);
  },
);

test.each(["job", "flow"] as const)(
  "answers a request for a %s that arrives twice",
  async (kind) => {
    const nl = withFinishedFlow();

    const answers = await Promise.all([job(2), job(2)].map((id) => RERUNS[kind](nl, id)));

    expect(answers.map((one) => one.ok && one.value.existed)).toEqual([false, true]);
    expect(answers.map((one) => one.ok)).toEqual([true, true]);
  },
);

/** Its commits take time, as those of a real cluster do. */
function withFinishedFlow(): ApiCluster {
  const nl = new ApiCluster();
  const jobs = [{ name: "pay", spec: specWith({ name: "pay" }) }];
  const flow = bindFlow({ flowId: job(1), name: "payments", jobs });
  assert(flow.ok, "the flow is valid");
  nl.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
  nl.apply({ kind: "cancel-job", jobId: STEP });
  const { replica } = nl.context;
  const { propose } = replica;
  const later: typeof propose = (...args) => void setImmediate(() => propose(...args));
  Object.assign(replica, { propose: later });
  return nl;
}
