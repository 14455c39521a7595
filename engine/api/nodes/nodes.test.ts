import { expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import type { Caller } from "../pipeline/caller.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { drainNode, undrainNode } from "./nodes.ts";

test("a node drains and undrains itself, and no other", async () => {
  const node = new FakeNode({ size: 3 });
  const { context } = node;
  const as = (nodeId: string): Caller => {
    const principal = { kind: "node", nodeId: nodeId as NodeId } as const;
    return { ...node.caller, principal };
  };
  const request = { nodeId: "n2", deadlineMillis: 1_000, message: "" };
  const drainOf = () => context.replica.view.nodes.get("n2" as NodeId)?.drain ?? null;

  const byOther = await node.settle(drainNode(context, as("n1"), request));
  expect([byOther, drainOf()]).toMatchObject([{ ok: false, error: { code: "forbidden" } }, null]);

  const byItself = await node.settle(drainNode(context, as("n2"), request));
  const undoneByOther = await node.settle(undrainNode(context, as("n1"), request));
  expect(undoneByOther).toMatchObject({ ok: false, error: { code: "forbidden" } });
  expect([byItself.ok, drainOf()]).toMatchObject([true, { principal: "node/n2" }]);

  expect((await node.settle(undrainNode(context, as("n2"), request))).ok).toBe(true);
  expect(drainOf()).toBeNull();
});
