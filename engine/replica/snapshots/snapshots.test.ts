import { describe, expect, test } from "bun:test";
import type { Result } from "../../lib/result.ts";
import { type Index, type JobId, NOBODY, type NodeId, type PeerId } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import type { Applied, ProposeFailure, ReplicaOptions } from "../replica.ts";
import { FakeCluster, type FakeNode } from "../testing/fake-cluster.ts";
import type { HeldSnapshot, HoldFailure } from "./snapshot-holds.ts";

const POLICY = { entries: 20, logBytes: 1e9, keepEntries: 5, recordsPerSlice: 3 };

const SMALL = encodeSpec(specWith());
/** A snapshot that contains it stays in transit for three more seconds. */
const large = (letter: string) => encodeSpec(specWith({ env: { LARGE: letter.repeat(100_000) } }));

type Answer = Result<Applied, ProposeFailure>;

/** A cluster of replicas that create snapshots often. */
class Lab {
  readonly cluster: FakeCluster;
  #jobCount = 0;

  constructor(size: number, change: Partial<ReplicaOptions> = {}) {
    this.cluster = new FakeCluster(size, () => ({ snapshots: POLICY, ...change }));
    this.cluster.start();
  }

  /** One entry for each job, proposed at once; the answers so far. */
  submit(node: FakeNode, count: number, spec = SMALL): Answer[] {
    const answers: Answer[] = [];
    for (let i = 0; i < count; i++) {
      this.#jobCount += 1;
      const jobId = String(this.#jobCount).padStart(12, "0") as JobId;
      node.replica.propose(
        { principal: "user/test", body: { kind: "submit-jobs", jobs: [{ jobId, spec }] } },
        (answer) => answers.push(answer),
      );
    }
    return answers;
  }

  /** Proposes entries and waits until the leader has applied them. */
  grow(count: number, spec = SMALL): FakeNode {
    const leader = this.cluster.leader();
    for (let done = 0; done < count; done += 10) {
      const answers = this.submit(leader, 10, spec);
      this.cluster.world.advanceUntil(() => answers.length === 10);
      expect(answers.every(({ ok }) => ok)).toBe(true);
    }
    this.cluster.world.advance(100);
    return leader;
  }

  hold(node: FakeNode, atLeast: number): HeldSnapshot {
    const answers: Result<HeldSnapshot, HoldFailure>[] = [];
    node.replica.holdSnapshot(atLeast as Index, (answer) => answers.push(answer));
    expect(answers).toEqual([]);
    this.cluster.world.advanceUntil(() => answers.length > 0);
    const [answer] = answers;
    if (answer?.ok !== true) throw new Error(`not held: ${JSON.stringify(answer)}`);
    return answer.value;
  }

  /** Partitions a follower until the others stop retaining log for it. */
  cutOff(): FakeNode {
    const leader = this.cluster.leader();
    const lost = this.cluster.nodes.find(({ peerId }) => peerId !== leader.peerId);
    if (lost === undefined) throw new Error("there is another node");
    this.cluster.network.cut(lost.peerId);
    this.cluster.world.advance(5_000);
    return lost;
  }

  untilAlike(): void {
    const { world, nodes } = this.cluster;
    const hashes = () => new Set(nodes.map(({ replica }) => replica.view.stateHash()));
    const isAlike = (): boolean =>
      hashes().size === 1 && new Set(nodes.map(({ replica }) => replica.view.jobs.size)).size === 1;
    expect(world.advanceUntil(isAlike, 20_000)).toBe(true);
  }
}

const firstIndexOf = ({ replica }: FakeNode): number => replica.status().raft.firstIndex;
const filesOf = ({ store }: FakeNode): readonly string[] => [...store.snapshots.whole.keys()];

/** Corrupts the files so that they no longer match the log's record. */
function rotSnapshots({ store }: FakeNode): void {
  const { whole } = store.snapshots;
  for (const [id, { data }] of whole) whole.set(id, { data, sha256: "of other bytes" });
}

describe("snapshot creation", () => {
  test("starts at the entry threshold, then compacts the log and deletes older files", () => {
    const lab = new Lab(1);

    const leader = lab.grow(100);
    lab.cluster.world.advance(1_000);

    const { lastIndex } = leader.replica.status().raft;
    expect(firstIndexOf(leader)).toBeGreaterThan(
      lastIndex - POLICY.entries - POLICY.keepEntries - 10,
    );
    expect(filesOf(leader)).toHaveLength(1);
    expect(filesOf(leader)).not.toContain("founding");
  });

  test("also starts at the byte threshold", () => {
    const lab = new Lab(1, { snapshots: { ...POLICY, entries: 1_000, logBytes: 3_000 } });

    const leader = lab.grow(60);

    expect(firstIndexOf(leader)).toBeGreaterThan(2);
  });

  test("retains the configured number of small entries", () => {
    const lab = new Lab(1, { snapshots: { ...POLICY, entries: 1e6 } });
    const leader = lab.grow(60);

    const { snapshot } = lab.hold(leader, leader.replica.view.appliedIndex);
    lab.cluster.world.advance(10);

    expect(firstIndexOf(leader)).toBe(snapshot.index + 1 - POLICY.keepEntries);
  });

  test("retains just under 128 MiB of large entries, fewer than configured", () => {
    const lab = new Lab(1, { snapshots: { ...POLICY, entries: 1e6, keepEntries: 10_000 } });
    const spec = large("x");
    const leader = lab.grow(1_500, spec);

    const { snapshot } = lab.hold(leader, leader.replica.view.appliedIndex);
    lab.cluster.world.advance(10);

    const keptBytes = (snapshot.index + 1 - firstIndexOf(leader)) * spec.length;
    expect(keptBytes).toBeWithin(115 * 2 ** 20, 128 * 2 ** 20);
  });

  test("never starts before a threshold is reached", () => {
    const lab = new Lab(1, { snapshots: { ...POLICY, entries: 1_000 } });

    const leader = lab.grow(60);

    expect(filesOf(leader)).toEqual(["founding"]);
    expect(firstIndexOf(leader)).toBe(2);
  });

  test("starts at the configured entry count even when the state is larger than the log", () => {
    const lab = new Lab(1);
    const leader = lab.grow(400);
    const { snapshot, release } = lab.hold(leader, leader.replica.view.appliedIndex);
    release();

    lab.grow(2 * POLICY.entries);
    lab.cluster.world.advance(1_000);

    expect(filesOf(leader)).not.toContain(snapshot.id);
  });

  test("lets a restarted node load the snapshot and apply the rest (P36)", () => {
    const lab = new Lab(1);
    const leader = lab.grow(70);
    const hash = leader.replica.view.stateHash();
    leader.replica.stop({ handOver: false }, () => {});
    lab.cluster.world.advance(10);

    const next = lab.cluster.restart(leader);
    lab.cluster.leader();

    expect(next.replica.view.stateHash()).toBe(hash);
    expect(firstIndexOf(next)).toBeGreaterThan(40);
    lab.grow(30);
    expect(next.replica.view.jobs.size).toBe(100);
  });

  test("is abandoned when the disk is full, and retried", () => {
    const lab = new Lab(1);
    const { store } = lab.cluster.leader();
    store.isFull = true;
    const leader = lab.grow(50);
    expect(leader.replica.status().stopped).toBe("");
    expect(firstIndexOf(leader)).toBe(2);

    store.isFull = false;
    lab.grow(30);

    expect(firstIndexOf(leader)).toBeGreaterThan(20);
  });

  test("halts the node and keeps the file when the log cannot record it", () => {
    const lab = new Lab(1);
    const leader = lab.cluster.leader();
    leader.store.recordFailure = { kind: "full", detail: "no space left" };

    lab.submit(leader, 30);
    lab.cluster.world.advance(500);

    expect(leader.replica.status().stopped).toContain("no space left");
    expect(filesOf(leader).length).toBe(2);
  });

  test("halts the node on any other disk error", () => {
    const lab = new Lab(1);
    const leader = lab.cluster.leader();
    leader.store.recordFailure = { kind: "io", detail: "broken" };

    lab.submit(leader, 30);
    lab.cluster.world.advance(500);

    expect(leader.replica.status().stopped).toContain("broken");
  });
});

describe("a pinned snapshot", () => {
  const RARELY = { snapshots: { ...POLICY, entries: 100_000 } };

  test("is created at once when none is recent enough", () => {
    const lab = new Lab(1, RARELY);
    const leader = lab.grow(60);
    const { appliedIndex } = leader.replica.view;

    const { snapshot } = lab.hold(leader, appliedIndex);

    expect(snapshot.index).toBeGreaterThanOrEqual(appliedIndex);
    expect(filesOf(leader)).toContain(snapshot.id);
  });

  test("is the newest one when that is new enough", () => {
    const lab = new Lab(1, RARELY);
    const leader = lab.grow(60);
    const { appliedIndex } = leader.replica.view;

    const first = lab.hold(leader, appliedIndex);
    const second = lab.hold(leader, appliedIndex);

    expect(second.snapshot).toEqual(first.snapshot);
  });

  test("is recreated when its file is corrupt", () => {
    const lab = new Lab(1, RARELY);
    const leader = lab.grow(60);
    const { appliedIndex } = leader.replica.view;
    lab.hold(leader, appliedIndex).release();
    rotSnapshots(leader);

    const { snapshot } = lab.hold(leader, appliedIndex);

    expect(leader.store.snapshots.whole.get(snapshot.id)?.sha256).toBe(snapshot.sha256);
  });

  test("stays while newer ones are made, until it is released", () => {
    const lab = new Lab(1);
    const leader = lab.grow(10);
    const held = lab.hold(leader, leader.replica.view.appliedIndex);
    lab.grow(100);

    expect(filesOf(leader)).toContain(held.snapshot.id);
    held.release();
    lab.grow(100);
    expect(filesOf(leader)).not.toContain(held.snapshot.id);
  });

  test("fails when there is no space for it, or when the node stops", () => {
    const lab = new Lab(1, RARELY);
    const leader = lab.grow(10);
    const failures: string[] = [];
    const request = (): void =>
      leader.replica.holdSnapshot(leader.replica.view.appliedIndex, (answer) => {
        failures.push(answer.ok ? "held" : answer.error.kind);
      });
    leader.store.isFull = true;

    request();
    lab.cluster.world.advanceUntil(() => failures.length === 1);
    request();
    leader.replica.stop({ handOver: false }, () => {});
    request();
    lab.cluster.world.advance(100);

    expect(failures).toEqual(["full", "stopped", "stopped"]);
    expect(leader.replica.status().stopped).toBe("");
  });
});

describe("a member that missed the log", () => {
  test("installs a snapshot during writes and reaches the same state as the others", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    lab.grow(100);
    expect(firstIndexOf(lab.cluster.leader())).toBeGreaterThan(50);
    const before = lost.replica.view;
    const restored: ClusterView[] = [];
    lost.replica.listen({ onRestored: (view) => restored.push(view) });

    lab.cluster.network.heal();
    const answers: Answer[] = [];
    for (let i = 0; i < 40; i++) {
      answers.push(...lab.submit(lab.cluster.leader(), 1));
      lab.cluster.world.advance(20);
    }
    lab.untilAlike();

    expect(restored.length).toBeGreaterThan(0);
    expect(lost.replica.view).toBe(restored.at(-1) as ClusterView);
    expect(lost.replica.view).not.toBe(before);
    expect(lost.replica.view.jobs.size).toBe(150);
    expect(lost.replica.status()).toMatchObject({ stopped: "", ready: true });
  });

  test("learns the other members' addresses from the snapshot", () => {
    const cluster = new FakeCluster(4, () => ({}), 3);
    cluster.start();
    const leader = cluster.leader();
    cluster.nodes[3]?.replica.stop({ handOver: false }, () => {});
    const joined = cluster.join("n4" as NodeId, 4 as PeerId);
    cluster.world.advance(10);
    const peers = () => cluster.network.peersOf.get(joined.peerId)?.map(({ peerId }) => peerId);
    const before = peers();

    const changes = [{ op: "learner", id: joined.peerId }] as const;
    leader.replica.changeMembership(changes, () => {});
    cluster.world.advanceUntil(() => joined.replica.view.appliedIndex > 0);

    expect([before, peers()]).toEqual([[], [1, 2, 3] as PeerId[]]);
  });

  test("serves nothing that was read before, and reads only what is applied", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    lab.grow(100);
    lab.cluster.network.heal();
    const hasLeader = () => lost.replica.status().leader !== NOBODY;
    expect(lab.cluster.world.advanceUntil(hasLeader, 20_000)).toBe(true);
    expect(lost.replica.view.jobs.size).toBe(10);
    const seen: number[] = [];

    lost.replica.readBarrier((barrier) => {
      seen.push(barrier.ok ? lost.replica.view.jobs.size : -1);
    });
    lab.cluster.world.advanceUntil(() => seen.length > 0, 20_000);

    expect(seen).toEqual([110]);
  });

