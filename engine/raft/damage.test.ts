import { describe, expect, test } from "bun:test";
import {
  at,
  bootFrom,
  conf,
  inTerm,
  peer,
  snapshotAt,
  TestCluster,
  text,
} from "./testing/cluster.ts";
import { append, appendReply, entry, heartbeat, ofKind, vote } from "./testing/messages.ts";

/** Node 3 restarts without its last `lost` entries, and knows that something is missing. */
function damage(cluster: TestCluster, lost: number): void {
  const node = cluster.node(3);
  node.disk.splice(node.disk.length - lost);
  node.restart(true);
}

function progressOf(cluster: TestCluster, id: number) {
  return cluster
    .raft(1)
    .status()
    .progress.find((each) => each.id === peer(id));
}

function running(): TestCluster {
  const cluster = new TestCluster([1, 2, 3]);
  cluster.elect(1);
  cluster.propose(1, "a", "b", "c");
  cluster.settle();
  return cluster;
}

describe("a damaged node", () => {
  test("neither votes nor campaigns (contract 16)", () => {
    const cluster = running();
    damage(cluster, 2);
    const node = cluster.node(3);

    node.raft.step(vote({ from: 2, to: 3, term: 2, last: [99, 1], pre: true }));
    node.raft.step(vote({ from: 2, to: 3, term: 9, last: [99, 8] }));
    for (let i = 0; i < 50; i++) node.raft.tick();
    node.raft.input({ kind: "campaign" });

    expect(ofKind(node.take(), "vote-reply").map(({ granted }) => granted)).toEqual([false, false]);
    expect(node.raft.status()).toMatchObject({ role: "follower", damaged: true });
  });

  test("ignores its stored commit index, which may be newer than its entries", () => {
    const cluster = running();
    const [data, term] = [
      new TextEncoder().encode("never committed"),
      cluster.raft(1).status().term,
    ];
    cluster.raft(1).input({ kind: "transfer", to: peer(2) });
    cluster.settle();
    cluster.propose(2, "x", "y");
    cluster.settle();
    cluster.tick(2);
    const node = cluster.node(3);
    node.disk = node.disk.map((one) => (one.term === term ? one : { ...one, term, data }));

    node.restart(true);
    expect(node.raft.status()).toMatchObject({ commit: 1 });
    cluster.propose(2, "z");
    cluster.tick(10);

    expect(node.raft.status()).toMatchObject({ damaged: false });
    expect(node.applied.map((one) => text(one.data))).not.toContain("never committed");
    expect(node.applied.at(-1)).toEqual(cluster.node(1).applied.at(-1));
  });

  test("gets a new session, receives what it lost again, and is repaired (contract 16)", () => {
    const cluster = running();
    damage(cluster, 3);

    cluster.tick(3);
    cluster.propose(1, "d");
    cluster.settle();

    expect(cluster.raft(3).status()).toMatchObject({ damaged: false, lastIndex: 6, commit: 6 });
    expect(progressOf(cluster, 3)).toMatchObject({ state: "replicate", match: 6 });
  });

  test("persists its repair exactly once", () => {
    const node = new TestCluster([]).add(3, bootFrom(snapshotAt(1, conf([1, 2, 3]))));
    node.restart(true);
    const leader = { from: 1, to: 3, term: 7 };
    node.raft.step(heartbeat({ ...leader, session: 1 }));
    const entries = [entry(2, 7)];
    node.raft.step(append({ ...leader, prev: [1, 1], entries, commit: 2, session: 2 }));
    node.take();
    expect(node.unwritten.map(({ isRepair }) => isRepair)).toEqual([false]);
    node.sync();

    node.take();
    expect(node.unwritten).toMatchObject([{ isRepair: true, fsync: true, entries: [] }]);
    node.sync();
    node.take();
    expect(node.unwritten).toEqual([]);
  });

  test("reports the loss in every reply of the first session it sees", () => {
    const cluster = running();
    damage(cluster, 3);
    const node = cluster.node(3);

    node.raft.step(append({ from: 1, to: 3, term: 1, prev: [2, 1], session: 2 }));
    node.raft.step(heartbeat({ from: 1, to: 3, term: 1, session: 2, readSeq: 5 }));
    const replies = node.take();
    node.raft.step(heartbeat({ from: 1, to: 3, term: 1, session: 3, readSeq: 6 }));

    expect(ofKind(replies, "append-reply")).toMatchObject([{ reject: true, lost: true }]);
    expect(ofKind(replies, "heartbeat-reply")).toMatchObject([{ readSeq: 0, lost: true }]);
    expect(ofKind(node.take(), "heartbeat-reply")).toMatchObject([{ readSeq: 0, lost: false }]);
  });

  test("makes the leader discard its earlier acknowledgements", () => {
    const cluster = running();
    damage(cluster, 3);
    cluster.raft(1).tick();
    const beats = cluster
      .node(1)
      .take()
      .filter(({ to }) => to === peer(3));
    for (const message of beats) cluster.raft(3).step(message);

    for (const message of cluster.node(3).take()) cluster.raft(1).step(message);

    expect(progressOf(cluster, 3)).toMatchObject({ state: "probe", match: 0 });
  });

  test("is repaired only by an entry of the current leader's term (contract 16)", () => {
    const node = new TestCluster([]).add(3, bootFrom(snapshotAt(1, conf([1, 2, 3]))));
    node.restart(true);
    node.raft.step(heartbeat({ from: 1, to: 3, term: 7, session: 1 }));
    const old = [entry(2, 5)];
    node.raft.step(
      append({ from: 1, to: 3, term: 7, prev: [1, 1], entries: old, commit: 2, session: 2 }),
    );
    node.take();
    node.sync();
    expect(node.raft.status().damaged).toBe(true);

    const own = [entry(3, 7)];
    node.raft.step(
      append({ from: 1, to: 3, term: 7, prev: [2, 5], entries: own, commit: 3, session: 2 }),
    );
    node.take();
    expect(node.raft.status().damaged).toBe(true);
    node.sync();

    expect(node.raft.status().damaged).toBe(false);
  });

  test("is also repaired when only a heartbeat carries the newer commit index", () => {
    const node = new TestCluster([]).add(3, bootFrom(snapshotAt(1, conf([1, 2, 3]))));
    node.restart(true);
    const leader = { from: 1, to: 3, term: 7 };
    node.raft.step(heartbeat({ ...leader, session: 1 }));
    const entries = [entry(2, 7)];
    node.raft.step(append({ ...leader, prev: [1, 1], entries, commit: 1, session: 2 }));
    node.take();
    node.sync();
    expect(node.raft.status().damaged).toBe(true);

    node.raft.step(heartbeat({ ...leader, session: 2, commit: 2 }));

    expect(node.raft.status().damaged).toBe(false);
  });

  test("that lost everything is repaired by the append after its snapshot", () => {
    const cluster = running();
    const node = cluster.node(3);
    node.disk = [];
    node.boot = bootFrom(null);
    node.restart(true);
    cluster.node(1).makeSnapshot();

    cluster.tick();

    expect(cluster.raft(3).status()).toMatchObject({ damaged: false, lastIndex: 5 });
  });

  test("requests a new session when the append after its snapshot was lost", () => {
    const node = new TestCluster([]).add(3, bootFrom(null));
    node.restart(true);
    const leader = { from: 1, to: 3, term: 1 };
    node.raft.step(heartbeat({ ...leader, session: 1 }));
    const snapshot = snapshotAt(5, conf([1, 2, 3]));
    const head = { from: peer(1), to: peer(3), term: inTerm(1) };
    node.raft.step({ kind: "snapshot", ...head, session: 2, snapshot });
    node.take();
    node.sync();
    node.take();

    for (let i = 0; i < 2; i++) node.raft.step(heartbeat({ ...leader, session: 2, commit: 5 }));
    node.raft.step(append({ ...leader, prev: [5, 1], commit: 5, session: 3 }));

    const replies = ofKind(node.take(), "heartbeat-reply");
    expect(replies.map(({ lost }) => lost)).toEqual([false, true]);
    expect(node.raft.status().damaged).toBe(false);
  });
});

test("a member that rejects exactly what it had acknowledged has its progress reset", () => {
  const cluster = running();
  cluster.isolate(2);
  cluster.raft(1).input({ kind: "unreachable", peer: peer(2) });
  const { match, next } = progressOf(cluster, 2) ?? { match: at(0), next: at(0) };
  expect(next).toBe(at(match + 1));

  const reply = { from: 2, to: 1, term: 1, index: match, session: 1, reject: true };
  cluster.raft(1).step(appendReply(reply));

  expect(progressOf(cluster, 2)).toMatchObject({ state: "probe", match: 0 });
  cluster.heal();
  cluster.tick(3);
  expect(progressOf(cluster, 2)).toMatchObject({ state: "replicate", match: 5 });
});
