import { describe, expect, test } from "bun:test";
import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../model/feature-level.ts";
import type { AttemptId, Index, NodeId, UnixMillis } from "../model/ids.ts";
import { NOTHING_RAN } from "../model/jobs/run-facts.ts";
import { LEVEL_HOLD_USER } from "../model/users/rolling-users.ts";
import type { Heartbeat, HeartbeatAnswer } from "../platform/control-link.ts";
import type { AttemptReport, CommandBody } from "../state/command.ts";
import type { LeaderDuties } from "./leader-duties.ts";
import { type Led, LedCluster, registration } from "./testing/led-cluster.ts";

const beatOf = (nodeId: string): Heartbeat => ({
  nodeId: nodeId as NodeId,
  attemptIds: [],
  running: 0,
  memoryUsedBytes: 0,
  cpuUsedMillis: 0,
  stateMark: { index: 0 as Index, hash: "" },
  version: "test",
});

function beat(duties: LeaderDuties, nodeId: string): Result<HeartbeatAnswer, NlError>[] {
  const answers: Result<HeartbeatAnswer, NlError>[] = [];
  duties.heartbeat(beatOf(nodeId), (answer) => answers.push(answer));
  return answers;
}

const grants = (answers: readonly Result<HeartbeatAnswer, NlError>[]): readonly unknown[] =>
  answers.map((answer) => (answer.ok ? answer.value.granted : answer.error.code));

describe("heartbeats", () => {
  test("are granted with the leader's term and a commit index", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const { duties, node } = cluster.leading();

    const answers = beat(duties, "n2");
    cluster.world.advance(20);

    const { term, commit } = node.replica.status().raft;
    const exemption = { isExempt: false, index: commit };
    const value = { term, commitIndex: commit, granted: true, outvoted: false, exemption };
    expect(answers).toEqual([{ ok: true, value }]);
  });

  test("are not granted to a node that has not registered", () => {
    const cluster = new LedCluster(3);

    const answers = beat(cluster.leading().duties, "n2");
    cluster.world.advance(20);

    expect(grants(answers)).toEqual([false]);
  });

  test("share one quorum round", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    cluster.world.advance(501);
    const { duties } = cluster.leading();
    const before = cluster.network.messageCount;

    const answers = Array.from({ length: 50 }, () => beat(duties, "n2"));
    cluster.world.advance(20);

    expect(answers.flatMap(grants)).toEqual(Array(50).fill(true));
    expect(cluster.network.messageCount - before).toBeLessThan(10);
  });

  test("are rejected by a node that is not the leader", () => {
    const cluster = new LedCluster(3);
    const leading = cluster.leading();
    const other = cluster.led.find((led) => led !== leading) ?? leading;

    const answers = beat(other.duties, "n1");
    cluster.world.advance(20);

    expect(grants(answers)).toEqual(["no_leader"]);
  });

  test("are never granted by a partitioned leader", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const { duties, node } = cluster.leading();

    cluster.network.cut(node.peerId);
    const answers = beat(duties, "n2");
    cluster.world.advance(10_000);

    expect(grants(answers)).toEqual(["no_leader"]);
  });
});

