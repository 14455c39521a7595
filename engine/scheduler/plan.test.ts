import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import type { NodeId, UnixMillis } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { RegisterNode } from "../state/command.ts";
import { job, node, nodeInfo, TestCluster } from "../state/testing/test-cluster.ts";
import { capacitiesOf, demandOf, take } from "./capacity.ts";
import { hasDriver, obstacleFor, permanentObstacle } from "./feasibility.ts";
import { PLAN_LIMITS, type Plan, type PlanInput, plan } from "./plan.ts";
import { bestOf, closestTo } from "./ranking.ts";

const MIB = 1024 * 1024;

const planFor = (cluster: TestCluster, change: Partial<PlanInput> = {}): Plan =>
  plan({
    view: cluster.state,
    now: cluster.now,
    suspects: new Set(),
    unanswering: new Set(),
    lowOnDisk: new Set(),
    inFlight: [],
    policy: "least-loaded",
    limits: PLAN_LIMITS,
    ...change,
  });

const placed = ({ assignments }: Plan): readonly string[] =>
  assignments.map(({ jobId, number, nodeId }) => `${Number(jobId)}.${number} ${nodeId}`);

const needs = (cpuMillis: number, change: Partial<JobSpec> = {}): Partial<JobSpec> => ({
  resources: { cpuMillis, memoryBytes: 64 * MIB, pids: 16 },
  ...change,
});

function clusterOf(...nodes: readonly Partial<RegisterNode>[]): TestCluster {
  const cluster = new TestCluster({ nodes: nodes.length });
  nodes.forEach((change, i) => {
    cluster.run({ kind: "register-node", node: nodeInfo(i + 1, change) });
  });
  return cluster;
}

/** Proposes and applies a plan, as the leader would. */
function carryOut(cluster: TestCluster): Plan {
  const made = planFor(cluster);
  cluster.change({ kind: "assign-attempts", assignments: made.assignments });
  return made;
}

