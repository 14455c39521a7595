import { expect, test } from "bun:test";
import { ListSlurmJobsRequest, type SlurmJob } from "../../../proto/gen/nl/v1/slurm.ts";
import { type JobId, slurmJobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { slurmJobPage } from "./slurm-job-page.ts";

const withArray = (count: number, items: readonly string[] = []): Partial<JobSpec> => ({
  array: { count, items, maxParallel: 0, only: [] },
});

function clusterWith(specs: Readonly<Record<number, Partial<JobSpec>>>): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  let next = 1;
  for (const [key, { array }] of Object.entries(specs)) {
    const [id, count] = [Number(key), (array?.count ?? 0) + 1];
    if (id > next) cluster.change({ kind: "reserve-slurm-ids", count: id - next });
    cluster.change({ kind: "reserve-slurm-ids", count });
    next = id + count;
  }
  const jobs = Object.entries(specs).map(([id, change]) => ({
    jobId: slurmJobId(Number(id)),
    spec: encodeSpec(specWith(change)),
  }));
  cluster.change({ kind: "submit-jobs", jobs: jobs.toReversed() });
  return cluster;
}

function pages(cluster: TestCluster, filter: Partial<ListSlurmJobsRequest> = {}): SlurmJob[][] {
  const { jobs, next } = slurmJobPage(cluster.state, ListSlurmJobsRequest.fromPartial(filter));
  return [jobs, ...(next ? pages(cluster, { ...filter, cursor: next }) : [])];
}

const listed = (cluster: TestCluster, filter?: Partial<ListSlurmJobsRequest>): readonly string[] =>
  pages(cluster, filter)
    .flat()
    .map(({ id, arrayId, task, state }) => `${id} ${arrayId}_${task} ${state}`);

const byId = (id: number, ...tasks: number[]) => ({ selectors: [{ id, tasks }] });

test("lists only jobs from sbatch, in order, with an id for each element", () => {
  const cluster = clusterWith({ 10: withArray(2, ["4", "8"]), 13: { env: { A: "b" }, name: "x" } });
  cluster.submit(1);

  expect(listed(cluster)).toEqual(["11 10_4 pending", "12 10_8 pending", "13 0_0 pending"]);
  expect(pages(cluster, byId(13))).toMatchObject([[{ name: "x", principal: "user/alice" }]]);
});

test("selects an element by its index or its own id", () => {
  const cluster = clusterWith({ 10: withArray(2, ["4", "8"]), 13: {} });

  expect(listed(cluster, byId(10, 8))).toEqual(["12 10_8 pending"]);
  expect(listed(cluster, byId(12))).toEqual(["12 10_8 pending"]);
  expect([byId(10, 5), byId(13, 0), byId(99)].flatMap((one) => listed(cluster, one))).toEqual([]);
});

test("an array that an old release stored under a chosen id does not hide a job", () => {
  const cluster = new TestCluster({ nodes: 1, featureLevel: 7 });
  const jobs = [
    { jobId: slurmJobId(12), spec: encodeSpec(specWith()) },
    { jobId: slurmJobId(10), spec: encodeSpec(specWith(withArray(5))) },
  ];
  cluster.change({ kind: "submit-jobs", jobs });

  expect(listed(cluster, byId(12))).toEqual(["12 0_0 pending"]);
});

test("lists each element of a large array once, and those never created as cancelled", () => {
  const cluster = clusterWith({ 10: withArray(30_000), 40000: {} });

  const before = pages(cluster);
  cluster.run({ kind: "cancel-job", jobId: slurmJobId(10) });

  expect(before.length).toBeGreaterThan(1);
  expect(before.flat()).toHaveLength(30_001);
  expect(new Set(before.flat().map(({ id }) => id)).size).toBe(30_001);
  expect(listed(cluster, byId(10, 29_999))).toEqual(["30010 10_29999 cancelled"]);
  expect(listed(cluster, { finishedSince: cluster.now + 1 })).toEqual(["40000 0_0 pending"]);
});

test("reports the outcome of a removed job or element", () => {
  const cluster = clusterWith({ 10: withArray(2), 13: {} });
  const jobIds = [cluster.state.element(slurmJobId(10), 0)?.id as JobId, slurmJobId(13)];

  for (const jobId of jobIds) cluster.run({ kind: "cancel-job", jobId });
  cluster.run({ kind: "collect-jobs", jobIds, rule: "age" });

  expect(listed(cluster, byId(13))).toEqual(["13 0_0 cancelled"]);
  expect(listed(cluster, byId(10))).toEqual(["11 10_0 cancelled", "12 10_1 pending"]);
});
