import { expect, test } from "bun:test";
import { bootFrom, conf, peer, snapshotAt, TestCluster, text } from "./testing/cluster.ts";
import { heartbeat } from "./testing/messages.ts";

test("a proposal reaches every state machine", () => {
  const cluster = new TestCluster([1, 2, 3]);
  cluster.elect(1);

  cluster.propose(1, "a", "b");
  cluster.settle();

  for (const node of cluster.nodes.values()) {
    expect(node.applied.map(({ data }) => text(data))).toEqual(["", "a", "b"]);
  }
});

test("leadership moves to the requested member", () => {
  const cluster = new TestCluster([1, 2, 3]);
  cluster.elect(1);

  cluster.raft(1).input({ kind: "transfer", to: peer(3) });
  cluster.settle();

  expect(cluster.raft(3).status().role).toBe("leader");
  const outcomes = cluster.node(1).seen.flatMap(({ transfers }) => transfers);
  expect(outcomes).toEqual([{ to: peer(3), outcome: "done" }]);
});

test("rejects a re-entrant call, and every call after it (contract 1)", () => {
  const node = new TestCluster([]).add(1, bootFrom(snapshotAt(1, conf([1, 2, 3]))), {
    trace: ({ name }) => {
      if (name === "receive") node.raft.take();
    },
  });

  expect(() => node.raft.step(heartbeat({ from: 2, to: 1, term: 1 }))).toThrow("not re-entrant");
  expect(() => node.raft.take()).toThrow("not usable after a broken invariant");
});