describe("plan: node choice", () => {
  test("jobs spread over the least loaded nodes, ties to the smaller id", () => {
    const cluster = clusterOf({}, {}, {});
    for (let number = 1; number <= 4; number++) cluster.submit(number);

    expect(placed(planFor(cluster))).toEqual(["1.1 n1", "2.1 n2", "3.1 n3", "4.1 n1"]);
  });

  test("an unresponsive node gets only jobs that fit nowhere else", () => {
    const cluster = clusterOf({}, { slots: 1 });
    for (let number = 1; number <= 2; number++) cluster.submit(number);
    const unreachablePeers = new Set([node(1)]);

    expect(placed(planFor(cluster))).toEqual(["1.1 n1", "2.1 n1"]);
    expect(placed(planFor(cluster, { unanswering: unreachablePeers }))).toEqual([
      "1.1 n2",
      "2.1 n1",
    ]);
  });

  test("N9: load is what live attempts hold, and ends with them", () => {
    const cluster = clusterOf({}, {});
    cluster.start(1, needs(3_000), 1);
    cluster.submit(2);
    expect(placed(planFor(cluster))).toEqual(["2.1 n2"]);

    cluster.finish(1, 0);
    cluster.start(3, needs(1_000), 2);

    expect(placed(planFor(cluster))).toEqual(["2.1 n1"]);
  });

  test("slots, cpu and memory are reserved from the moment of assignment", () => {
    const cluster = clusterOf({ slots: 2, cpuMillis: 1_000, memoryBytes: 256 * MIB });
    const light = { resources: { cpuMillis: 1, memoryBytes: MIB, pids: 1 } };
    for (let number = 1; number <= 3; number++) cluster.submit(number, light);

    expect(placed(carryOut(cluster))).toEqual(["1.1 n1", "2.1 n1"]);
    expect(placed(planFor(cluster))).toEqual([]);
  });

  test.each<[string, Partial<RegisterNode>]>([
    ["cpu", { cpuMillis: 400 }],
    ["memory", { memoryBytes: 128 * MIB }],
    ["slots", { slots: 0 }],
    ["the docker driver", { drivers: ["bubblewrap"] }],
    ["the worker role", { roles: ["server"] }],
  ])("a node that lacks %s is passed over", (_, lack) => {
    const cluster = clusterOf(lack, {});
    cluster.submit(1, { image: "alpine:3.20" });

    expect(placed(planFor(cluster))).toEqual(["1.1 n2"]);
  });

  test("draining, lost and suspect nodes (S10), and those low on disk (S17), get no new work", () => {
    const cluster = clusterOf({}, {}, {}, {}, {});
    cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 1_000, message: "" });
    cluster.mark(2, "lost");
    cluster.submit(1);

    const suspects = new Set([node(3)]);
    const made = planFor(cluster, { suspects, lowOnDisk: new Set([node(4)]) });

    expect(placed(made)).toEqual(["1.1 n5"]);
  });

  test("a job that can prune user-cache goes to a low disk, if no other node suits it", () => {
    const labels = { "nl.volume/user-cache": "" };
    const cluster = clusterOf({ labels }, { labels });
    const volumes = [{ source: "user-cache", target: "/cache", readOnly: false }];
    cluster.submit(1, { volumes });
    cluster.submit(2, { volumes, artifacts: ["*"] });
    const placedWith = (...low: number[]) =>
      placed(planFor(cluster, { lowOnDisk: new Set(low.map(node)) }));

    expect([placedWith(1), placedWith(1, 2)]).toEqual([["1.1 n2", "2.1 n2"], ["1.1 n1"]]);
  });

  test.each<[Partial<JobSpec>, readonly string[]]>([
    [{ driver: "process" }, ["bubblewrap"]],
    [{ driver: "process" }, ["unshare"]],
    [{ driver: "plain" }, ["plain"]],
    [{ driver: "docker" }, ["docker"]],
    [{ image: "alpine" }, ["docker"]],
    [{ driver: "auto" }, ["plain"]],
  ])("%j is assigned to the node whose drivers are %j", (spec, drivers) => {
    const cluster = clusterOf({ drivers: [] }, { drivers });
    cluster.submit(1, spec);

    expect(placed(planFor(cluster))).toEqual(["1.1 n2"]);
  });

  test("a job whose driver no node has is placed, so that it fails with a reason", () => {
    const cluster = clusterOf({ drivers: ["bubblewrap"] });
    cluster.submit(1, { image: "alpine:3.20" });

    expect(placed(planFor(cluster))).toEqual(["1.1 n1"]);
  });

  test("a job waits for a driver while a node that has it is unavailable", () => {
    const cluster = clusterOf({ drivers: ["bubblewrap"] }, { drivers: ["docker"] });
    cluster.mark(2, "lost");
    cluster.submit(1, { image: "alpine:3.20" });

    expect(placed(planFor(cluster))).toEqual([]);
  });

  test("the next attempt avoids the last node unless no other fits", () => {
    const cluster = clusterOf({}, { cpuMillis: 1_000 });
    cluster.start(1, {}, 1);
    cluster.report(1, { end: "agent-fault" });

    expect(planFor(cluster).assignments).toEqual([
      { jobId: job(1), number: 2, nodeId: node(2), cause: "agent-fault" },
    ]);
    expect(placed(planFor(cluster, { suspects: new Set([node(2)]) }))).toEqual(["1.2 n1"]);
  });

  test("pending assignments hold their capacity and are not repeated", () => {
    const cluster = clusterOf({ slots: 2 });
    for (let number = 1; number <= 3; number++) cluster.submit(number);
    const inFlight = planFor(cluster, {
      limits: { ...PLAN_LIMITS, assignmentsMax: 1 },
    }).assignments;

    expect(inFlight).toHaveLength(1);
    expect(placed(planFor(cluster, { inFlight }))).toEqual(["2.1 n1"]);
  });
});

describe("plan: in which order", () => {
  test("priority first, then submission", () => {
    const cluster = clusterOf({ slots: 3 });
    cluster.submit(1, { priority: 10 });
    cluster.submit(2, { priority: 50 });
    cluster.submit(3, { priority: 90 });
    cluster.submit(4, { priority: 50 });

    expect(placed(planFor(cluster))).toEqual(["3.1 n1", "2.1 n1", "4.1 n1"]);
  });

  test("a job that fits nowhere reserves a node, so later jobs that would delay it use the others", () => {
    const cluster = clusterOf({ cpuMillis: 4_000 }, { cpuMillis: 2_000 });
    cluster.start(1, needs(1_000), 1);
    cluster.submit(2, needs(4_000));
    for (let number = 3; number <= 8; number++) cluster.submit(number, needs(1_000));

    expect(placed(planFor(cluster))).toEqual(["3.1 n2", "4.1 n2"]);
  });

  test("later jobs start on a reserved node while the waiting job would fit next to them", () => {
    const cluster = clusterOf({ slots: 8 });
    cluster.start(1, needs(2_000));
    cluster.submit(2, needs(3_000));
    for (let number = 3; number <= 6; number++) cluster.submit(number, needs(500));

    expect(placed(carryOut(cluster))).toEqual(["3.1 n1", "4.1 n1"]);
    expect(placed(carryOut(cluster))).toEqual([]);
    cluster.finish(1, 0);
    expect(placed(carryOut(cluster))).toEqual(["2.1 n1"]);
  });

  test("small jobs that keep coming do not starve a big one", () => {
    const cluster = clusterOf({ cpuMillis: 2_000 }, { cpuMillis: 2_000 });
    for (let number = 1; number <= 4; number++) cluster.submit(number, needs(1_000));
    carryOut(cluster);
    cluster.submit(100, needs(2_000));

    let next = 101;
    for (let turn = 0; turn < 8 && cluster.job(100).state === "pending"; turn++) {
      cluster.submit(next, needs(1_000));
      next += 1;
      const running = [1, 2].flatMap((number) => cluster.state.liveAttempts(node(number)));
      const [oldest] = running.toSorted((a, b) => a.fence - b.fence);
      if (oldest !== undefined) cluster.reportAttempt(oldest, { end: "exited", exitCode: 0 });
      carryOut(cluster);
    }

    expect(cluster.job(100).state).toBe("assigned");
  });

  test("a job that is too large for every node delays no other job", () => {
    const cluster = clusterOf({});
    cluster.submit(1, needs(64_000));
    cluster.submit(2);

    expect(placed(planFor(cluster))).toEqual(["2.1 n1"]);
  });

  test("a job in backoff is skipped until it expires, and keeps its queue position", () => {
    const cluster = clusterOf({});
    const retries = {
      count: 1,
      backoffMillis: 5_000,
      maxBackoffMillis: 5_000,
      onExit: [],
      notOnExit: [],
    };
    cluster.start(1, { retries });
    cluster.finish(1, 1);
    cluster.submit(2);
    const due = cluster.job(1).run?.notBefore ?? (0 as UnixMillis);

    const early = planFor(cluster);
    expect(placed(early)).toEqual(["2.1 n1"]);
    expect(early.nextDueAt).toBe(due);

    const late = planFor(cluster, { now: due });
    expect(placed(late)).toEqual(["1.2 n1", "2.1 n1"]);
    expect(late.nextDueAt).toBeNull();
  });
});

