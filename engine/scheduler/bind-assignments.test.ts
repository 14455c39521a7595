import { describe, expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { machineIdLabels } from "../model/node/machine-id.ts";
import type { Assignment } from "../state/command.ts";
import { restoreState } from "../state/snapshot/restore-state.ts";
import { joinCommands } from "../state/testing/temporary-worker.ts";
import { job, node, nodeInfo, TestCluster } from "../state/testing/test-cluster.ts";
import { bindAssignments } from "./bind-assignments.ts";
import { startProgress } from "./why-waiting.ts";

const AT_DESK = { here: "/home", machine: "desk", driver: "plain" } as const;

/** n1 and n2 share the machine `desk`, and n3 is on `spare`. All have the directory `/nfs`. */
function twoMachines(): TestCluster {
  const cluster = new TestCluster({ nodes: 3 });
  ["desk", "desk", "spare"].forEach((machine, i) => {
    const labels = {
      ...machineIdLabels(machine, { account: "alice", directory: `${i}` }),
      "nl.machine": machine,
      "nl.account/user/alice": "",
      "nl.shared//nfs": "",
    };
    const own = { labels, drivers: ["plain"], rpcAddress: `${machine}:717${i}` };
    cluster.run({ kind: "register-node", node: nodeInfo(i + 1, own) });
  });
  return cluster;
}

const first = (number: number, nodeId: NodeId = node(1)): Assignment => ({
  jobId: job(number),
  number: 1,
  nodeId,
  cause: "first",
});

/** Submits a job and assigns it as the leader does. Returns whether its attempt is bound. */
function assign(cluster: TestCluster, change: Partial<JobSpec>, assignment = first(1)): boolean {
  const number = Number(assignment.jobId);
  cluster.submit(number, { ...AT_DESK, ...change });
  const assignments = bindAssignments(cluster.state, [assignment]);
  cluster.run({ kind: "assign-attempts", assignments });
  return cluster.newest(number).isBound === true;
}

describe("an attempt", () => {
  test.each<[string, Partial<JobSpec>]>([
    ["only the nodes of its machine suit it", {}],
    ["it has once", { once: true }],
    ["its other machine has no node", { machine: "desk,gone" }],
    ["its labels rule out its other machine", { machine: "desk,spare", require: ["node=n1"] }],
  ])("is bound if %s", (_, change) => {
    expect(assign(twoMachines(), change)).toBe(true);
  });

  test.each<[string, Partial<JobSpec>]>([
    ["it has no here", { here: "", machine: "", require: ["node=n1"] }],
    ["it lists another machine", { machine: "desk,spare" }],
    ["another machine shares its directory", { here: "/nfs/data" }],
    ["it has lost_after", { lostAfterMillis: 30_000 }],
    ["it has on_lost: fail", { onLost: "fail" }],
  ])("is not bound if %s", (_, change) => {
    expect(assign(twoMachines(), change)).toBe(false);
  });

  test("is not bound while its other machine is lost", () => {
    const cluster = twoMachines();
    cluster.mark(3, "lost");

    expect(assign(cluster, { machine: "spare,desk" })).toBe(false);
  });

  test("is not bound if it reserves a resource, or runs on a temporary worker", () => {
    const cluster = twoMachines();
    for (const command of joinCommands("store")) cluster.run(command);
    const temporary = cluster.state.nodes.values().find(({ isTemporary }) => isTemporary);
    cluster.submit(1, { ...AT_DESK, reserve: ["db"] });
    cluster.submit(2, { ...AT_DESK, machine: "cloud" });
    const assignments = [first(1), first(2, temporary?.id)];

    expect(bindAssignments(cluster.state, assignments)).toEqual(assignments);
  });
});

describe("a bound job", () => {
  test("stays on its lost node, and ends with the result of its task", () => {
    const cluster = twoMachines();
    assign(cluster, {});

    cluster.mark(1, "lost");
    const whileLost = cluster.job(1).state;
    cluster.finish(1, 3);

    expect(whileLost).toBe("assigned");
    expect(cluster.job(1)).toMatchObject({ state: "failed", run: { exitCode: 3, losses: 0 } });
  });

  test("names its lost node as the reason why it has not ended", () => {
    const cluster = twoMachines();
    assign(cluster, {});
    cluster.report(1, { phase: "running" });

    cluster.mark(1, "lost");

    expect(startProgress(cluster.state, cluster.job(1))).toBe("waits for n1, which is lost");
  });

  test("gets the slot of a lost attempt behind which it was queued", () => {
    const cluster = twoMachines();
    assign(cluster, { machine: "desk,spare" });
    assign(cluster, {}, { ...first(2), isAhead: true });

    cluster.mark(1, "lost");

    expect([cluster.newest(1).state, cluster.newest(2).ahead]).toEqual(["lost", "promoted"]);
  });

  test("fails in a restored cluster, because its task may still run", () => {
    const cluster = twoMachines();
    assign(cluster, {});
    const { clusterId, clusterName } = cluster.state;
    const members = [nodeInfo(1)];

    const state = restoreState(cluster.state, { clusterId, clusterName, at: cluster.now, members });

    expect(state.jobs.get(job(1))).toMatchObject({ state: "failed", reason: "node-lost" });
  });
});
