import { expect, mock, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { capabilityLabels } from "../../model/node/driver-capabilities.ts";
import { job, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "../plan.ts";
import { WhyWaiting } from "../why-waiting.ts";

const NONE = new Set<NodeId>();
const FILES = { artifacts: ["out"] };
const BRIDGE = { network: "bridge" } as const;

/** n1 is idle and n2 is full. Job 1 has completed with artifacts. */
function createCluster(drivers: readonly string[]): TestCluster {
  const cluster = new TestCluster({ nodes: 2 });
  const first = nodeInfo(1, { drivers });
  const second = nodeInfo(2, { drivers, slots: 1 });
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

/** Like `createCluster`, but only n2 has a sandbox. */
function createMixedCluster(): TestCluster {
  const cluster = createCluster(["unshare", "plain"]);
  const node = nodeInfo(1, { drivers: ["plain"] });
  cluster.run({ kind: "register-node", node });
  return cluster;
}

test("a job with auto avoids a node that could run it only unconfined, without consent", () => {
  const cluster = createCluster(["landlock", "plain"]);
  const labels = capabilityLabels([{ name: "plain", lacks: ["confinement"] }]);
  cluster.run({ kind: "register-node", node: nodeInfo(1, { drivers: ["plain"], labels }) });
  cluster.submit(3);
  cluster.submit(4, { driver: "plain" });

  expect(assigned(cluster)).toEqual(["4 on n1"]);
});

test.each<[string, Partial<JobSpec>]>([
  ["a network of its own", BRIDGE],
  ["a secret file", { secrets: [{ name: "key", variable: "" }] }],
  ["a size for /tmp", { tmpBytes: 1024 }],
  ["a size for /dev/shm", { shmBytes: 1024 }],
  ["a user", { user: "1234" }],
  ["an artifact in /tmp", { artifacts: ["/tmp/out"] }],
  ["an artifact in /work", { ...FILES, command: ["touch", "/work/out"] }],
  ["inputs in /work", { after: [{ job: job(1), when: "success" }], command: ["ls", "/work"] }],
])("a job with %s waits for the node with a sandbox, and others pass it", (_, spec) => {
  const cluster = createMixedCluster();
  for (const number of [3, 4]) cluster.submit(number, spec);
  cluster.submit(5, FILES);
  cluster.submit(6, { command: ["ls", "/work"] });

  expect(assigned(cluster)).toEqual(["5 on n1", "6 on n1"]);
});

test("the explanation names the missing sandbox", () => {
  const cluster = createMixedCluster();

  cluster.submit(3, BRIDGE);

  expect(new WhyWaiting(situation(cluster)).of(job(3))?.nodes[0]?.reason).toContain("no sandbox");
});

test("a job that fits no node with a sandbox is assigned, so that it fails with the reason", () => {
  const cluster = createMixedCluster();

  cluster.submit(3, { ...BRIDGE, require: ["node=n1"] });

  expect(assigned(cluster)).toEqual(["3 on n1"]);
});

test("an idle node without a sandbox does not make a plan read the whole queue", () => {
  const cluster = createMixedCluster();
  for (let number = 3; number < 2_000; number++) cluster.submit(number, BRIDGE);
  const hasInputs = mock(() => true);

  plan({ ...situation(cluster), policy: "least-loaded", limits: PLAN_LIMITS, hasInputs });

  expect(hasInputs.mock.calls.length).toBeLessThan(1_100);
});

test.each<[string, string, string, Partial<JobSpec>]>([
  ["unshare", "bridge", "bridge network", BRIDGE],
  ["unshare", "", "container driver", { user: "postgres" }],
  [
    "unshare",
    "",
    "container driver",
    { files: [{ path: "/usr/bin/a", content: "", executable: true }] },
  ],
  ["unshare", "root", "root user", { user: "0" }],
  ["docker", "default-image", "default image", { driver: "docker" }],
  ["docker", "files", "use nl's files", { ...FILES, image: "alpine" }],
])("a job avoids %s that lacks %j, and the explanation names the %s", (name, lack, text, spec) => {
  const cluster = createCluster(["docker"]);
  const labels = capabilityLabels([{ name, lacks: lack === "" ? [] : [lack] }]);
  cluster.run({
    kind: "register-node",
    node: nodeInfo(1, { drivers: [name], labels }),
  });

  cluster.submit(3, spec);
  cluster.submit(4, name === "docker" ? { image: "alpine" } : {});

  expect(assigned(cluster)).toEqual(["4 on n1"]);
  expect(new WhyWaiting(situation(cluster)).of(job(3))?.nodes[0]?.reason).toContain(text);
});
