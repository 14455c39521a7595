import { expect, test } from "bun:test";
import { PLAIN_FILES_LEVEL } from "../../model/feature-level.ts";
import type { NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { job, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "../plan.ts";
import { WhyWaiting } from "../why-waiting.ts";

const NONE = new Set<NodeId>();
const EARLIER = PLAIN_FILES_LEVEL - 1;
const FILES = { artifacts: ["out"] };

/** n1 has an earlier version and is idle, and n2 is full. Job 1 has completed with artifacts. */
function createCluster(drivers: readonly string[], secondLevel = PLAIN_FILES_LEVEL): TestCluster {
  const cluster = new TestCluster({ nodes: 2, featureLevel: EARLIER });
  const first = nodeInfo(1, { drivers, featureLevel: EARLIER });
  const second = nodeInfo(2, { drivers, featureLevel: secondLevel, slots: 1 });
  for (const node of [first, second]) cluster.run({ kind: "register-node", node });
  cluster.submit(1, FILES);
  cluster.assign(1, 2);
  cluster.finish(1, 0);
  cluster.submit(2);
  cluster.assign(2, 2);
  return cluster;
}

function situation({ state: view, now }: TestCluster) {
  return { view, now, suspects: NONE, lowOnDisk: NONE, unanswering: NONE, inFlight: [] };
}

const assigned = (cluster: TestCluster): readonly string[] =>
  plan({ ...situation(cluster), policy: "least-loaded", limits: PLAN_LIMITS }).assignments.map(
    ({ jobId, nodeId }) => `${Number(jobId)} on ${nodeId}`,
  );

test.each<[string, Partial<JobSpec>]>([
  ["artifacts", FILES],
  ["inputs", { after: [{ job: job(1), when: "success" }] }],
])("a plain job with %s waits for an upgraded node, and others pass it", (_, spec) => {
  const cluster = createCluster(["plain"]);
  for (const number of [3, 4]) cluster.submit(number, spec);
  cluster.submit(5);

  expect(assigned(cluster)).toEqual(["5 on n1"]);
});

test("the explanation names the upgrade", () => {
  const cluster = createCluster(["plain"]);

  cluster.submit(3, FILES);

  expect(new WhyWaiting(situation(cluster)).of(job(3))?.nodes[0]?.reason).toContain("upgrade");
});

test.each([
  ["it has a sandbox", createCluster(["bubblewrap", "plain"])],
  ["no node is known to be newer", createCluster(["plain"], EARLIER)],
])("an earlier node gets a job with files if %s", (_, cluster) => {
  cluster.submit(3, FILES);

  expect(assigned(cluster)).toEqual(["3 on n1"]);
});
