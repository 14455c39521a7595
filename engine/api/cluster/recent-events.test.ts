import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(3);
}, 60_000);
afterAll(() => cluster.stop());

/** The events up to the first that matches. */
async function eventsUntil(client: GrpcClient, pattern: RegExp): Promise<readonly string[]> {
  for (;;) {
    const texts = value(await client.getStatus()).recent?.events.map(({ text }) => text) ?? [];
    if (texts.some((text) => pattern.test(text))) return texts;
    await Bun.sleep(50);
  }
}

test("drains, pauses and node statuses are listed once, and survive the leader", async () => {
  const [leader, follower] = [await cluster.leader(), await cluster.follower()];
  const client = await cluster.client({ addresses: [follower.address], user: "olga" });
  value(await client.drainNode({ nodeId: follower.id, deadlineMillis: 0, message: "kernel" }));
  value(await client.undrainNode(follower.id));
  value(await client.pauseCluster("migration"));
  // Either follower may lead next, and each copies the list at its own pace.
  for (const address of cluster.addresses) {
    await eventsUntil(await cluster.client({ addresses: [address] }), /^cluster paused/);
  }

  await cluster.stopNode(leader.id);

  const texts = await eventsUntil(client, new RegExp(`^${leader.id} down`));
  const since = texts.slice(texts.findIndex((text) => text.includes("kernel")));
  expect(since.filter((text) => /kernel|paused|leader,/.test(text))).toEqual([
    `${follower.id} drained: requested by olga: kernel`,
    "cluster paused by olga: migration",
    expect.stringMatching(/^n\d became the leader, term \d+$/),
  ]);
}, 60_000);
