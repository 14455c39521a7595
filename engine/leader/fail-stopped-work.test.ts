import { expect, test } from "bun:test";
import { BACKGROUND_LEVEL } from "../model/feature-level.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { reportOf, specWith, TestCluster } from "../state/testing/test-cluster.ts";
import { failStoppedWork } from "./fail-stopped-work.ts";

const killedProcesses = "1 background process (gzip)";
const retries = { ...specWith({}).retries, count: 2 };

function afterStop(change: Partial<JobSpec>, featureLevel = BACKGROUND_LEVEL) {
  const cluster = new TestCluster({ nodes: 1, featureLevel });
  cluster.start(1, { retries, ...change });
  const report = reportOf(cluster.newest(1), { end: "exited", exitCode: 0, killedProcesses });
  cluster.run({ kind: "report-attempts", reports: [failStoppedWork(cluster.state, report)] });
  return cluster.job(1);
}

test("a job whose background work was stopped fails, and is not retried", () => {
  const detail = expect.stringContaining(`nl had to stop ${killedProcesses}`);

  expect(afterStop({})).toMatchObject({ state: "failed", run: { exitCode: 1, detail } });
});

test.each<[string, Partial<JobSpec>, number?]>([
  ["with kill_mode: stop", { killMode: "stop" }],
  ["of sbatch", { env: { SLURM_JOB_NAME: "wrap" } }],
  ["at the previous feature level", {}, BACKGROUND_LEVEL - 1],
])("such a job %s completes", (_, change, featureLevel = BACKGROUND_LEVEL) => {
  expect(afterStop(change, featureLevel)).toMatchObject({
    state: "completed",
    run: { detail: "" },
  });
});