  test.each([...Array(30).keys()].map((step) => 4 * step))(
    "gives up a snapshot of its own, requested %i ms after a leader, when its log is replaced",
    (offsetMillis) => {
      const lab = new Lab(3);
      lab.grow(10);
      const lost = lab.cutOff();
      lab.grow(100);
      // Slow enough for a snapshot to be whole while the log is being replaced.
      lost.store.writeMillis = 30;
      lab.cluster.network.heal();
      const hasLeader = () => lost.replica.status().leader !== NOBODY;
      lab.cluster.world.advanceUntil(hasLeader, 20_000);
      lab.cluster.world.advance(offsetMillis);

      lost.replica.holdSnapshot(lost.replica.view.appliedIndex, () => {});
      lab.untilAlike();

      expect(lost.replica.status().stopped).toBe("");
      expect(lost.replica.view.jobs.size).toBe(110);
    },
  );

  test("catches up although every transfer is first interrupted and files are deleted", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    lab.grow(100);

    for (let round = 0; round < 8; round++) {
      lab.cluster.network.heal();
      lab.cluster.world.advance(30 + 17 * round);
      lab.cluster.network.cut(lost.peerId);
      lab.grow(20);
    }
    lab.cluster.network.heal();
    lab.untilAlike();

    for (const node of lab.cluster.nodes) expect(filesOf(node).length).toBeLessThanOrEqual(2);
    expect(lost.replica.view.jobs.size).toBe(270);
  });

  test("gets a new snapshot when the leader's file is corrupt, even without writes", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    const leader = lab.grow(100);
    lab.hold(leader, leader.replica.view.appliedIndex).release();
    rotSnapshots(leader);

    lab.cluster.network.heal();
    lab.untilAlike();

    expect(lost.replica.view.jobs.size).toBe(110);
  });

  test("is offered a snapshot once a second, not per heartbeat, while none can be sent", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    const leader = lab.grow(100);
    rotSnapshots(leader);
    leader.store.isFull = true;
    const isOffered = () =>
      leader.replica.status().raft.progress.find(({ id }) => id === lost.peerId)?.state ===
      "snapshot";
    let offers = 0;

    lab.cluster.network.heal();
    for (let before = false, left = 1_000; left > 0; left--) {
      lab.cluster.world.advance(10);
      if (isOffered() && !before) offers += 1;
      before = isOffered();
    }
    expect(offers).toBeGreaterThan(5);
    expect(offers).toBeLessThanOrEqual(10);

    leader.store.isFull = false;
    lab.untilAlike();
  });

  test("gets the snapshot in one transfer although the leader steps down and is re-elected", () => {
    const lab = new Lab(3);
    const leader = lab.grow(10);
    const lost = lab.cutOff();
    for (const letter of "xy") lab.submit(leader, 1, large(letter));
    lab.grow(100);
    const stateOf = () =>
      leader.replica.status().raft.progress.find(({ id }) => id === lost.peerId)?.state;
    lab.cluster.network.heal();
    expect(lab.cluster.world.advanceUntil(() => stateOf() === "snapshot")).toBe(true);
    const third = lab.cluster.nodes.find((node) => node !== leader && node !== lost);
    leader.store.writeMillis = 1_500;
    lab.submit(leader, 1);
    lab.cluster.world.advance(50);
    lab.cluster.network.cut(third?.peerId ?? NOBODY);
    const isDeposed = () => leader.replica.status().role !== "leader";
    expect(lab.cluster.world.advanceUntil(isDeposed)).toBe(true);
    lab.cluster.world.advance(500);
    leader.store.writeMillis = 1;

    expect(lab.cluster.world.advanceUntil(() => stateOf() === "snapshot")).toBe(true);
    expect(lab.cluster.world.advanceUntil(() => stateOf() !== "snapshot", 500)).toBe(false);

    lab.cluster.network.heal();
    lab.untilAlike();
  });

  test("starts from that snapshot after a restart", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    lab.grow(100);
    lab.cluster.network.heal();
    lab.untilAlike();
    const hash = lost.replica.view.stateHash();
    lost.replica.stop({ handOver: false }, () => {});
    lab.cluster.world.advance(10);

    const next = lab.cluster.restart(lost);
    lab.untilAlike();

    expect(next.replica.view.stateHash()).toBe(hash);
    expect(firstIndexOf(next)).toBeGreaterThan(50);
  });

  test("recovers intact when killed while loading", () => {
    const lab = new Lab(3);
    lab.grow(10);
    const lost = lab.cutOff();
    lab.grow(100);
    lab.cluster.network.heal();
    const isInstalling = () => lost.replica.status().raft.firstIndex > 50;
    expect(lab.cluster.world.advanceUntil(isInstalling, 20_000)).toBe(true);
    lost.timers.freeze();
    lost.replica.stop({ handOver: false }, () => {});

    const next = lab.cluster.restart(lost);
    lab.untilAlike();

    expect(next.replica.view.jobs.size).toBe(110);
  });
});
