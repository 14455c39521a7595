import { expect, test } from "bun:test";
import { peer, TestCluster } from "../../raft/testing/cluster.ts";
import { successorsOf } from "./transfers.ts";

test("a member that is leaving the group cannot be a successor", () => {
  const cluster = new TestCluster([1, 2, 3]);
  cluster.elect(1);
  expect(successorsOf(cluster.raft(1).status())).toEqual([peer(2), peer(3)]);

  const changes = [
    { op: "remove", id: peer(2) },
    { op: "learner", id: peer(4) },
  ] as const;
  cluster.raft(1).proposeConf({ changes, transition: "explicit", context: new Uint8Array(0) });
  cluster.settle();

  expect(cluster.raft(1).status().conf.votersOutgoing).toContain(peer(2));
  expect(successorsOf(cluster.raft(1).status())).toEqual([peer(3)]);
});

test("a member that is still loading its state is not the first choice", () => {
  const cluster = new TestCluster([1, 2, 3]);
  cluster.elect(1);
  cluster.isolate(2);
  for (let i = 0; i < 30; i++) cluster.propose(1, `entry ${i}`);
  cluster.settle();
  cluster.node(1).makeSnapshot(0, 0);
  cluster.settle();
  const loading = cluster.raft(2);
  loading.applied = () => {};

  cluster.heal();
  cluster.tick(5);

  const { progress, lastIndex } = cluster.raft(1).status();
  expect(progress.find(({ id }) => id === peer(2))?.match).toBe(lastIndex);
  expect(successorsOf(cluster.raft(1).status())).toEqual([peer(3), peer(2)]);
});
