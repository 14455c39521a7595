import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

const COUNT = 1_500;

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(2);
});
afterAll(() => cluster.stop());

test("thousands of jobs are listed, cancelled and waited for through a follower, each once", async () => {
  const follower = await cluster.follower();
  const client = await cluster.client({ addresses: [follower.address] });
  // More than any node has: they wait until they are cancelled.
  const spec = {
    ...specOf("true"),
    resources: { ...specOf("true").resources, cpuMillis: 900_000 },
  };
  const ids = Array.from({ length: COUNT }, newJobId);
  value(await client.submitJobs(ids.map((jobId) => ({ jobId, spec }))));
  const queue: string[] = [];
  let cursor = "";
  do {
    const page = value(await client.listQueue(400, cursor));
    queue.push(...page.jobs.map(({ id }) => id));
    cursor = page.nextCursor;
  } while (cursor !== "");
  const ended: string[] = [];
  const waiting = (async () => {
    for await (const jobs of client.waitJobs(ids, AbortSignal.timeout(200_000))) {
      ended.push(...value(jobs).map(({ id }) => id));
    }
  })();

  const cancelled = await Promise.all(ids.map((id) => client.cancelJob(id)));
  await waiting;

  expect(queue).toEqual(ids);
  expect(cancelled.map((answer) => value(answer).state)).toEqual(ids.map(() => "cancelled"));
  expect(ended.sort()).toEqual([...ids].sort());
});