describe("silent nodes", () => {
  test("are suspect after 10 s and lost after 30 s", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const { duties } = cluster.leading();

    cluster.world.advance(9_000);
    expect(duties.contacts().get("n2" as NodeId)?.suspect).toBe(false);
    cluster.world.advance(2_000);
    expect(duties.contacts().get("n2" as NodeId)?.suspect).toBe(true);
    cluster.world.advance(18_000);
    expect(cluster.liveness("n2")).toBe("alive");
    cluster.world.advance(2_000);
    expect(cluster.liveness("n2")).toBe("lost");
  });

  test("are no longer suspect after their next heartbeat", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const { duties } = cluster.leading();
    cluster.world.advance(12_000);

    beat(duties, "n2");

    expect(duties.contacts().get("n2" as NodeId)).toMatchObject({
      suspect: false,
      lastHeardMillis: 0,
    });
  });

  test("that are lost are marked alive before they are granted anything", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    cluster.world.advance(31_000);
    const { duties } = cluster.leading();
    expect(cluster.liveness("n2")).toBe("lost");

    let livenessWhenGranted: string | undefined;
    duties.heartbeat(beatOf("n2"), (answer) => {
      if (answer.ok && answer.value.granted) livenessWhenGranted = cluster.liveness("n2");
    });
    cluster.world.advance(50);

    expect(livenessWhenGranted).toBe("alive");
  });

  test("are not granted anything from the proposal of `lost` until it is applied", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const { duties, node } = cluster.leading();
    let answers: Result<HeartbeatAnswer, NlError>[] = [];
    const original = node.replica.propose.bind(node.replica);
    node.replica.propose = (proposal, done) => {
      if (proposal.body.kind === "mark-node" && proposal.body.liveness === "lost") {
        answers = beat(duties, "n2");
      }
      original(proposal, done);
    };

    cluster.world.advance(31_000);

    expect(grants(answers)).toEqual([false]);
  });

  test("that are marked lost and alive again in one batch are granted leases again", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const { duties, node } = cluster.leading();
    const original = node.replica.propose.bind(node.replica);
    const marked: string[] = [];
    node.replica.propose = (proposal, done) => {
      original(proposal, done);
      const { principal, body } = proposal;
      if (body.kind !== "mark-node" || body.liveness !== "lost") return;
      const onAlive = () => marked.push("alive");
      original({ principal, body: { ...body, liveness: "alive" } }, onAlive);
    };

    cluster.world.advanceUntil(() => marked.length > 0, 40_000);
    node.replica.propose = original;
    const answers = beat(duties, "n2");
    cluster.world.advance(50);

    expect(cluster.liveness("n2")).toBe("alive");
    expect(grants(answers)).toEqual([true]);
  });

  test("have their timers restarted by a new leader", () => {
    const cluster = new LedCluster(3);
    cluster.register("n2");
    const old = cluster.leading();
    cluster.world.advance(25_000);

    old.node.replica.stop({ handOver: false }, () => {});
    const others = cluster.led.filter((led) => led !== old);
    const next = (): Led | undefined =>
      others.find(({ node }) => node.replica.status().role === "leader");
    cluster.world.advanceUntil(() => next()?.node.replica.status().ready === true);
    cluster.world.advance(20_000);

    const { view } = next()?.node.replica ?? old.node.replica;
    expect(view.nodes.get("n2" as NodeId)?.liveness).toBe("alive");
  });

  test("are not charged for the time that the leader itself was stalled", () => {
    const cluster = new LedCluster(1);
    cluster.register("n1");
    cluster.world.advance(1_000);

    cluster.world.stall(60_000);
    cluster.world.advance(1_000);

    expect(cluster.liveness("n1")).toBe("alive");
  });

  test("are lost although the leader stalls again and again", () => {
    const cluster = new LedCluster(1);
    cluster.register("n1");

    for (let round = 0; round < 8; round++) {
      cluster.world.stall(2_500);
      cluster.world.advance(5_000);
    }

    expect(cluster.liveness("n1")).toBe("lost");
  });
});

describe("reports", () => {
  const reportOf = (at: number): AttemptReport => ({
    attemptId: `${at}123456789ab.1` as AttemptId,
    nodeId: "n1" as NodeId,
    fence: 3 as Index,
    phase: "running",
    ...NOTHING_RAN,
  });

  test("of many nodes make one entry", () => {
    const cluster = new LedCluster(3);
    const { duties, node } = cluster.leading();
    // A new leader first records its election.
    cluster.world.advance(100);
    const before = node.replica.view.appliedIndex;
    const indexes: number[] = [];

    for (let at = 0; at < 20; at++) {
      duties.report([reportOf(at % 10)], (done) => indexes.push(done.ok ? done.value : 0));
    }
    cluster.world.advance(20);

    expect(indexes).toEqual(Array(20).fill(before + 1));
  });

  test("that arrive right after a batch wait for the next one", () => {
    const cluster = new LedCluster(3);
    const { duties, node } = cluster.leading();
    // A new leader first records its election.
    cluster.world.advance(100);
    duties.report([reportOf(1)], () => {});
    cluster.world.advance(1);
    const before = node.replica.status().raft.lastIndex;

    duties.report([reportOf(2)], () => {});
    cluster.world.advance(2);
    duties.report([reportOf(3)], () => {});
    cluster.world.advance(20);

    expect(node.replica.status().raft.lastIndex).toBe((before + 1) as Index);
  });

  test("that are pending when leadership ends fail, so that they are sent elsewhere", () => {
    const cluster = new LedCluster(1);
    const { duties } = cluster.leading();
    const codes: string[] = [];

    duties.report([reportOf(1)], (done) => codes.push(done.ok ? "ok" : done.error.code));
    duties.stop();
    cluster.world.advance(20);

    expect(codes).toEqual(["no_leader"]);
  });
});

