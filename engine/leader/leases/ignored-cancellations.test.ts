import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { HOST_LABEL } from "../../model/jobs/constraints.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { AT_DESK, personalJoinCommands } from "../../state/testing/personal-worker.ts";
import { workerInfo } from "../../state/testing/temporary-worker.ts";
import { job, specWith } from "../../state/testing/test-cluster.ts";
import { LedCluster, registration } from "../testing/led-cluster.ts";

const WORKER = workerInfo("w1", "store", {
  featureLevel: FEATURE_LEVEL,
  drivers: ["plain"],
  labels: { [HOST_LABEL]: AT_DESK.machine, "nl.account/user/eve": "" },
});

/** Cancels a job whose worker never reports its end. Returns its state after 1 and 3 minutes. */
function statesAfterCancel(fields: Partial<JobSpec>, isConnected: boolean): readonly unknown[] {
  const cluster = new LedCluster(1);
  const { node, duties } = cluster.leading();
  const spec = encodeSpec(specWith({ ...AT_DESK, onLost: "wait", ...fields }));
  const commands: readonly CommandBody[] = [
    { kind: "register-node", node: registration("n1") },
    ...personalJoinCommands(WORKER.storeId),
    { kind: "register-node", node: WORKER },
    { kind: "submit-jobs", jobs: [{ jobId: job(1), spec }] },
    { kind: "cancel-job", jobId: job(1) },
  ];
  for (const body of commands) {
    node.replica.propose({ principal: "user/eve", body }, () => {});
    cluster.world.advance(200);
  }
  return [12, 24].map((beats) => {
    for (let beat = 0; beat < beats; beat++) {
      if (isConnected)
        duties.holdTasks({ nodeId: WORKER.nodeId, tasks: [], agent: null }, () => {});
      cluster.world.advance(5_000);
    }
    return node.replica.view.jobs.get(job(1))?.state;
  });
}

test.each([
  ["ends if its worker ignores that", {}, true, "cancelled"],
  ["keeps its grace period", { killGraceMillis: 600_000 }, true, "assigned"],
  ["ends if its worker is silent", {}, false, "cancelled"],
])("a cancelled job %s", (_title, fields, isConnected, state) => {
  expect(statesAfterCancel(fields, isConnected)).toEqual(["assigned", state]);
});
