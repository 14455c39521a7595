import { afterAll, beforeAll, expect, test } from "bun:test";
import { uuidOf } from "../compat/job-uuid.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(1);
});
afterAll(() => cluster.stop());

test("a job is found by its owner and its UUID, and names the user who cancelled it", async () => {
  const alice = await cluster.client({ role: "submitter", user: "alice" });
  const olga = await cluster.client({ role: "operator", user: "olga" });
  const [hers, other] = [newJobId(), newJobId()];
  const spec = { ...specOf("true"), require: ["gpu"] };
  value(await alice.submitJob({ jobId: hers, spec }));
  value(await olga.submitJob({ jobId: other, spec }));

  value(await olga.cancelJob(hers));

  const { jobs } = value(await olga.listJobs({ owner: "alice" }));
  expect(jobs).toMatchObject([{ id: hers, state: "cancelled", cancelledBy: "user/olga" }]);
  expect(value(await alice.getJob(uuidOf(hers))).job?.id).toBe(hers);
});
