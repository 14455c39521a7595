import { describe, expect, test } from "bun:test";
import { NOBODY } from "../model/ids.ts";
import { bootFrom, conf, inTerm, peer, snapshotAt, TestCluster } from "./testing/cluster.ts";
import { append, entry, heartbeat, heartbeatReply, ofKind, vote } from "./testing/messages.ts";

/** A follower of term 1 in a cluster of three, with nobody else running. */
function follower(options: Parameters<TestCluster["add"]>[2] = {}) {
  const cluster = new TestCluster([]);
  return cluster.add(1, bootFrom(snapshotAt(1, conf([1, 2, 3]))), options);
}

/**
 * Node 3 never campaigns, but has just won on behalf of node 2, which lacked an entry and is gone.
 */
function standingIn(): TestCluster {
  const cluster = new TestCluster([]);
  for (const id of [1, 2, 3]) {
    const options = { campaigns: id !== 3, heartbeatTicks: 3 };
    cluster.add(id, bootFrom(snapshotAt(1, conf([1, 2, 3]))), options);
  }
  cluster.elect(1);
  cluster.isolate(2);
  cluster.propose(1, "only 1 and 3 have it");
  cluster.settle();
  cluster.heal();
  cluster.node(1).restart();
  cluster.isolate(1);
  cluster.raft(3).input({ kind: "forget-leader" });
  cluster.raft(2).input({ kind: "campaign" });
  cluster.settle();
  cluster.heal();
  cluster.isolate(2);
  cluster.elect(3);
  return cluster;
}

