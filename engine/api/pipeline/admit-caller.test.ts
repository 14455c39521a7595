import { describe, expect, test } from "bun:test";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { NOBODY, type NodeId } from "../../model/ids.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { admitAfterAll } from "./admit-caller.ts";
import type { Caller } from "./caller.ts";

/** Only servers may call it. */
const { path } = WorkerService.readLocalOutput;

const callerFor = (node: FakeNode, nodeId: string): Caller => ({
  ...node.caller,
  principal: { kind: "node", nodeId: nodeId as NodeId },
});

describe("a server that does not know the calling node", () => {
  test("admits it after catching up with its registration", async () => {
    const node = new FakeNode({ size: 3, follows: true });
    const joined = { nodeId: "n4" as NodeId, peerId: NOBODY };
    node.cluster.network.cut(node.peerId);
    node.register(joined);
    node.cluster.network.heal();
    expect(node.context.replica.view.nodes.has(joined.nodeId)).toBe(false);

    const admitting = admitAfterAll(node.context, callerFor(node, joined.nodeId), path);

    expect(await node.settle(admitting)).toMatchObject({ ok: true });
  });

  test("gives a temporary error if it cannot catch up", async () => {
    const node = new FakeNode({ size: 3, follows: true });
    node.cluster.network.cut(node.peerId);

    const admitting = admitAfterAll(node.context, callerFor(node, "n9"), path);

    expect(await node.settle(admitting)).toMatchObject({ error: { code: "no_leader" } });
  });

  test("denies the call if the cluster does not know the node either", async () => {
    const node = new FakeNode({ size: 3, follows: true });

    const admitting = admitAfterAll(node.context, callerFor(node, "n9"), path);

    expect(await node.settle(admitting)).toMatchObject({ error: { code: "forbidden" } });
  });
});
