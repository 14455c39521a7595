import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { putNightly, TestSchedule } from "../../state/testing/test-schedule.ts";
import { parseOptions } from "../documents/option-syntax.ts";
import { rejectKeep } from "./reject-keep.ts";

test.each([0, -1, 2.5, 10_001, "0s", "3 runs", "forever", true, null])(
  "rejects keep: %p",
  (keep) => {
    expect(parseOptions({ keep }).ok).toBe(false);
  },
);

test("rejects more runs than the cluster can store, whatever the quota", () => {
  const cluster = new TestSchedule({}, FEATURE_LEVEL);
  cluster.run({ kind: "set-quota", user: "*", running: 0, jobs: 10, share: 0 });
  const jobs = Array.from({ length: 100 }, () => putNightly({}).order.jobs).flat();

  const messages = [5_000, 5_001].map(
    (keepRuns) => rejectKeep(cluster.state, putNightly({ keepRuns, jobs }))?.message,
  );

  expect(messages).toEqual([
    undefined,
    "keep: the runs of nightly would have 500100 jobs, but the cluster's limit is 500000",
  ]);
});
