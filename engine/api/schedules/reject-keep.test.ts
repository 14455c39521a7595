import { expect, test } from "bun:test";
import { parseOptions } from "../../documents/schedules/option-syntax.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { putNightly, TestSchedule } from "../../state/testing/test-schedule.ts";
import { rejectKeep } from "./reject-keep.ts";

test.each([0, -1, 2.5, 10_001, "0s", "3 runs", "forever", true, null])(
  "rejects keep: %p",
  (keep) => {
    expect(parseOptions({ keep }).ok).toBe(false);
  },
);

test("rejects more runs than the quota allows, unless the schedule already has that number", () => {
  const cluster = new TestSchedule({ keepRuns: 50 }, FEATURE_LEVEL);
  cluster.run({ kind: "set-quota", user: "*", running: 0, jobs: 10, share: 0 });

  const messages = [10, 11, 50].map(
    (keepRuns) => rejectKeep(cluster.state, "user/alice", putNightly({ keepRuns }))?.message,
  );

  expect(messages).toEqual([
    undefined,
    "keep: the runs of nightly would have 11 jobs, but the owner's quota is 10",
    undefined,
  ]);
});
