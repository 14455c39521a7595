import { describe, expect, test } from "bun:test";
import type { PeerId } from "../../model/ids.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { isReplayTooLong, isSnapshotDue, thresholdFactorOf } from "./snapshot-maker.ts";

const MIB = 2 ** 20;

/** The first multiple of 1,000 that satisfies the condition. */
function until(isMet: (count: number) => boolean): number {
  let count = 0;
  while (!isMet(count)) count += 1_000;
  return count;
}

describe("a snapshot is due", () => {
  const unsaid = { entries: null, logBytes: null };

  test("after 100,000 entries or 64 MiB of log by default", () => {
    expect(isSnapshotDue({ entries: 99_999, bytes: 64 * MIB - 1 }, 0, unsaid)).toBe(false);
    expect(isSnapshotDue({ entries: 100_000, bytes: MIB }, 0, unsaid)).toBe(true);
    expect(isSnapshotDue({ entries: 9, bytes: 64 * MIB }, 0, unsaid)).toBe(true);
  });

  test("for a large state only when the log is as large as the last snapshot", () => {
    const lastBytes = 500 * MIB;

    expect(isSnapshotDue({ entries: 1e6, bytes: lastBytes - 1 }, lastBytes, unsaid)).toBe(false);
    expect(isSnapshotDue({ entries: 1e6, bytes: lastBytes }, lastBytes, unsaid)).toBe(true);
  });

  test("at different times on each member, so that a quorum is never busy at once", () => {
    const dueAt = [1, 2, 3].map((peerId) => {
      const factor = thresholdFactorOf(peerId as PeerId);
      return until((entries) => isSnapshotDue({ entries, bytes: MIB }, 0, unsaid, factor));
    });

    expect(dueAt).toEqual([162_000, 124_000, 186_000]);
  });

  test("at the configured threshold, however large the state is", () => {
    const lastBytes = 500 * MIB;
    const entries = { entries: 200, logBytes: null };
    const logBytes = { entries: null, logBytes: MIB };

    expect(isSnapshotDue({ entries: 199, bytes: 64 * MIB }, lastBytes, entries)).toBe(false);
    expect(isSnapshotDue({ entries: 200, bytes: 9 }, lastBytes, entries)).toBe(true);
    expect(isSnapshotDue({ entries: 100_000, bytes: MIB - 1 }, lastBytes, logBytes)).toBe(false);
    expect(isSnapshotDue({ entries: 9, bytes: MIB }, lastBytes, logBytes)).toBe(true);
  });

  test("when a replay would take a second, and longer than loading the jobs", () => {
    const dueAt = [0, 50_000, 500_000].map((jobs) => until((n) => isReplayTooLong(n, jobs)));

    expect(dueAt).toEqual([100_000, 100_000, 1_000_000]);
  });

  test("never without new entries", () => {
    expect(isSnapshotDue({ entries: 0, bytes: 0 }, 0, { entries: 100, logBytes: 0 })).toBe(false);
  });
});

test.each([
  ["on the only server", 1, null, true],
  ["not if a threshold is configured", 1, 1_000, false],
  ["not if a restart leaves a quorum", 3, null, false],
])("many changes start a snapshot: %s", (_, size, entries, isCreated) => {
  const snapshots = { entries, logBytes: null, keepEntries: 5, recordsPerSlice: 9 };
  const cluster = new FakeCluster(size, () => ({ snapshots }));
  cluster.start();
  const { replica, store } = cluster.leader();
  let changeCount = 0;
  const get = (): number => {
    changeCount += 100_000;
    return changeCount;
  };
  Object.defineProperty(replica.view, "changeCount", { get });

  const body = { kind: "report-attempts", reports: [] } as const;
  replica.propose({ principal: "node/n1", body }, () => {});
  cluster.world.advance(500);

  expect(store.snapshots.whole.has("founding")).toBe(!isCreated);
});
