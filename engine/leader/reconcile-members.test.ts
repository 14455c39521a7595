import { describe, expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { NodeId, PeerId } from "../model/ids.ts";
import { FakeCluster, type FakeNode } from "../replica/testing/fake-cluster.ts";
import type { CommandBody, JoiningNode } from "../state/command.ts";
import { createLeaderDuties } from "./leader-duties.ts";
import { LEADER_DEFAULTS } from "./settings.ts";
import { registration } from "./testing/led-cluster.ts";

/** Servers that run the leader's duties. The first `voters` vote, and all are meant to. */
class MembersCluster extends FakeCluster {
  constructor(size: number, voters: number) {
    super(size, () => ({}), voters);
    const { clock, timers, random } = this.world;
    for (const { replica, nodeId } of this.nodes) {
      const platform = { clock, timers, random, logger: { log: () => {} } };
      const options = {
        nodeId,
        version: "test",
        replica,
        ...platform,
        notifier: { send: () => {} },
        isDiskLow: () => false,
        results: { read: () => {}, readBlob: () => {} },
      };
      const leaderLink = { greet: (_: unknown, done: () => void) => timers.soon(done) };
      createLeaderDuties({ ...options, leaderLink, settings: LEADER_DEFAULTS });
    }
    this.start();
    for (const { nodeId } of this.nodes) this.#register(nodeId);
  }

  /** Only a server that has registered gets a vote. */
  #register(nodeId: string): void {
    this.run({ kind: "register-node", node: registration(nodeId) });
  }

  run(body: CommandBody): void {
    this.leader().replica.propose({ principal: "user/test", body }, () => {});
    this.world.advance(5);
  }

  /** Adds a fourth server to the node table. */
  admit(seat: JoiningNode["seat"]): void {
    const token = { tokenId: "t1", secretHash: "hash" };
    this.run({
      kind: "create-join-token",
      ...token,
      role: "server",
      lifetimeMillis: 60_000,
      uses: 1,
    });
    const node: JoiningNode = {
      name: "",
      storeId: "store-4",
      rpcAddress: "127.0.0.1:7174",
      httpAddress: "127.0.0.1:7184",
      seat,
      featureLevel: FEATURE_LEVEL,
      version: "test",
    };
    this.run({ kind: "redeem-join-token", ...token, node });
    this.#register("n4");
  }

  leave(node: FakeNode): void {
    this.run({ kind: "leave-node", nodeId: node.nodeId, deadlineMillis: 1_000 });
  }

  /** Waits until the group is exactly these voters and all other nodes are removed. */
  settles(voters: readonly number[], among: readonly FakeNode[] = this.nodes): boolean {
    return this.world.advanceUntil(() => {
      const node = among.find(({ replica }) => replica.status().role === "leader");
      if (node === undefined) return false;
      const { conf } = node.replica.status().raft;
      const servers = [...node.replica.view.nodes.values()].map(({ peerId }) => peerId);
      const isDone = String(conf.voters) === String(voters) && conf.votersOutgoing.length === 0;
      return isDone && String(servers.sort()) === String(voters);
    });
  }
}