describe("plan: limits", () => {
  test("S12: one plan assigns no more than its limit", () => {
    const cluster = clusterOf({ slots: 10, cpuMillis: 100_000 });
    for (let number = 1; number <= 9; number++) cluster.submit(number);

    const made = planFor(cluster, { limits: { ...PLAN_LIMITS, assignmentsMax: 5 } });

    expect(made.assignments).toHaveLength(5);
  });

  test("a small job is placed at once behind any number of unplaceable jobs", () => {
    const cluster = clusterOf({ cpuMillis: 4_000 }, { cpuMillis: 2_000, labels: { gpu: "" } });
    cluster.start(1, needs(4_000), 1);
    // Each has its own spec and reason: it is too large, the node is reserved for the first of
    // them, or it needs something that no node has.
    for (let number = 2; number <= 900; number += 3) {
      cluster.submit(number, needs(4_000 + number));
      cluster.submit(number + 1, needs(2_001 + number));
      cluster.submit(number + 2, {
        volumes: [{ source: `v${number}`, target: "/x", readOnly: true }],
      });
    }
    cluster.submit(9_999, needs(100));

    expect(placed(planFor(cluster))).toEqual(["9999.1 n2"]);
  });

  test("only a limited number of jobs reserve nodes; later ones use free capacity", () => {
    const cluster = clusterOf({}, {}, {});
    for (let number = 1; number <= 3; number++) cluster.start(number, needs(1_000), number);
    for (let number = 4; number <= 9; number++) cluster.submit(number, needs(4_000));
    cluster.submit(10, needs(500));

    const keeping = (keptMax: number) =>
      placed(planFor(cluster, { limits: { ...PLAN_LIMITS, keptMax } }));
    expect(keeping(3)).toEqual([]);
    expect(keeping(2)).toEqual(["10.1 n3"]);
  });

  test("the queue is not read when there is no capacity", () => {
    const cluster = clusterOf({ slots: 1 });
    cluster.start(1);
    for (let number = 2; number <= 50; number++) cluster.submit(number);
    let read = 0;
    const view = new Proxy(cluster.state, {
      get(target, name) {
        const value: unknown = Reflect.get(target, name, target);
        if (typeof value !== "function") return value;
        return (...given: unknown[]) => {
          if (name === "readyKinds" && given[1] !== "oversubscribed") read += 1;
          return value.apply(target, given);
        };
      },
    });

    expect(placed(planFor(cluster, { view }))).toEqual([]);
    expect(read).toBe(0);
  });

  test("an empty cluster plans nothing", () => {
    const cluster = new TestCluster();
    cluster.submit(1);

    expect(planFor(cluster)).toEqual({ assignments: [], recalls: [], trials: [], nextDueAt: null });
  });
});

