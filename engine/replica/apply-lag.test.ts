import { expect, test } from "bun:test";
import type { Index, JobId } from "../model/ids.ts";
import { createRaft } from "../raft/raft.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { specWith } from "../state/testing/test-cluster.ts";
import type { SnapshotPolicy } from "./replica.ts";
import { FakeCluster, type FakeNode } from "./testing/fake-cluster.ts";

/** Tests the limit on committed but unapplied entries (`maxApplyLag`) with a whole replica. */

const LAG_MAX = 50;
const OFTEN: SnapshotPolicy = { entries: 20, logBytes: 1e9, keepEntries: 5, recordsPerSlice: 100 };

const spec = encodeSpec(specWith());

let jobCount = 0;

/** Proposes one job per entry and returns the answers so far. */
function submit(node: FakeNode, count: number): string[] {
  const answers: string[] = [];
  for (let i = 0; i < count; i++) {
    jobCount += 1;
    const jobId = String(jobCount).padStart(12, "0") as JobId;
    const body = { kind: "submit-jobs", jobs: [{ jobId, spec }] } as const;
    node.replica.propose({ principal: "user/test", body }, (answer) => {
      answers.push(answer.ok ? "ok" : answer.error.kind);
    });
  }
  return answers;
}

/** Submits jobs to the leader, which must accept all of them. */
function grow(cluster: FakeCluster, node: FakeNode, count: number): void {
  for (let done = 0; done < count; done += 10) {
    const answers = submit(node, 10);
    cluster.world.advanceUntil(() => answers.length === 10);
    expect(answers).toEqual(Array(10).fill("ok"));
  }
}

test("a node that installed a snapshot far ahead of its state accepts jobs as leader", () => {
  const cluster = new FakeCluster(3, () => ({
    snapshots: OFTEN,
    createRaft: (config, boot) => createRaft({ ...config, maxApplyLag: LAG_MAX }, boot),
  }));
  cluster.start();
  const old = cluster.leader();
  const lost = cluster.nodes.find(({ peerId }) => peerId !== old.peerId);
  if (lost === undefined) throw new Error("there is another node");
  cluster.network.cut(lost.peerId);
  cluster.world.advance(5_000);
  grow(cluster, old, 4 * LAG_MAX);
  let restoredCount = 0;
  lost.replica.listen({ onRestored: () => (restoredCount += 1) });
  cluster.network.heal();
  const isAlike = (): boolean => lost.replica.view.stateHash() === old.replica.view.stateHash();
  expect(cluster.world.advanceUntil(isAlike, 20_000)).toBe(true);

  old.replica.transferLeader(lost.peerId, () => {});
  cluster.world.advanceUntil(() => lost.replica.status().role === "leader");

  expect(restoredCount).toBe(1);
  const { commit, applied } = lost.replica.status().raft;
  expect(commit - applied).toBeLessThanOrEqual(LAG_MAX);
  grow(cluster, lost, 2 * LAG_MAX);
});

test("a leader rejects jobs while apply lags too far, and accepts them after catching up", () => {
  /** Withhold progress from the core, to simulate a slow state machine. */
  let held: Index | null = null;
  let notify = (_: Index): void => {};
  const cluster = new FakeCluster(1, () => ({
    createRaft: (config, boot) => {
      const raft = createRaft({ ...config, maxApplyLag: LAG_MAX }, boot);
      notify = raft.applied.bind(raft);
      raft.applied = (index) => {
        if (held === null) notify(index);
        else held = index;
      };
      return raft;
    },
  }));
  cluster.start();
  const leader = cluster.leader();

  held = leader.replica.view.appliedIndex;
  grow(cluster, leader, LAG_MAX + 10);
  const rejected = submit(leader, 3);
  cluster.world.advance(100);

  expect(rejected).toEqual(["overloaded", "overloaded", "overloaded"]);
  notify(held);
  held = null;
  grow(cluster, leader, 10);
});