describe("election", () => {
  test("a follower that hears nothing campaigns after a random election timeout (Raft §5.2)", () => {
    const node = follower({ rng: { below: () => 3 } });

    for (let i = 0; i < 12; i++) node.raft.tick();
    expect(node.raft.status().role).toBe("follower");
    node.raft.tick();

    expect(node.raft.status().role).toBe("precandidate");
  });

  test("a pre-vote changes neither term nor vote on either side (P20)", () => {
    const node = follower();
    for (let i = 0; i < 5; i++) node.raft.tick();

    node.raft.step(vote({ from: 2, to: 1, term: 1, last: [1, 1], pre: true }));
    const [reply] = ofKind(node.take(), "vote-reply");

    expect(reply).toMatchObject({ pre: true, granted: true, term: 1 });
    expect(node.raft.status()).toMatchObject({ term: 0, votedFor: 0 });
    expect(node.unwritten).toEqual([]);
    for (let i = 0; i < 14; i++) node.raft.tick();
    expect(node.raft.status().role).toBe("precandidate");
  });

  test("rejects a second vote in the same term (Raft §5.2)", () => {
    const node = follower();

    node.raft.step(vote({ from: 2, to: 1, term: 5, last: [1, 1] }));
    node.raft.step(vote({ from: 3, to: 1, term: 5, last: [9, 4] }));

    expect(ofKind(node.take(), "vote-reply")).toMatchObject([{ to: 3, granted: false }]);
    expect(node.raft.status().votedFor).toBe(peer(2));
  });

  test("keeps its vote when it steps down within a term (P24)", () => {
    const node = follower({ preVote: false });
    node.raft.input({ kind: "campaign" });
    expect(node.raft.status()).toMatchObject({ role: "candidate", term: 1, votedFor: 1 });

    node.raft.step(heartbeat({ from: 2, to: 1, term: 1 }));
    node.raft.input({ kind: "forget-leader" });
    node.raft.step(vote({ from: 3, to: 1, term: 1, last: [9, 1] }));

    expect(node.raft.status()).toMatchObject({ role: "follower", votedFor: 1 });
    expect(ofKind(node.take(), "vote-reply")).toMatchObject([{ to: 3, granted: false }]);
  });

  test("rejects a candidate whose log is behind: by term first, then by length (Raft §5.4.1)", () => {
    const grants = (lastIndex: number, lastTerm: number, transfer = false): boolean => {
      const node = follower();
      const entries = [entry(2, 2), entry(3, 2)];
      node.raft.step(append({ from: 2, to: 1, term: 2, prev: [1, 1], entries }));
      node.take();
      node.sync();
      node.take();
      node.raft.input({ kind: "forget-leader" });
      node.raft.step(vote({ from: 3, to: 1, term: 3, last: [lastIndex, lastTerm], transfer }));
      node.take();
      node.sync();
      return ofKind(node.take(), "vote-reply").some(({ granted }) => granted);
    };

    expect([grants(9, 1), grants(2, 2), grants(3, 2), grants(2, 3)]).toEqual([
      false,
      false,
      true,
      true,
    ]);
    // A transfer target also needs the whole log (P23).
    expect([grants(2, 2, true), grants(3, 2, true)]).toEqual([false, true]);
  });

  test("a follower that hears its leader ignores elections (thesis §4.2.3, P16)", () => {
    const node = follower();
    node.raft.step(heartbeat({ from: 2, to: 1, term: 4 }));

    node.raft.step(vote({ from: 3, to: 1, term: 9, last: [9, 8] }));
    expect(node.raft.status()).toMatchObject({ term: 4, leader: 2, votedFor: 0 });

    node.raft.step(vote({ from: 3, to: 1, term: 9, last: [9, 8], transfer: true }));
    expect(node.raft.status()).toMatchObject({ term: 9, votedFor: 3 });
  });

  test("answers a vote request from its own leader, which has stepped down (P21)", () => {
    const node = follower();
    node.raft.step(heartbeat({ from: 2, to: 1, term: 4 }));
    node.take();

    node.raft.step(vote({ from: 2, to: 1, term: 5, last: [9, 4], pre: true }));

    expect(ofKind(node.take(), "vote-reply")).toMatchObject([{ granted: true }]);
  });

  test("a node that was cut off does not raise the term of the others (P16, P19)", () => {
    const cluster = new TestCluster([1, 2, 3]);
    cluster.elect(1);
    cluster.isolate(3);
    cluster.tick(100);
    expect(cluster.raft(3).status().role).toBe("precandidate");

    cluster.heal();
    cluster.tick(30);

    expect(cluster.raft(1).status()).toMatchObject({ role: "leader", term: 1 });
    expect(cluster.raft(3).status()).toMatchObject({ role: "follower", term: 1, leader: 1 });
  });

  test("sends a stale leader the current term (P19)", () => {
    const node = follower();
    node.raft.step(heartbeat({ from: 2, to: 1, term: 7 }));
    node.take();

    node.raft.step(append({ from: 3, to: 1, term: 3, prev: [1, 1] }));
    node.raft.step(heartbeat({ from: 3, to: 1, term: 3 }));

    expect(node.take().map(({ to, term }) => [to, term])).toEqual([
      [peer(3), inTerm(7)],
      [peer(3), inTerm(7)],
    ]);
    expect(node.raft.status().leader).toBe(peer(2));
  });

  test("a leader that no quorum answers steps down (P5, P49)", () => {
    const cluster = new TestCluster([1, 2, 3]);
    cluster.elect(1);
    cluster.cut(2, 1);
    cluster.cut(3, 1);

    for (let i = 0; i < 20; i++) cluster.raft(1).tick();

    expect(cluster.raft(1).status()).toMatchObject({ role: "follower", leader: 0 });
  });

  test("a leader that hears the others but is not heard is replaced (P49)", () => {
    const cluster = new TestCluster([1, 2, 3]);
    cluster.elect(1);

    for (const id of [2, 3]) cluster.cut(1, id);
    cluster.tick(40);

    expect(cluster.raft(1).status().role).toBe("follower");
    const [two, three] = [cluster.raft(2).status(), cluster.raft(3).status()];
    expect([two.role, three.role].sort()).toEqual(["follower", "leader"]);
    expect(two.term).toBeLessThanOrEqual(3);
  });

  test("a leader alone with its learners steps down as well", () => {
    const cluster = new TestCluster([]);
    const state = conf([1, 2], [3]);
    for (const id of [1, 2, 3]) cluster.add(id, bootFrom(snapshotAt(1, state)));
    cluster.elect(1);
    cluster.isolate(2);

    cluster.tick(20);

    expect(cluster.raft(1).status().role).not.toBe("leader");
  });

  test("restarted together, the nodes elect a leader that can commit (P2)", () => {
    const cluster = new TestCluster([1, 2, 3]);
    cluster.elect(1);
    cluster.propose(1, "a");
    cluster.settle();
    for (const node of cluster.nodes.values()) node.restart();

    cluster.elect(2);

    expect(cluster.raft(2).status()).toMatchObject({ commit: 4, lastIndex: 4 });
  });

  test("does not forget its vote in a crash (P31)", () => {
    const node = follower();
    node.raft.step(vote({ from: 2, to: 1, term: 5, last: [1, 1] }));
    node.take();
    node.sync();

    node.restart();
    node.raft.step(vote({ from: 3, to: 1, term: 5, last: [1, 1] }));

    expect(ofKind(node.take(), "vote-reply")).toMatchObject([{ to: 3, granted: false }]);
  });

  test("votes by the candidate's configuration, even if unaware that it is a voter (P17)", () => {
    const cluster = new TestCluster([]);
    const learner = cluster.add(3, bootFrom(snapshotAt(1, conf([1, 2], [3]))));

    learner.raft.step(vote({ from: 1, to: 3, term: 2, last: [1, 1] }));
    learner.take();
    learner.sync();

    expect(ofKind(learner.take(), "vote-reply")).toMatchObject([{ to: 1, granted: true }]);
  });

  test("with campaigning off, a node campaigns only on request", () => {
    const node = follower({ campaigns: false });
    for (let i = 0; i < 100; i++) node.raft.tick();
    expect(node.raft.status().role).toBe("follower");

    node.raft.input({ kind: "campaign" });

    expect(node.raft.status().role).toBe("precandidate");
  });

  test("with campaigning off, a node still campaigns as the only voter", () => {
    const cluster = new TestCluster([]);
    const alone = cluster.add(1, bootFrom(snapshotAt(1, conf([1]))), { campaigns: false });

    cluster.tick(20);

    expect(alone.raft.status().role).toBe("leader");
  });

  test("a non-campaigning node forgets a silent leader and votes for the next", () => {
    const node = follower({ campaigns: false, rng: { below: () => 0 } });
    node.raft.step(heartbeat({ from: 2, to: 1, term: 4 }));
    for (let i = 0; i < 15; i++) node.raft.tick();
    node.take();

    node.raft.step(vote({ from: 3, to: 1, term: 5, last: [1, 1], pre: true }));

    expect(ofKind(node.take(), "vote-reply")).toMatchObject([{ to: 3, granted: true }]);
  });

  test("a non-campaigning node runs for a candidate with a short log, then transfers to it", () => {
    const cluster = new TestCluster([]);
    for (const id of [1, 2, 3]) {
      cluster.add(id, bootFrom(snapshotAt(1, conf([1, 2, 3]))), { campaigns: id !== 3 });
    }
    cluster.elect(1);
    cluster.isolate(2);
    const index = cluster.propose(1, "only 1 and 3 have it");
    cluster.settle();
    expect(cluster.raft(1).commit).toBe(index);

    cluster.heal();
    cluster.isolate(1);
    cluster.tick(60);

    expect(cluster.raft(2).status()).toMatchObject({ role: "leader" });
    expect(cluster.raft(2).commit).toBeGreaterThan(index);
    expect(cluster.raft(3).status()).toMatchObject({ role: "follower", leader: 2 });
  });

  test("a non-campaigning leader retries a transfer whose message was lost", () => {
    const cluster = standingIn();
    const deliver = cluster.deliver.bind(cluster);
    let isLost = false;
    cluster.deliver = () => {
      const at = cluster.queue.findIndex(({ kind }) => kind === "timeout-now");
      if (at >= 0 && !isLost) cluster.queue.splice(at, 1);
      isLost ||= at >= 0;
      deliver();
    };

    cluster.tick(60);

    expect(isLost).toBe(true);
    expect(cluster.raft(1).status()).toMatchObject({ role: "leader" });
  });

  test("a non-campaigning leader transfers to another voter if the candidate is unreachable", () => {
    const cluster = standingIn();

    cluster.tick(4);

    expect(cluster.raft(1).status()).toMatchObject({ role: "leader" });
  });

  test("a non-campaigning leader waits until its successor has loaded the snapshot", () => {
    const cluster = standingIn();
    const leader = cluster.raft(3);
    leader.step(heartbeatReply({ from: 1, to: 3, term: 2, readSeq: 0, lag: 9 }));

    leader.tick();

    expect(leader.status().transferee).toBe(NOBODY);
    expect(leader.quietTicks()).toBe(0);
    cluster.tick(4);
    expect(cluster.raft(1).status()).toMatchObject({ role: "leader" });
  });

  test("a detected leader crash costs no election timeout (contract 17)", () => {
    const cluster = new TestCluster([1, 2, 3]);
    cluster.elect(1);
    cluster.isolate(1);
    for (const id of [2, 3]) cluster.raft(id).input({ kind: "forget-leader" });

    cluster.raft(2).input({ kind: "campaign" });
    cluster.settle();

    expect(cluster.raft(2).status()).toMatchObject({ role: "leader", term: 2 });
  });

  test("a single broken link causes no election (contract 17)", () => {
    const cluster = new TestCluster([1, 2, 3]);
    cluster.elect(1);
    cluster.cut(1, 2);
    cluster.raft(2).input({ kind: "forget-leader" });

    cluster.raft(2).input({ kind: "campaign" });
    cluster.settle();

    expect(cluster.raft(1).status()).toMatchObject({ role: "leader", term: 1 });
  });
});
