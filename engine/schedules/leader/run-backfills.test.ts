import { expect, test } from "bun:test";
import { LedCluster } from "../../leader/testing/led-cluster.ts";
import { assert } from "../../lib/assert.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { CommandBody } from "../../state/command.ts";
import { minute, putNightly } from "../../state/testing/test-schedule.ts";
import { WHOLE_RUNS } from "../state/backfill.ts";
import { runsBefore } from "../state/runs/read-runs.ts";
import { scheduledTimeText } from "../state/runs/recorded-time.ts";
import { SCHEDULE } from "../state/schedule.ts";

const inZone = (timezone: string): CommandBody => ({ ...putNightly({ timezone }), paused: true });

// The edit overtakes the proposal of the first run, and precedes that of the second.
test.each([
  ["Asia/Tokyo", "UTC", ["1970-01-01T09:17:40+09:00", "1970-01-01T09:18:40+09:00"]],
  ["Asia/Tokyo", "Asia/Dubai", ["1970-01-01T09:17:40+09:00", "1970-01-01T09:18:40+09:00"]],
  ["UTC", "Asia/Dubai", ["1970-01-01T00:17:40Z", "1970-01-01T00:18:40Z"]],
])("a backfill in %s keeps its dates if the schedule moves to %s", (before, after, times) => {
  const cluster = new LedCluster(3);
  for (const nodeId of ["n1", "n2", "n3"]) cluster.register(nodeId, FEATURE_LEVEL);
  const { replica } = cluster.leader();
  const propose = (body: CommandBody, onApplied = () => {}) =>
    replica.propose({ principal: "user/test", body }, onApplied);
  propose(inZone(before));
  cluster.world.advance(20);
  const schedule = replica.view.records(SCHEDULE).get("nightly");
  assert(schedule !== undefined, "the schedule exists");
  const { id: name, revision, when, timezone, startsAt } = schedule;
  const range = { from: minute(1), to: minute(2), total: 2, maxParallel: 2, rerun: false };
  const plan = { when, timezone, startsAt, backfillId: "b1", ...range, ...WHOLE_RUNS };

  propose({ kind: "start-backfill", name, revision, plan }, () => propose(inZone(after)));
  cluster.world.advance(100);

  const runs = runsBefore(replica.view, schedule).toArray().reverse();
  expect(replica.view.records(SCHEDULE).get(name)?.timezone).toBe(after);
  expect(runs.map((run) => run.timezone)).toEqual([before, before]);
  expect(runs.map((run) => scheduledTimeText(run, run))).toEqual(times);
});
