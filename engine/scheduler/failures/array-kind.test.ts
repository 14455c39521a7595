import { expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { job, node, nodeInfo, TestCluster } from "../../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "../plan.ts";
import { WhyWaiting } from "../why-waiting.ts";

const NONE = new Set<NodeId>();
const DOCKER = ["docker", "unshare"];
const PROCESS = ["bubblewrap"];

function register(cluster: TestCluster, number: number, drivers: string[], slots: number): void {
  const info = nodeInfo(number, { drivers, slots });
  cluster.run({ kind: "register-node", node: info });
}

/** Each node has two slots. Job 1 is an array of ten. */
function createCluster(nodes: readonly string[][], spec: Partial<JobSpec> = {}): TestCluster {
  const cluster = new TestCluster({ nodes: nodes.length });
  for (const [at, drivers] of nodes.entries()) register(cluster, at + 1, drivers, 2);
  cluster.submit(1, { ...spec, array: { count: 10, maxParallel: 0, items: [], only: [] } });
  return cluster;
}

function situation({ state: view, now }: TestCluster, suspects: ReadonlySet<NodeId> = NONE) {
  return { view, now, suspects, lowOnDisk: NONE, unanswering: NONE, inFlight: [] };
}

/** Applies one plan, and returns the nodes that it used. */
function assign(cluster: TestCluster, suspects?: ReadonlySet<NodeId>): string {
  const input = situation(cluster, suspects);
  const { assignments } = plan({ ...input, policy: "least-loaded", limits: PLAN_LIMITS });
  if (assignments.length > 0) cluster.change({ kind: "assign-attempts", assignments });
  return [...new Set(assignments.map(({ nodeId }) => nodeId))].sort().join();
}

test.each<[string, string[][], Partial<JobSpec>, string]>([
  ["Docker if both have as many slots", [PROCESS, DOCKER], {}, "n2"],
  ["the sandbox with the most slots", [PROCESS, DOCKER, ["unshare"]], {}, "n1,n3"],
  ["a sandbox before the plain driver", [["plain"], PROCESS, ["plain"]], {}, "n2"],
  ["the one that can run it", [PROCESS, DOCKER, PROCESS], { user: "postgres" }, "n2"],
  ["every node if it names the driver", [PROCESS, DOCKER], { driver: "process" }, "n1,n2"],
])("an array uses %s", (_, nodes, spec, expected) => {
  expect(assign(createCluster(nodes, spec))).toBe(expected);
});

test("an array keeps its kind when the other grows, and other jobs pass it", () => {
  const cluster = createCluster([PROCESS, DOCKER]);
  assign(cluster);

  register(cluster, 1, PROCESS, 8);

  expect(assign(cluster)).toBe("");
  const waiting = cluster.state.element(job(1), 2)?.id ?? job(0);
  const [first] = new WhyWaiting(situation(cluster)).of(waiting)?.nodes ?? [];
  expect(first?.reason).toContain("but this array uses the docker driver");
  cluster.submit(2);
  expect(assign(cluster)).toBe("n1");
});

test("an array waits for a silent node of its kind, but not for a lost one", () => {
  const cluster = createCluster([PROCESS, DOCKER]);
  assign(cluster);

  expect(assign(cluster, new Set([node(2)]))).toBe("");
  cluster.mark(2, "lost");
  expect(assign(cluster)).toBe("n1");
});
