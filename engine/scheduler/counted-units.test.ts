import { expect, test } from "bun:test";
import type { JobSpec } from "../model/job-spec.ts";
import { labelsOfNode } from "../model/jobs/constraints.ts";
import { NO_PERMISSIONS } from "../model/node/permissions.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { RESERVATION } from "../state/resources/reservation.ts";
import { RESOURCE } from "../state/resources/resource.ts";
import { restoreState } from "../state/snapshot/restore-state.ts";
import { taskSpec } from "../state/tasks/task-spec.ts";
import { job, nodeInfo, START, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

const UUID = "GPU-00000000-0000-0000-0000-000000000000";

class Cluster extends TestCluster {
  constructor(gpus: readonly string[]) {
    super({ nodes: gpus.length });
    for (const [i, ids] of gpus.entries()) this.offer(i + 1, ids);
  }

  offer(number: number, ids: string, machine = `machine-${number}`): void {
    const offeredGpus = { ids: ids.split(",").filter(Boolean), machine };
    const labels = labelsOfNode({ ...NO_PERMISSIONS, gpus: true, offeredGpus });
    const capacity = { slots: 16, cpuMillis: 16_000 };
    this.run({ kind: "register-node", node: nodeInfo(number, { labels, ...capacity }) });
  }

  set(name: string, amount: number, node = ""): void {
    this.run({ kind: "set-resource", name, changes: [{ node, amount }], replace: false });
  }

  /** Submits the specs as the next jobs, applies one plan, and returns the assigned jobs. */
  schedule(...specs: readonly Partial<JobSpec>[]): readonly number[] {
    for (const spec of specs) this.submit(this.state.jobs.size + 1, spec);
    const { assignments } = plan({ ...this.#input, policy: "least-loaded", limits: PLAN_LIMITS });
    const { facts } = this.change({ kind: "assign-attempts", assignments });
    expect(facts.filter(({ kind }) => kind === "stale-ignored")).toEqual([]);
    return assignments.map(({ jobId }) => Number(jobId));
  }

  ids(number: number, variable = "NL_GPU_IDS"): string | undefined {
    return taskSpec(this.state, this.job(number), specOf(this.job(number).spec)).env[variable];
  }

  why(number: number): readonly (string | undefined)[] {
    const waiting = new WhyWaiting(this.#input).of(job(number));
    return [waiting?.words, waiting?.nodes[0]?.reason];
  }

  get #input() {
    const none = new Set<never>();
    const health = { suspects: none, unanswering: none, lowOnDisk: none };
    return { view: this.state, now: this.now, inFlight: [], ...health };
  }
}

const gpus = (count: number | "all"): Partial<JobSpec> => ({ gpus: `${count}` });
const reserve = (...claims: readonly string[]): Partial<JobSpec> => ({ reserve: claims });

test("eight GPU jobs on a node with eight GPUs get one each, and the ninth gets the first freed", () => {
  const cluster = new Cluster(["0,1,2,3,4,5,6,7"]);

  const assigned = cluster.schedule(...Array.from({ length: 9 }, () => gpus(1)));

  expect(assigned.map((number) => cluster.ids(number)).join()).toBe("0,1,2,3,4,5,6,7");
  cluster.finish(4, 0);
  expect(cluster.schedule()).toEqual([9]);
  expect(cluster.ids(9)).toBe("3");
});

test("a large request is not starved, and jobs without claims are not delayed by it", () => {
  const cluster = new Cluster(["0,1,2"]);
  cluster.schedule(gpus(1));

  expect(cluster.schedule(gpus("all"), gpus(1), {})).toEqual([4]);

  cluster.finish(1, 0);
  expect(cluster.schedule()).toEqual([2]);
  expect(cluster.ids(2)).toBe("0,1,2");
});

test("a job that waits for CPU keeps the named units that it needs", () => {
  const cluster = new Cluster(["", ""]);
  cluster.set("db", 2);
  const large = { resources: { cpuMillis: 16_000, memoryBytes: 2 ** 28, pids: 128 } };
  cluster.schedule({}, {});

  expect(cluster.schedule({ ...large, ...reserve("db") }, reserve("db"), reserve("db"))).toEqual([
    4,
  ]);
});

test("a request that no node can meet delays no other job", () => {
  const cluster = new Cluster(["0,1"]);

  expect(cluster.schedule(gpus(4), { ...gpus(2), ...reserve("db") }, gpus(2))).toEqual([3]);
  expect(cluster.why(1)).toEqual(["waits for a node with 4 GPUs", "has only 2 of 4 GPUs"]);
  expect(cluster.why(2)[0]).toContain("nl resource set db=N");
});

test("a job must fit the amount of the cluster and that of its node", () => {
  const cluster = new Cluster(["", ""]);
  cluster.set("licence", 3);
  cluster.set("licence", 5, "*");
  cluster.set("licence", 1, "n1");

  const assigned = cluster.schedule(...Array.from({ length: 4 }, () => reserve("licence")));

  const placed = assigned.map(
    (one) => `${cluster.newest(one).nodeId} ${cluster.ids(one, "NL_RESOURCE_LICENCE")}`,
  );
  expect(placed).toEqual(["n1 0", "n2 1", "n2 2"]);
});

test("the explanation names the holders", () => {
  const cluster = new Cluster([""]);
  cluster.set("db", 3);

  cluster.schedule({ name: "load", ...reserve("db=2") }, reserve("db=2"));

  expect(cluster.why(2)).toEqual([
    "waits for db",
    `has 1 of 3 db free in the cluster; held by load (${job(1)}) of alice`,
  ]);
});

test("units above a lowered amount still count", () => {
  const cluster = new Cluster([""]);
  cluster.set("db", 2);
  cluster.schedule(reserve("db"), reserve("db"));

  cluster.set("db", 1);
  cluster.finish(1, 0);

  expect(cluster.schedule(reserve("db"))).toEqual([]);
});

test("a cancelled job holds its units until its task has ended", () => {
  const cluster = new Cluster(["0"]);
  cluster.start(1, gpus(1));

  cluster.cancel(1);

  expect(cluster.schedule(gpus(1))).toEqual([]);
  cluster.report(1, { end: "cancelled" });
  expect(cluster.schedule()).toEqual([2]);
});

test("a lost node releases its units, except those of a job that waits for it", () => {
  const cluster = new Cluster(["", ""]);
  cluster.set("db", 2);
  cluster.start(1, { ...reserve("db"), onLost: "wait" });
  cluster.start(2, reserve("db"));

  cluster.mark(1, "lost");

  expect(cluster.schedule(reserve("db"))).toEqual([2]);
  expect(cluster.ids(2, "NL_RESOURCE_DB")).toBe("1");
});

test("an assignment whose units are held by now is ignored", () => {
  const cluster = new Cluster(["0"]);
  cluster.start(1, gpus(1));
  cluster.submit(2, gpus(1));

  cluster.assign(2);

  expect(cluster.job(2).state).toBe("pending");
});

test.each([
  ["fewer GPUs", "1,2", ["2"]],
  ["UUIDs instead of indexes", UUID, []],
  ["no list of GPUs", "", []],
])("a node that registers again with %s gives no held GPU away", (_, ids, expected) => {
  const cluster = new Cluster(["0,1,2,3"]);
  cluster.schedule(gpus(2));

  cluster.offer(1, ids);

  expect(cluster.schedule(gpus(1), gpus(1)).map((one) => cluster.ids(one))).toEqual(expected);
});

test("nodes on one machine share its GPUs", () => {
  const cluster = new Cluster(["0,1", "0,1"]);
  cluster.offer(2, "0,1", "machine-1");

  const assigned = cluster.schedule(gpus(1), gpus(1), gpus(1));

  expect(assigned.map((one) => cluster.ids(one))).toEqual(["0", "1"]);
});

test("a node that lists no GPUs runs one GPU job at a time", () => {
  const cluster = new Cluster([""]);

  expect(cluster.schedule(gpus(4), gpus("all"))).toEqual([1]);
  expect(cluster.ids(1)).toBeUndefined();
  expect(cluster.why(2)[1]).toContain("nl agent --gpu ID");
});

test("a restored cluster keeps the amounts, and nothing is held", () => {
  const cluster = new Cluster([""]);
  cluster.set("db", 1);
  cluster.start(1, reserve("db"));

  const members = [nodeInfo(1)];
  const state = restoreState(cluster.state, {
    clusterId: "c2",
    clusterName: "",
    at: START,
    members,
  });

  expect([state.records(RESOURCE).size, state.records(RESERVATION).size]).toEqual([1, 0]);
});
