import { describe, expect, test } from "bun:test";
import { type Index, type JobId, NOBODY, type PeerId } from "../model/ids.ts";
import { createRaft } from "../raft/raft.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { specWith } from "../state/testing/test-cluster.ts";
import { OlderEntries } from "./older-entries.ts";
import { FakeCluster, type FakeNode } from "./testing/fake-cluster.ts";

const JOBS = 600;
const MEMBER = 3 as PeerId;

const spec = encodeSpec(specWith());

describe("entries that are read back from the log", () => {
  test.each([
    [2, 10],
    [20, 30],
  ])("for a member, %d ms each, come after %d ms while others write", (took, after) => {
    const { read } = start(took);
    read({ to: MEMBER, lo: 1, hi: 1_000, commit: 5_000 });

    expect(read({ to: MEMBER, lo: 100, hi: 1_010, commit: 5_010 })).toBe(after);
    expect(read({ to: MEMBER, lo: 200, hi: 1_020, commit: 5_020 })).toBe(after);
  });

  test.each([
    ["for this node's own state", { to: NOBODY, lo: 100, hi: 1_010, commit: 5_010 }],
    [
      "while nobody writes, or the writes wait for it",
      { to: MEMBER, lo: 100, hi: 1_010, commit: 5_000 },
    ],
    ["for a member that has come no nearer", { to: MEMBER, lo: 100, hi: 1_099, commit: 5_010 }],
  ])("%s come at once", (_, wanted) => {
    const { read } = start(2);
    read({ to: wanted.to, lo: 1, hi: 1_000, commit: 5_000 });

    expect(read(wanted)).toBe(2);
  });

  test("let a member catch up even when writes in a pause exceed one chunk", () => {
    const { cluster, read } = start(5);
    const { clock } = cluster.world;
    const begun = clock.monotonicMillis();
    /** One is written each millisecond. */
    const written = (): number => 100_000 + clock.monotonicMillis() - begun;

    let lo = 1;
    for (; lo < 2_000; lo += 7) read({ to: MEMBER, lo, hi: written(), commit: written() });

    expect(written() - lo).toBeLessThan(100_000 - 200);
  });

  test("let a returning member catch up while clients write", () => {
    const { cluster } = start(2);
    const leader = cluster.leader();
    const follower = cluster.nodes.find((node) => node !== leader);
    if (follower === undefined) throw new Error("there is another node");
    cluster.network.cut(follower.peerId);
    cluster.world.advance(5_000);
    submit(cluster, leader, JOBS);
    const { commit } = leader.replica.status().raft;

    cluster.network.heal();
    submit(cluster, leader, JOBS);

    expect(follower.replica.status().raft.commit).toBeGreaterThan(commit);
  });
});

function start(readMillis: number) {
  const cluster = new FakeCluster(3, () => ({
    createRaft: (config, boot) => createRaft({ ...config, maxMsgBytes: 4_096 }, boot),
  }));
  cluster.start();
  const logStore = cluster.leader().store;
  logStore.writeMillis = readMillis;
  const { clock, timers } = cluster.world;
  const older = new OlderEntries({ logStore, clock, timers });
  /** Milliseconds until the chunk arrives. */
  const read = (wanted: { to: PeerId; lo: number; hi: number; commit: number }): number => {
    const [lo, hi, commit] = [wanted.lo as Index, wanted.hi as Index, wanted.commit as Index];
    const begun = clock.monotonicMillis();
    let isThere = false;
    older.read({ id: 1, to: wanted.to, lo, hi, maxBytes: 100 }, commit, () => {
      isThere = true;
    });
    cluster.world.advanceUntil(() => isThere);
    return clock.monotonicMillis() - begun;
  };
  return { cluster, read };
}

let jobCount = 0;

/** One after the other. */
function submit({ world }: FakeCluster, { replica }: FakeNode, count: number): void {
  for (let done = 0; done < count; done++) {
    jobCount += 1;
    const jobId = String(jobCount).padStart(12, "0") as JobId;
    const body = { kind: "submit-jobs", jobs: [{ jobId, spec }] } as const;
    let isDone = false;
    replica.propose({ principal: "user/test", body }, ({ ok }) => {
      isDone = ok;
    });
    expect(world.advanceUntil(() => isDone)).toBe(true);
  }
}