describe("plan: every cluster", () => {
  const size = fc.record({
    slots: fc.nat({ max: 4 }),
    cpuMillis: fc.constantFrom(0, 500, 1_000, 4_000),
    memoryBytes: fc.constantFrom(0, 64 * MIB, 256 * MIB),
    drivers: fc.constantFrom<readonly string[]>(
      [],
      ["docker"],
      ["bubblewrap"],
      ["docker", "plain"],
    ),
  });
  const wanted = fc.record({
    cpuMillis: fc.constantFrom(100, 500, 1_000, 8_000),
    memoryBytes: fc.constantFrom(16 * MIB, 64 * MIB, 512 * MIB),
    priority: fc.nat({ max: 2 }),
    image: fc.constantFrom("", "alpine"),
  });

  test("no node is overcommitted, and every assignment is valid when applied", async () => {
    await fc.assert(
      fc.property(
        fc.array(size, { minLength: 1, maxLength: 4 }),
        fc.array(wanted, { minLength: 1, maxLength: 20 }),
        (sizes, jobs) => {
          const cluster = clusterOf(...sizes);
          jobs.forEach(({ cpuMillis, memoryBytes, priority, image }, i) => {
            const resources = { cpuMillis, memoryBytes, pids: 1 };
            cluster.submit(i + 1, { resources, priority, image });
          });

          const made = planFor(cluster);
          const { facts } = cluster.change({
            kind: "assign-attempts",
            assignments: made.assignments,
          });

          expect(facts.filter(({ kind }) => kind === "stale-ignored")).toEqual([]);
          sizes.forEach((has, i) => {
            expect(heldBy(cluster, node(i + 1), jobs)).toSatisfy(
              (held: Held) =>
                held.slots <= has.slots &&
                held.cpuMillis <= has.cpuMillis &&
                held.memoryBytes <= has.memoryBytes,
            );
          });
        },
      ),
      { numRuns: 300 },
    );
  });

  test("matches a naive scan of every job", async () => {
    await fc.assert(
      fc.property(
        fc.array(size, { minLength: 1, maxLength: 4 }),
        fc.array(wanted, { minLength: 1, maxLength: 30 }),
        fc.nat({ max: 4 }),
        (sizes, jobs, keptMax) => {
          const cluster = clusterOf(...sizes);
          jobs.forEach(({ cpuMillis, memoryBytes, priority, image }, i) => {
            const resources = { cpuMillis, memoryBytes, pids: 1 };
            cluster.submit(i + 1, { resources, priority, image });
          });
          const limits = { ...PLAN_LIMITS, keptMax };

          expect(placed(planFor(cluster, { limits }))).toEqual(oneByOne(cluster, keptMax));
        },
      ),
      { numRuns: 150 },
    );
  });

  /** A reference implementation of `plan`, without optimisations. */
  function oneByOne(cluster: TestCluster, keptMax: number): readonly string[] {
    const { state, now } = cluster;
    const capacities = capacitiesOf({
      view: state,
      suspects: new Set(),
      lowOnDisk: new Set(),
      inFlight: [],
    });
    const placements: string[] = [];
    let keptCount = 0;
    for (const one of state.ready(now)) {
      const wants = demandOf(one);
      const isHad = capacities.some((capacity) => hasDriver(capacity, wants.requirements));
      const demand = isHad
        ? wants
        : { ...wants, requirements: { ...wants.requirements, drivers: [] } };
      const fitting = capacities.filter(
        (capacity) =>
          obstacleFor(capacity, demand) === null &&
          capacity.spareSlots > 0 &&
          capacity.spareCpuMillis >= demand.cpuMillis &&
          capacity.memory.spareBytes >= demand.memoryBytes,
      );
      const best = bestOf(fitting, { job: one, demand }, "least-loaded");
      if (best !== undefined) {
        take(best, demand);
        placements.push(`${Number(one.id)}.1 ${best.node.id}`);
        continue;
      }
      const kept = closestTo(
        capacities.filter(
          (capacity) => !capacity.reservedFor && permanentObstacle(capacity, demand) === null,
        ),
        demand,
      );
      if (kept === undefined || keptCount === keptMax) continue;
      kept.reservedFor = one;
      kept.spareSlots = kept.node.slots - 1;
      kept.spareCpuMillis = kept.node.cpuMillis - demand.cpuMillis;
      kept.memory.spareBytes = kept.node.memoryBytes - demand.memoryBytes;
      keptCount += 1;
    }
    return placements;
  }

  type Held = { readonly slots: number; readonly cpuMillis: number; readonly memoryBytes: number };

  function heldBy(
    cluster: TestCluster,
    nodeId: NodeId,
    jobs: readonly { readonly cpuMillis: number; readonly memoryBytes: number }[],
  ): Held {
    const live = cluster.state.liveAttempts(nodeId);
    const wants = live.map(({ jobId }) => jobs[Number(jobId) - 1]);
    return {
      slots: live.length,
      cpuMillis: wants.reduce((sum, want) => sum + (want?.cpuMillis ?? 0), 0),
      memoryBytes: wants.reduce((sum, want) => sum + (want?.memoryBytes ?? 0), 0),
    };
  }
});
