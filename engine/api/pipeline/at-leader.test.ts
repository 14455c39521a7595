import { describe, expect, spyOn, test } from "bun:test";
import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { err, ok } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { PeerId } from "../../model/ids.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { callAtLeader } from "./at-leader.ts";
import { Leadership } from "./leadership.ts";
import type { Method } from "./method.ts";

const answered = Buffer.from("answered");

const method: Method = {
  path: ClusterService.getDigest.path,
  limitBytes: 100,
  runsOn: "leader",
  waits: false,
  run: () => Promise.resolve(ok(answered)),
};

const request = Buffer.from("asked");

/** One of three nodes that does not lead, with its context. */
function follower(): FakeNode {
  const node = new FakeNode({ size: 3 });
  const leading = node.cluster.leader().nodeId;
  const other = node.cluster.nodes.find(({ nodeId }) => nodeId !== leading);
  if (other === undefined) throw new Error("a follower");
  const leadership = new Leadership(other.replica, node.cluster.world.timers);
  node.cluster.world.advance(200);
  leadership.start();
  Object.assign(node.context, { replica: other.replica, nodeId: other.nodeId, leadership });
  return node;
}

describe("a call for the leader", () => {
  test("is answered here when this node leads", async () => {
    const node = new FakeNode();

    const call = { caller: node.caller, request };
    const answer = await node.settle(callAtLeader(node.context, method, call));

    expect(answer).toEqual(ok(answered));
    expect(node.hops).toEqual([]);
  });

  test("takes one hop with the caller's name and role otherwise", async () => {
    const node = follower();
    node.answerHop = () => ok(answered);

    const call = { caller: node.caller, request };
    const answer = await node.settle(callAtLeader(node.context, method, call));

    expect(answer).toEqual(ok(answered));
    expect(node.hops).toMatchObject([
      { principal: "user/alice:admin", method: method.path, request },
    ]);
  });

  test("is not cancelled by a short deadline: many cancels close the connection", async () => {
    const node = follower();
    node.answerHop = () => ok(answered);
    const deadlineMillis = node.cluster.world.clock.monotonicMillis() + 5;

    const call = { caller: { ...node.caller, deadlineMillis }, request };
    await node.settle(callAtLeader(node.context, method, call));

    expect(node.hops).toMatchObject([{ timeoutMillis: 2_000 }]);
  });

  test.each([true, false])(
    "blames a full disk only if the log waits for it: %p",
    async (diskStalled) => {
      const node = follower();
      const context = { ...node.context, diskShortage: () => "only 0 MiB free" };
      const status = context.replica.status();
      spyOn(context.replica, "status").mockReturnValue({
        ...status,
        raft: { ...status.raft, diskStalled },
      });

      const call = { caller: { ...node.caller, forwarded: true }, request };
      const answer = await node.settle(callAtLeader(context, method, call));

      expect(answer).toMatchObject({ error: { code: "no_leader" } });
      expect(!answer.ok && answer.error.message.includes("disk space")).toBe(diskStalled);
    },
  );

  test("is not forwarded a second time", async () => {
    const node = follower();

    const call = { caller: { ...node.caller, forwarded: true }, request };
    const answer = await node.settle(callAtLeader(node.context, method, call));

    expect(answer).toMatchObject({ ok: false, error: { code: "no_leader" } });
    expect(node.hops).toEqual([]);
  });

  test("is retried when it had no effect, and fails after two seconds", async () => {
    const node = follower();
    const { clock } = node.cluster.world;
    const startedAt = clock.monotonicMillis();

    const call = { caller: node.caller, request };
    const answer = await node.settle(callAtLeader(node.context, method, call));

    expect(answer).toMatchObject({ ok: false, error: { code: "no_leader" } });
    expect(node.hops.length).toBeGreaterThan(5);
    const waited = clock.monotonicMillis() - startedAt;
    expect(waited).toBeGreaterThanOrEqual(2_000);
    expect(waited).toBeLessThan(2_500);
  });

  test("waits for the next leader when this one is stopping", async () => {
    const node = follower();
    node.answerHop = () =>
      node.hops.length < 3 ? err(nlError("draining", "node n1 is stopping")) : ok(answered);

    const call = { caller: node.caller, request };
    const answer = await node.settle(callAtLeader(node.context, method, call));

    expect(answer).toEqual(ok(answered));
    expect(node.hops).toHaveLength(3);
  });

  test("is not repeated when it may have had an effect", async () => {
    const node = follower();
    node.answerHop = () => err(nlError("indefinite", "the connection broke"));

    const call = { caller: node.caller, request };
    const answer = await node.settle(callAtLeader(node.context, method, call));

    expect(answer).toMatchObject({ ok: false, error: { code: "indefinite" } });
    expect(node.hops).toHaveLength(1);
  });

  test("soon ends as indefinite when its leader was deposed", async () => {
    const node = follower();
    Object.assign(node.context, { leaderLink: { call: () => {} } });
    const { world } = node.cluster;
    const startedAt = world.clock.monotonicMillis();

    const answering = callAtLeader(node.context, method, { caller: node.caller, request });
    const { replica } = node.cluster.leader();
    const other = node.cluster.nodes.find((one) => one.replica !== replica);
    replica.transferLeader(other?.peerId as PeerId, () => {});
    const answer = await node.settle(answering);

    expect(answer).toMatchObject({ ok: false, error: { code: "indefinite" } });
    expect(world.clock.monotonicMillis() - startedAt).toBeLessThan(2_000);
  });

  test("that transfers leadership outlasts the election that it causes", async () => {
    const node = follower();
    const { timers } = node.cluster.world;
    const call = (_to: unknown, _call: unknown, done: (answer: unknown) => void) =>
      timers.after(1_500, () => done(ok(answered)));
    Object.assign(node.context, { leaderLink: { call } });
    const transfer = { ...method, path: ClusterService.transferLeader.path };

    const answering = callAtLeader(node.context, transfer, { caller: node.caller, request });
    const { replica } = node.cluster.leader();
    const other = node.cluster.nodes.find((one) => one.replica !== replica);
    replica.transferLeader(other?.peerId as PeerId, () => {});

    expect(await node.settle(answering)).toEqual(ok(answered));
  });
});
