import { describe, expect, test } from "bun:test";
import type { NodeId, PeerId } from "../../model/ids.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";

/** Kills the leader five times in one cluster and returns each leaderless interval. */
function deathsOf(seed: number): readonly number[] {
  const cluster = new FakeCluster(3);
  const { world } = cluster;
  for (let drawn = 0; drawn < seed; drawn++) world.random.below(2);
  cluster.start();
  return Array.from({ length: 5 }, () => {
    const dead = cluster.leader();
    world.advance(1_000);
    const diedAt = world.clock.monotonicMillis();
    dead.replica.stop({ handOver: false }, () => {});
    cluster.leader();
    const millis = world.clock.monotonicMillis() - diedAt;
    cluster.restart(dead);
    world.advance(1_000);
    return millis;
  });
}

describe("the death of a leader", () => {
  test("never costs a timeout in 300 runs: fast candidates do not depose each other", () => {
    const times = Array.from({ length: 60 }, (_, seed) => deathsOf(seed)).flat();

    expect(times).toHaveLength(300);
    expect(Math.max(...times)).toBeLessThan(300);
  });
});

describe("a starting node that may not campaign yet", () => {
  test("does not lead, even as the only voter, and is elected without a timeout once it may", () => {
    let may = false;
    const cluster = new FakeCluster(1, () => ({ mayCampaign: () => may }));
    const role = () => cluster.nodes[0]?.replica.status().role;
    cluster.start();
    cluster.world.advance(10_000);
    const held = role();

    may = true;
    cluster.world.advance(150);

    expect([held, role()]).toEqual(["follower", "leader"]);
  });

  test("votes and follows, and campaigns when that leader is lost", () => {
    const cluster = new FakeCluster(3, (nodeId) => ({ mayCampaign: () => nodeId === "n2" }));
    cluster.start();
    const first = cluster.leader();
    cluster.world.advance(500);

    first.replica.stop({ handOver: false }, () => {});

    expect(first.nodeId).toBe("n2" as NodeId);
    expect(cluster.leader().nodeId).not.toBe("n2" as NodeId);
  });
});

describe("a node that does not campaign", () => {
  test("follows, and leads only after a transfer", () => {
    const cluster = new FakeCluster(3, (nodeId) => ({ campaigns: nodeId === "n2" }));
    cluster.start();
    const willing = cluster.leader();
    cluster.world.advance(500);
    const other = cluster.nodes[0];
    const outcomes: string[] = [];

    willing.replica.transferLeader(1 as PeerId, (done) =>
      outcomes.push(done.ok ? "done" : done.error),
    );
    cluster.world.advance(500);
    const reported = other?.replica.status().role;
    other?.replica.stop({ handOver: false }, () => {});
    cluster.world.advance(3_000);

    expect(willing.nodeId).toBe("n2" as NodeId);
    expect(outcomes).toEqual(["done"]);
    expect(reported).toBe("leader");
    expect(cluster.leader().nodeId).toBe("n2" as NodeId);
  });

  test("leaves the cluster leaderless when no other node campaigns", () => {
    const cluster = new FakeCluster(3, (nodeId) => ({ campaigns: nodeId === "n2" }));
    cluster.start();
    const willing = cluster.leader();
    cluster.world.advance(500);

    willing.replica.stop({ handOver: false }, () => {});
    cluster.world.advance(10_000);

    const others = cluster.nodes.filter((node) => node !== willing);
    expect(others.map(({ replica }) => replica.status().role)).toEqual(["follower", "follower"]);
  });
});
