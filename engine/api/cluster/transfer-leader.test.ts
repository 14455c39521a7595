import { describe, expect, test } from "bun:test";
import { DrainNodeRequest, NodesService } from "../../../proto/gen/nl/v1/nodes.ts";
import { METHODS } from "../operations/registry.ts";
import { callAtLeader } from "../pipeline/at-leader.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { statusMessage } from "./status.ts";
import { transferLeader } from "./transfer-leader.ts";

/** The leader of three, and one of those that follow it. */
function leaderAndFollower() {
  const node = new FakeNode({ size: 3 });
  node.cluster.world.advance(500);
  const leader = node.cluster.leader();
  const follower = node.cluster.nodes.find((one) => one !== leader);
  if (follower === undefined) throw new Error("a follower");
  return { node, leader, follower };
}

/** An ordinary write through the API. */
function drain(node: FakeNode) {
  const method = METHODS.get(NodesService.drainNode.path);
  if (method === undefined) throw new Error("a method");
  const drained = { nodeId: "n1", deadlineMillis: 1_000, message: "" };
  const request = Buffer.from(DrainNodeRequest.encode(drained).finish());
  return callAtLeader(node.context, method, { caller: node.caller, request });
}

describe("a transfer of leadership", () => {
  test("returns the new leader and its term", async () => {
    const { node, leader, follower } = leaderAndFollower();
    const { term } = leader.replica.status().raft;

    const moved = await node.settle(
      transferLeader(node.context, node.caller, { to: follower.nodeId }),
    );

    expect(node.greeted).toEqual([follower.nodeId]);
    expect(moved).toMatchObject({ ok: true, value: { leaderId: follower.nodeId } });
    expect(moved.ok && moved.value.term).toBeGreaterThan(term);
    expect(node.cluster.leader().nodeId).toBe(follower.nodeId);
  });

  test("without a target skips a draining node, which would not stay the leader", async () => {
    const { node, leader, follower } = leaderAndFollower();
    node.apply({ kind: "drain-node", nodeId: follower.nodeId, deadlineMillis: 1_000, message: "" });

    const moved = await node.settle(transferLeader(node.context, node.caller, { to: "" }));

    const fit = node.cluster.nodes.find((one) => one !== leader && one !== follower);
    expect(moved).toMatchObject({ ok: true, value: { leaderId: fit?.nodeId } });
  });

  test("neither accepts nor chooses a node that would hand leadership on", async () => {
    const { node, leader, follower } = leaderAndFollower();
    const full = node.cluster.nodes.find((one) => one !== leader && one !== follower) ?? leader;
    node.apply({ kind: "drain-node", nodeId: follower.nodeId, deadlineMillis: 1_000, message: "" });
    const contact = {
      lastHeardMillis: 0,
      suspect: false,
      lowOnDisk: true,
      isPeerDown: false,
      failures: undefined,
    };
    node.context.duties.contacts = () => new Map([[full.nodeId, contact]]);

    const errors: string[] = [];
    for (const to of [follower.nodeId, full.nodeId, ""]) {
      const moved = await node.settle(transferLeader(node.context, node.caller, { to }));
      errors.push(moved.ok ? "" : moved.error.message);
    }

    expect(errors).toEqual([
      `node ${follower.nodeId} would hand leadership on, because it is draining`,
      `node ${full.nodeId} would hand leadership on, because it is low on disk space`,
      expect.stringContaining("all other voting servers"),
    ]);
  });

  test("is audited with its user", async () => {
    const { node, leader, follower } = leaderAndFollower();
    const records: unknown[] = [];
    const context = { ...node.context, onAudit: (record: unknown) => void records.push(record) };

    await node.settle(transferLeader(context, node.caller, { to: follower.nodeId }));

    const what = `transfer leadership from ${leader.nodeId} to ${follower.nodeId}`;
    expect(records).toEqual([{ by: expect.stringMatching(/^user\//), what }]);
  });

  test("reports a failure and its cause within one election timeout", async () => {
    const { node, leader, follower } = leaderAndFollower();
    const { clock } = node.cluster.world;
    node.cluster.network.cut(follower.peerId);
    const from = clock.monotonicMillis();

    const moved = await node.settle(
      transferLeader(node.context, node.caller, { to: follower.nodeId }),
    );

    expect(moved).toMatchObject({ ok: false, error: { code: "transfer_failed" } });
    expect(moved.ok ? "" : moved.error.message).toContain(`node ${follower.nodeId} did not`);
    expect(clock.monotonicMillis() - from).toBeLessThan(1_200);
    expect(leader.replica.status().role).toBe("leader");
  });

  test("appears in the status while in progress, and writes wait instead of failing", async () => {
    const { node, leader, follower } = leaderAndFollower();
    node.cluster.network.cut(follower.peerId);
    const moving = transferLeader(node.context, node.caller, { to: follower.nodeId });
    node.cluster.world.advance(50);
    const { lastIndex } = leader.replica.status().raft;

    const writing = drain(node);
    node.cluster.world.advance(300);
    const during = { status: statusMessage(node.context), raft: leader.replica.status().raft };
    const [moved, written] = await node.settle(Promise.all([moving, writing]));

    expect(during.status.transferee).toBe(follower.nodeId);
    expect(during.raft.lastIndex).toBe(lastIndex);
    expect(moved.ok).toBe(false);
    expect(written.ok).toBe(true);
    expect(statusMessage(node.context).transferee).toBe("");
  });
});
