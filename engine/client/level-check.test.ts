import { afterEach, expect, test } from "bun:test";
import { ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";
import { ok } from "../lib/result.ts";
import { OLDEST_LEVEL } from "../model/feature-level.ts";
import { LevelCheck } from "./level-check.ts";
import { FakeServers } from "./testing/fake-server.ts";
import { jobId, spec } from "./testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

async function clientOfOldCluster(seen: unknown[]) {
  const server = await servers.start({
    featureLevel: OLDEST_LEVEL - 1,
    unary: (request) => {
      seen.push(request);
      return { value: { ...ClusterStatus.fromPartial({}), index: 1, existed: false } };
    },
    submitStream: (call) => void seen.push(call),
  });
  return servers.client([server.address]);
}

test("a cluster from before 1.6.0 gets no read, write or submission", async () => {
  const seen: unknown[] = [];
  const client = await clientOfOldCluster(seen);
  const stream = client.submitStream();

  const results = [
    await client.listJobs({ search: "load" }),
    await client.removeJob(jobId),
    await client.submitJob({ jobId, spec }),
    await stream.submit({ jobId, spec }),
  ];
  stream.close();

  const message = expect.stringContaining("is at feature level 13, but this nl needs level 14");
  for (const result of results)
    expect(result).toMatchObject({ error: { code: "refused", message } });
  expect(seen).toEqual([]);
});

test("such a cluster still shows its status", async () => {
  const client = await clientOfOldCluster([]);

  expect((await client.getStatus()).ok).toBe(true);
});

test("the level is read once, and again only while it is too low for a request", async () => {
  const levels = [OLDEST_LEVEL, OLDEST_LEVEL, OLDEST_LEVEL + 1];
  const check = new LevelCheck(async () => ok({ featureLevel: levels.shift() ?? 0 }));

  const first = await Promise.all([check.require(OLDEST_LEVEL), check.require(OLDEST_LEVEL)]);
  const again = await check.require(OLDEST_LEVEL);
  const held = await check.require(OLDEST_LEVEL + 1);
  const raised = await check.require(OLDEST_LEVEL + 1);

  expect([...first, again, raised]).toEqual([null, null, null, null]);
  expect(held?.message).toContain("require feature level 15, but the cluster is at level 14");
});