describe("a leader that is low on disk (S17)", () => {
  const hearAll = (cluster: LedCluster, isLow: (nodeId: NodeId) => boolean): void => {
    const { duties, node } = cluster.leading();
    for (const { nodeId } of cluster.nodes) {
      if (nodeId !== node.nodeId) duties.hearDisk(nodeId, isLow(nodeId));
    }
  };

  test("transfers leadership to a node with free space", () => {
    const cluster = new LedCluster(3);
    const { duties, node } = cluster.leading();
    const others = cluster.nodes.filter(({ nodeId }) => nodeId !== node.nodeId);
    hearAll(cluster, (nodeId) => nodeId === others[0]?.nodeId);

    cluster.lowOnDisk.add(node.nodeId);
    duties.considerHandOver();
    cluster.world.advance(200);

    expect(cluster.greeted).toEqual([others[1]?.nodeId as NodeId]);
    expect(cluster.leader().nodeId).toBe(others[1]?.nodeId as NodeId);
  });

  test("keeps leading until another node is known to have free space", () => {
    const cluster = new LedCluster(3);
    const { duties, node } = cluster.leading();
    cluster.lowOnDisk.add(node.nodeId);
    duties.considerHandOver();
    cluster.world.advance(200);
    const unheard = cluster.leader().nodeId;
    hearAll(cluster, () => true);
    cluster.world.advance(3_000);
    const allLow = cluster.leader().nodeId;

    hearAll(cluster, () => false);
    cluster.world.advance(2_000);

    expect([unheard, allLow]).toEqual([node.nodeId, node.nodeId]);
    expect(cluster.leader().nodeId).not.toBe(node.nodeId);
  });
});

describe("registration", () => {
  test("of another store under a known name is rejected with a reason", () => {
    const cluster = new LedCluster(3);
    const answers: Result<Index, NlError>[] = [];
    const stranger = { ...registration("n2"), storeId: "another" };

    cluster.leading().duties.register(stranger, (answer) => answers.push(answer));
    cluster.world.advance(20);

    expect(answers).toMatchObject([{ ok: false, error: { code: "refused" } }]);
  });
});

test("the feature level rises when the last node supports it, and not before", () => {
  const cluster = new LedCluster(3, OLDEST_LEVEL);
  const { view } = cluster.leading().node.replica;
  const levels = [view.featureLevel];

  for (const [nodeId, level] of [
    ["n1", FEATURE_LEVEL],
    ["n2", FEATURE_LEVEL],
    ["n3", OLDEST_LEVEL],
  ] as const) {
    cluster.register(nodeId, level);
    levels.push(view.featureLevel);
  }
  cluster.register("n3", FEATURE_LEVEL);
  levels.push(view.featureLevel);

  expect(levels).toEqual([...Array(4).fill(OLDEST_LEVEL), FEATURE_LEVEL]);
});

test("an unfinished upgrade holds the feature level", () => {
  const cluster = new LedCluster(3, OLDEST_LEVEL);
  const { replica } = cluster.leading().node;
  const commit = (body: CommandBody): void => {
    replica.propose({ principal: "user/admin", body }, () => {});
    cluster.world.advance(500);
  };
  const hold = { credentialId: "token/hold", expiresAt: 8e15 as UnixMillis };
  for (const id of ["n1", "n2", "n3"]) cluster.register(id, OLDEST_LEVEL);
  commit({ kind: "add-credential", ...hold, user: LEVEL_HOLD_USER, role: "viewer", note: "" });

  for (const id of ["n1", "n2", "n3"]) cluster.register(id, FEATURE_LEVEL);
  const held = replica.view.featureLevel;
  commit({ kind: "revoke-credential", ...hold });

  expect([held, replica.view.featureLevel]).toEqual([OLDEST_LEVEL, FEATURE_LEVEL]);
});
