import { describe, expect, test } from "bun:test";
import type { JobSpec, Placement } from "../model/job-spec.ts";
import { machineIdLabels, memoryCgroupLabels } from "../model/node/machine-id.ts";
import type { RegisterNode } from "../state/command.ts";
import { job, nodeInfo, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, type PlanInput, plan } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

const GIB = 1024 ** 3;

function clusterOf(...nodes: readonly Partial<RegisterNode>[]): TestCluster {
  const cluster = new TestCluster({ nodes: nodes.length });
  nodes.forEach((change, i) => {
    cluster.run({ kind: "register-node", node: nodeInfo(i + 1, change) });
  });
  return cluster;
}

const inputOf = (cluster: TestCluster, policy: Placement = "least-loaded"): PlanInput => ({
  view: cluster.state,
  now: cluster.now,
  policy,
  limits: PLAN_LIMITS,
  suspects: new Set(),
  unanswering: new Set(),
  lowOnDisk: new Set(),
  inFlight: [],
});

/** Submits jobs, applies the plan, and returns each job's node in order. */
function placedNodes(cluster: TestCluster, policy: Placement, specs: readonly Partial<JobSpec>[]) {
  const first = cluster.state.jobs.size + 1;
  specs.forEach((spec, i) => {
    cluster.submit(first + i, spec);
  });
  const { assignments } = plan(inputOf(cluster, policy));
  cluster.change({ kind: "assign-attempts", assignments });
  return assignments.map(({ nodeId }) => nodeId).join(" ");
}

const times = (count: number, spec: Partial<JobSpec> = {}) =>
  Array.from({ length: count }, () => spec);

describe("placement", () => {
  const sizes = [{ cpuMillis: 8_000, slots: 16 }, {}, {}];

  test.each<[Placement, string]>([
    ["least-loaded", "n1 n1 n1 n1 n2"],
    ["round-robin", "n1 n2 n3 n1 n2"],
    ["capacity-aware", "n1 n1 n1 n1 n1"],
    ["binpack", "n2 n2 n2 n2 n3"],
  ])("%s", (policy, placements) => {
    expect(placedNodes(clusterOf(...sizes), policy, times(5))).toBe(placements);
  });

  test("round-robin continues where the previous plan ended", () => {
    const cluster = clusterOf({}, {}, {});

    const placements = [1, 1, 2, 1].map((count) =>
      placedNodes(cluster, "round-robin", times(count)),
    );

    expect(placements).toEqual(["n1", "n2", "n3 n1", "n2"]);
  });

  test("spread counts jobs, however large they are", () => {
    const cluster = clusterOf({}, {}, {});
    const large = { resources: { cpuMillis: 3_000, memoryBytes: GIB, pids: 1 } };

    const placements = placedNodes(cluster, "spread", [large, {}, {}, {}, {}, {}]).split(" ");

    expect(placements.slice(0, 3).toSorted()).toEqual(["n1", "n2", "n3"]);
    expect(placements.slice(3).toSorted()).toEqual(["n1", "n2", "n3"]);
  });

  test("random uses all nodes about equally and is deterministic", () => {
    const nodes = times(4).map(() => ({
      slots: 1_000,
      cpuMillis: 1_000_000,
      memoryBytes: 999 * GIB,
    }));
    const counts = new Map<string, number>();

    const placements = placedNodes(clusterOf(...nodes), "random", times(200));
    for (const position of placements.split(" "))
      counts.set(position, (counts.get(position) ?? 0) + 1);

    expect(placedNodes(clusterOf(...nodes), "random", times(200))).toBe(placements);
    for (const count of counts.values()) expect(Math.abs(count - 50)).toBeLessThan(25);
  });

  test("a job's own policy overrides the cluster's", () => {
    const cluster = clusterOf({}, {});

    expect(placedNodes(cluster, "least-loaded", times(3, { placement: "binpack" }))).toBe(
      "n1 n1 n1",
    );
  });
});

describe("node labels", () => {
  const labelled = () =>
    clusterOf({}, { labels: { gpu: "a100", disk: "ssd" } }, { labels: { gpu: "t4" } });

  test.each<[Partial<JobSpec>, string]>([
    [{ require: ["gpu"] }, "n2 n3"],
    [{ require: ["gpu=t4"] }, "n3 n3"],
    [{ require: ["gpu", "disk=ssd"] }, "n2 n2"],
    [{ require: ["node=n2"] }, "n2 n2"],
    [{ prefer: ["gpu", "disk=ssd"] }, "n2 n2"],
    [{ prefer: ["gpu=h100"] }, "n1 n2"],
  ])("%j", (spec, placements) => {
    expect(placedNodes(labelled(), "least-loaded", times(2, spec))).toBe(placements);
  });

  test("a job does not wait for a label that it only prefers", () => {
    const cluster = clusterOf({}, { labels: { gpu: "" }, slots: 1 });

    expect(placedNodes(cluster, "least-loaded", times(2, { prefer: ["gpu"] }))).toBe("n2 n1");
  });

  test("a job that waits for a label reports it, and delays no other job", () => {
    const cluster = labelled();

    expect(placedNodes(cluster, "least-loaded", [{ require: ["gpu=h100"] }, {}])).toBe("n1");
    expect(new WhyWaiting(inputOf(cluster)).of(job(1))?.words).toStartWith(
      "waits for a node with label gpu=h100: ",
    );
  });
});

describe("nodes on one machine", () => {
  const onMachine = (id: string, cgroup: string | null = null): Partial<RegisterNode> => ({
    slots: 4,
    cpuMillis: 4000,
    memoryBytes: 10 * GIB,
    labels: {
      ...machineIdLabels(id, { account: "ada", directory: "/nl" }),
      ...memoryCgroupLabels(cgroup),
    },
  });
  const sized = (gib: number): Partial<JobSpec> => ({
    resources: { cpuMillis: 100, memoryBytes: gib * GIB, pids: 0 },
  });
  const local = (): TestCluster => clusterOf(onMachine("a"), onMachine("a"), onMachine("a"));

  test.each(["least-loaded", "random"] as const)("share its memory under %s", (policy) => {
    const cluster = local();

    expect(placedNodes(cluster, policy, times(3, sized(6)))).toMatch(/^n\d$/);
    expect(placedNodes(cluster, policy, [])).toBe("");
    expect(new WhyWaiting(inputOf(cluster)).of(job(2))?.nodes.map(({ reason }) => reason)).toEqual(
      Array(3).fill("is full: it lacks 2048 MiB of memory"),
    );
  });

  test("run a job that needs all of its memory, and still spread small jobs", () => {
    expect(placedNodes(local(), "least-loaded", [sized(10)])).toBe("n1");
    expect(placedNodes(local(), "least-loaded", times(4, sized(3)))).toBe("n1 n2 n3");
  });

  test("keep its memory for a large job that waits", () => {
    const jobs = [sized(6), sized(9), sized(1), sized(1)];

    expect(placedNodes(local(), "least-loaded", jobs)).toBe("n1 n2");
  });

  test("share nothing with other machines, other cgroups or nodes of an earlier version", () => {
    const earlier = { ...onMachine("a"), labels: {} };
    const nodes = [onMachine("a"), onMachine("b"), onMachine("a", "unit"), earlier, earlier];

    expect(placedNodes(clusterOf(...nodes), "least-loaded", times(6, sized(6)))).toBe(
      "n1 n2 n3 n4 n5",
    );
  });
});
