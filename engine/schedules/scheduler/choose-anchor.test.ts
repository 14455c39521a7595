import { expect, test } from "bun:test";
import type { JobSpec } from "../../model/job-spec.ts";
import { PlannedCluster } from "../../scheduler/testing/planned-cluster.ts";
import { restoreState } from "../../state/snapshot/restore-state.ts";
import { job, nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";
import { WHOLE_RUNS } from "../state/backfill.ts";
import { SCHEDULE } from "../state/schedule.ts";

const RUN = 1_000;
const ARRAY = { count: 3, items: [], only: [], maxParallel: 0 };
const KEY = { concurrency: { key: "db", overlap: "queue" } } as const;

/** Job 1 has the only slot, and 200 more wait. */
function busy(step: Partial<JobSpec> = {}): PlannedCluster {
  const cluster = new PlannedCluster([{ slots: 1 }]);
  cluster.run(putNightly({ jobs: [scheduledJob(step)], overlap: "allow" }));
  cluster.batch("bea", [1, 201]);
  cluster.fill();
  return cluster;
}

const queueOf = ({ state }: Pick<PlannedCluster, "state">): number[] =>
  [...state.pending()].map(({ id }) => Number(id));

test.each([
  ["a due run starts after one of 200 jobs", 50, 0, [2, RUN, 3]],
  ["that holds if they have waited for days", 100, 72, [2, RUN, 3]],
  ["a higher priority still comes first", 60, 0, [RUN, 2, 3]],
  ["a lower priority keeps a run behind", 49, 0, [2, 3, 4]],
])("%s", (_, priority, hours, expected) => {
  const cluster = busy({ priority });
  cluster.wait(hours * 3_600_000);

  cluster.fire(RUN);

  expect(cluster.cycle(3).map(Number)).toEqual(expected);
});

test.each([
  ["a node that does not exist", "node=n9"],
  ["a node that is lost", "node=n2"],
])("200 jobs end between runs that are always due, behind jobs for %s", (_, label) => {
  const cluster = new PlannedCluster([{ slots: 1 }, { slots: 1 }]);
  cluster.mark(2, "lost");
  cluster.batch("eve", [301, 600], { require: [label] });
  cluster.batch("bea", [1, 200]);
  for (const name of ["a", "b"]) cluster.run({ ...putNightly(), name });

  const starts = Array.from({ length: 600 }, (_, i) => {
    cluster.fire(RUN + 2 * i, { name: "a" });
    cluster.fire(RUN + 2 * i + 1, { name: "b" });
    return Number(cluster.cycle(1)) < RUN ? "j" : "r";
  });

  expect(starts.join("")).toMatch(/^(jr{0,2}){200}r*$/);
  expect(starts.join("")).not.toContain("jjj");
});

test("all steps of a run pass the queue, except those with a lower priority", () => {
  const cluster = busy();
  const after = [{ job: "a", when: "success" }] as const;
  const steps = [
    { name: "a" },
    { name: "b", after, ...KEY },
    { name: "c", after, ...KEY },
    { name: "d", priority: 10 },
  ];
  cluster.run(putNightly({ jobs: steps.map(scheduledJob) }));

  cluster.fire(RUN);

  const owners = cluster.cycle(5).map((id) => cluster.state.jobs.get(id)?.principal.slice(5));
  expect(owners).toEqual(["bea", "alice", "alice", "alice", "bea"]);
});

test("a run does not lend its position to its owner's array", () => {
  const cluster = busy();
  cluster.submit(500, { array: ARRAY });
  cluster.fire(RUN);
  cluster.cycle(3);

  cluster.fire(RUN + 1);

  expect(cluster.cycle(2).map(Number)).toEqual([4, RUN + 1]);
});

test("a retry keeps the position, and a rerun is queued last", () => {
  const cluster = busy({ retries: { ...specWith().retries, count: 1 } });
  cluster.fire(RUN);
  cluster.cycle(3, 1);
  cluster.wait(60_000);

  const starts = cluster.cycle(2, 1).map(Number);
  const rerun = { jobId: job(500), spec: cluster.job(RUN).spec.bytes, rerunOf: job(RUN) };
  cluster.run({ kind: "submit-jobs", jobs: [rerun] });

  expect(starts).toEqual([RUN, 4]);
  expect(queueOf(cluster).at(-1)).toBe(500);
});

test("a manual run is queued last", () => {
  const cluster = busy();

  cluster.fire(RUN, { cause: "asked" });

  expect(queueOf(cluster).at(-1)).toBe(RUN);
});

test("a run of a backfill is queued last", () => {
  const cluster = busy();
  const { name, order } = putNightly();
  const revision =
    cluster.state.records(SCHEDULE).get(name)?.revision ?? cluster.state.appliedIndex;
  const range = { from: minute(-1), to: minute(-1), total: 1, maxParallel: 1, rerun: false };
  const plan = { ...order, backfillId: "b", ...range, ...WHOLE_RUNS };
  cluster.run({ kind: "start-backfill", name, revision, plan });

  const next = { instant: minute(-1), nextAt: null, runId: job(RUN) };
  cluster.run({ kind: "advance-backfill", name, backfillId: "b", ...next });

  expect(queueOf(cluster).at(-1)).toBe(RUN);
});

test.each<[string, Partial<JobSpec>, (cluster: PlannedCluster) => void]>([
  ["another run is unfinished", {}, (cluster) => cluster.fire(RUN - 1)],
  ["other jobs wait for its key", KEY, (cluster) => cluster.batch("bea", [301, 302], KEY)],
])("a run is queued last while %s", (_, step, prepare) => {
  const cluster = busy(step);
  prepare(cluster);

  cluster.fire(RUN);

  expect(queueOf(cluster).at(-1)).toBe(RUN);
});

test("the elements of a scheduled array are queued last", () => {
  const cluster = busy({ array: ARRAY });

  cluster.fire(RUN);

  expect(cluster.cycle(3).map(Number)).toEqual([2, 3, 4]);
});

test("the position outlasts the anchor's deletion, a take-over and a restore", () => {
  const cluster = busy();
  cluster.fire(RUN);
  for (const number of [1, 2]) cluster.cancel(number);
  cluster.collect(2);
  cluster.change({ ...putNightly(), mayUseAll: true }, { principal: "user/bea" });

  const bootstrap = {
    clusterId: "c2",
    clusterName: "new",
    at: cluster.now,
    members: [nodeInfo(7)],
  };
  const state = restoreState(cluster.state, bootstrap);

  expect(state.records(SCHEDULE).get("nightly")?.principal).toBe("user/bea");
  expect(queueOf({ state }).slice(0, 2)).toEqual([RUN, 3]);
});
