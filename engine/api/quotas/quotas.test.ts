import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
});
afterAll(() => cluster.stop());

test("a user with jobs is listed with the quota that applies to them", async () => {
  const { addresses } = cluster;
  const admin = await cluster.client({ addresses, role: "admin", user: "root" });
  const bob = await cluster.client({ addresses, role: "submitter", user: "bob" });
  value(await admin.setQuota({ user: "*", running: 0, jobs: 1, share: 2 }));
  value(await admin.setQuota({ user: "alice", running: 3, jobs: 0, share: 0 }));
  const job = { jobId: newJobId(), spec: specOf("hold") };
  value(await bob.submitJob(job));

  const { quotas } = value(await bob.listQuotas());
  const rejected = await bob.submitJob({ ...job, jobId: newJobId() });

  expect(quotas.map(({ user, jobs, jobsNow, isOwn }) => [user, jobs, jobsNow, isOwn])).toEqual([
    ["*", 1, 0, true],
    ["alice", 0, 0, true],
    ["bob", 1, 1, false],
  ]);
  expect(rejected).toMatchObject({
    ok: false,
    error: { message: "bob has reached the quota of 1 unfinished job" },
  });
});
