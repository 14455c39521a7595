import { afterEach, expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { NO_NOTIFICATIONS } from "../../model/notifications/notification-settings.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
afterEach(() => cluster.stop());

/** The events up to the first that matches. */
async function eventsUntil(client: GrpcClient, pattern: RegExp): Promise<readonly string[]> {
  for (;;) {
    const texts = value(await client.getStatus()).recent?.events.map(({ text }) => text) ?? [];
    if (texts.some((text) => pattern.test(text))) return texts;
    await Bun.sleep(50);
  }
}

test("drains, pauses and node statuses are listed once, and survive the leader", async () => {
  cluster = await LiveCluster.start(3);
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
  const { events } = value(await client.listEvents({ limit: 1, nodeId: leader.id }));
  expect(events).toMatchObject([{ nodeId: leader.id, state: "down" }]);
});

test("the status warns when the user that set the receiver of node alerts is disabled", async () => {
  const notifications = { ...NO_NOTIFICATIONS, command: "true" };
  cluster = await LiveCluster.start(1, { node: { notifications } });
  const [olga, root] = [
    await cluster.client({ user: "olga" }),
    await cluster.client({ user: "root" }),
  ];
  await cluster.leader(root);
  value(await olga.setNodeReceiver({ to: "command", format: "", secret: "" }));

  value(await root.call(AccessService.setUser, { name: "olga", role: "", disabled: true }));

  expect(value(await root.getStatus()).warnings.join()).toContain("user/olga has lost access");
});