describe("the leader reconciles the membership", () => {
  test("new nodes become learners, then voters, then leave: three, five, three", () => {
    const cluster = new MembersCluster(5, 3);
    expect(cluster.settles([1, 2, 3, 4, 5])).toBe(true);

    for (const node of cluster.nodes.slice(3)) cluster.leave(node);

    expect(cluster.settles([1, 2, 3])).toBe(true);
    expect([...cluster.leader().replica.view.formerNodes.keys()]).toEqual(["n4", "n5"] as NodeId[]);
  });

  test("a node that joined with an empty log gets a snapshot, catches up and votes", () => {
    const cluster = new MembersCluster(3, 3);
    cluster.admit("voter");

    const joined = cluster.join("n4" as NodeId, 4 as PeerId);

    expect(cluster.settles([1, 2, 3, 4])).toBe(true);
    cluster.world.advance(500);
    expect(joined.replica.view.stateHash()).toBe(cluster.leader().replica.view.stateHash());
    expect(joined.replica.status()).toMatchObject({ ready: true, role: "follower" });
    const again = cluster.restart(joined);
    cluster.world.advance(500);
    expect(votersOf(again.replica)).toEqual([1, 2, 3, 4] as PeerId[]);
  });

  test("a leaving leader transfers leadership first, and the next removes it (P14)", () => {
    const cluster = new MembersCluster(3, 3);
    const leader = cluster.leader();
    const rest = [1, 2, 3].filter((id) => id !== leader.peerId);

    cluster.leave(leader);

    expect(cluster.settles(rest)).toBe(true);
    expect(leader.replica.status().role).not.toBe("leader");
  });

  test("the next leader finishes a change that a dead leader left incomplete", () => {
    const cluster = new MembersCluster(5, 3);
    const leader = cluster.leader();
    cluster.world.advanceUntil(() => leader.replica.status().raft.conf.learners.length > 0);

    leader.replica.stop({ handOver: false }, () => {});
    const living = cluster.nodes.filter((node) => node !== leader);

    expect(cluster.settles([1, 2, 3, 4, 5], living)).toBe(true);
  });

  test("a dead member that leaves is removed, but a second one cannot be", () => {
    const cluster = new MembersCluster(3, 3);
    const [dead, other] = cluster.nodes.filter((node) => node !== cluster.leader());
    if (dead === undefined || other === undefined) throw new Error("three nodes");
    dead.replica.stop({ handOver: false }, () => {});
    cluster.world.advance(3_000);
    const rest = [1, 2, 3].filter((id) => id !== dead.peerId);

    cluster.leave(dead);
    expect(cluster.settles(rest)).toBe(true);
    cluster.network.cut(other.peerId as PeerId);
    cluster.leave(other);

    cluster.world.advance(1_000);
    expect(cluster.nodes.flatMap(({ replica }) => votersOf(replica))).toContain(other.peerId);
  });

  test.each(["leader", "follower"])(
    "no other member is removed after a %s has just died",
    (subject) => {
      const cluster = new MembersCluster(3, 3);
      const first = cluster.leader();
      cluster.world.advance(2_000);
      const dead = subject === "leader" ? first : cluster.nodes.find((node) => node !== first);
      dead?.replica.stop({ handOver: false }, () => {});
      const living = cluster.nodes.filter((node) => node !== dead);
      const leads = ({ replica }: FakeNode): boolean => replica.status().role === "leader";
      cluster.world.advanceUntil(() => living.some(leads));
      const [leader, other] = living.toSorted((a, b) => Number(leads(b)) - Number(leads(a)));
      if (leader === undefined || other === undefined) throw new Error("two nodes live");

      const leave = { kind: "leave-node", nodeId: other.nodeId, deadlineMillis: 1_000 } as const;
      leader.replica.propose({ principal: "user/test", body: leave }, () => {});
      cluster.world.advance(5_000);

      expect(votersOf(leader.replica)).toEqual([1, 2, 3] as PeerId[]);
      expect(leads(leader)).toBe(true);
    },
  );

  test("a healthy voter stays while two of five have just lost power, and leaves later", () => {
    const cluster = new MembersCluster(5, 5);
    const leader = cluster.leader();
    const [first, second, healthy] = cluster.nodes.filter((node) => node !== leader);
    if (first === undefined || second === undefined || healthy === undefined) throw new Error();
    cluster.world.advance(2_000);

    for (const { peerId } of [first, second]) cluster.network.cut(peerId);
    cluster.leave(healthy);
    cluster.world.advance(5_000);

    expect(votersOf(leader.replica)).toHaveLength(5);
    expect(leader.replica.status().role).toBe("leader");
    cluster.network.heal();
    expect(cluster.settles([1, 2, 3, 4, 5].filter((id) => id !== healthy.peerId))).toBe(true);
  });

  test("the voters of one machine keep their votes while two others have just lost power", () => {
    const cluster = new MembersCluster(5, 5);
    const leader = cluster.leader();
    const remote = cluster.nodes.filter((node) => node !== leader).slice(0, 2);
    cluster.world.advance(2_000);

    for (const { peerId } of remote) cluster.network.cut(peerId);
    // Their new addresses make three machines, so two voters of the first should become standbys.
    for (const { nodeId } of remote) {
      const node = { ...registration(nodeId), rpcAddress: `${nodeId}:7171` };
      cluster.run({ kind: "register-node", node });
    }
    cluster.world.advance(5_000);

    expect(votersOf(leader.replica)).toHaveLength(5);
    expect(leader.replica.status().role).toBe("leader");
    cluster.network.heal();
    cluster.world.advance(5_000);
    expect(votersOf(leader.replica)).toEqual(
      [leader, ...remote].map(({ peerId }) => peerId).toSorted(),
    );
  });

  test("a learner that has just lost power is not promoted", () => {
    const cluster = new MembersCluster(3, 3);
    cluster.admit("learner");
    const { nodeId, peerId } = cluster.join("n4" as NodeId, 4 as PeerId);
    cluster.world.advance(2_000);

    cluster.network.cut(peerId);
    cluster.run({ kind: "set-seat", nodeId, seat: "voter" });
    cluster.world.advance(5_000);

    expect(votersOf(cluster.leader().replica)).toEqual([1, 2, 3] as PeerId[]);
    cluster.network.heal();
    expect(cluster.settles([1, 2, 3, 4])).toBe(true);
  });
});

const votersOf = (replica: FakeNode["replica"]): readonly PeerId[] =>
  replica.status().raft.conf.voters;
