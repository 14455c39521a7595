import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { NOTHING_RAN } from "../../model/jobs/run-facts.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { workerInfo } from "../../state/testing/temporary-worker.ts";
import { job, specWith } from "../../state/testing/test-cluster.ts";
import { LedCluster } from "../testing/led-cluster.ts";

const WORKER = workerInfo("w1", "store", { featureLevel: FEATURE_LEVEL, drivers: ["plain"] });
const AGENT = {
  memoryUsedBytes: 0,
  cpuUsedMillis: 0,
  lowDisk: false,
  version: "",
  waitMillis: 0,
  queued: [],
};

test.each([
  ["a heartbeat", false],
  ["a registration", true],
])("a lost node that returns with %s delivers its result before a new attempt", (_, registers) => {
  const cluster = new LedCluster(1);
  const { node, duties } = cluster.leading();
  duties.register(WORKER, () => {});
  const jobs = [{ jobId: job(1), spec: encodeSpec(specWith({ driver: "plain" })) }];
  node.replica.propose(
    { principal: "user/ann:admin", body: { kind: "submit-jobs", jobs } },
    () => {},
  );
  cluster.world.advance(35_000);
  const attempts = () => node.replica.view.attemptsOf(job(1));
  const exit = { ...NOTHING_RAN, phase: "exited", end: "exited", exitCode: 0 } as const;
  const tasks = attempts().map(({ id, fence }) => ({ ...exit, attemptId: id, fence }));
  const whileLost = attempts().map(({ state }) => state);

  if (registers) duties.register(WORKER, () => {});
  cluster.world.advance(200);
  duties.holdTasks({ nodeId: WORKER.nodeId, tasks, agent: AGENT }, () => {});
  cluster.world.advance(200);

  expect(whileLost).toEqual(["lost"]);
  expect(attempts().map(({ state }) => state)).toEqual(["exited"]);
});
