import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { nodeInfo } from "../../state/testing/test-cluster.ts";
import { putNightly, scheduledJob, TestSchedule } from "../../state/testing/test-schedule.ts";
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

const DAY = 86_400_000;

function withMemory(mebibytes: number, keepMillis: number): TestSchedule {
  const cluster = new TestSchedule({ keepMillis });
  cluster.run({ kind: "register-node", node: nodeInfo(1, { memoryBytes: mebibytes * 2 ** 20 }) });
  return cluster;
}

test.each([
  { mebibytes: 512, days: 10, isRejected: false },
  { mebibytes: 512, days: 20, isRejected: true },
  { mebibytes: 8_192, days: 3_650, isRejected: false },
  { mebibytes: 0, days: 3_650, isRejected: false },
])("counts what all schedules keep against the memory budget: %o", (row) => {
  const { state } = withMemory(row.mebibytes, 20 * DAY);

  const error = rejectKeep(state, { ...putNightly({ keepMillis: row.days * DAY }), name: "more" });

  expect(error?.message.includes("75% of the memory budget") ?? false).toBe(row.isRejected);
});

test.each([
  { count: 5_000, isRejected: false },
  { count: 20_000, isRejected: true },
])("counts the last runs of a schedule without keep: %o", ({ count, isRejected }) => {
  const { state } = withMemory(512, DAY);
  const jobs = [scheduledJob({ array: { count, maxParallel: 0, items: [], only: [] } })];

  expect(rejectKeep(state, { ...putNightly({ jobs }), name: "more" }) !== null).toBe(isRejected);
});

test("a schedule that already keeps too much can be edited, unless it would keep more", () => {
  const { state } = withMemory(512, 100 * DAY);

  const codes = [99, 100, 101].map(
    (days) => rejectKeep(state, putNightly({ keepMillis: days * DAY }))?.code,
  );

  expect(codes).toEqual([undefined, undefined, "invalid_spec"]);
});

test.each([
  { carry: false, fitting: 60 },
  { carry: true, fitting: 52 },
])("counts the cursors of a schedule's history: %o", ({ carry, fitting }) => {
  const cluster = withMemory(512, 1);
  const jobs = [scheduledJob({ carry, result: "r.json" })];
  const put = (i: number) => ({ ...putNightly({ jobs }), name: `s${i}` });

  let count = 0;
  while (count < 60 && rejectKeep(cluster.state, put(count)) === null) cluster.run(put(count++));

  expect(count).toBe(fitting);
  const message = rejectKeep(cluster.state, put(count))?.message ?? "";
  expect(message.includes("with carry needs 1.6 MiB")).toBe(carry);
});
