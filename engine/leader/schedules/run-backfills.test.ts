import { expect, test } from "bun:test";
import { assert } from "../../lib/assert.ts";
import { ZONE_RULES_LEVEL } from "../../model/feature-level.ts";
import type { CommandBody } from "../../state/command.ts";
import { runAt } from "../../state/runs/read-runs.ts";
import { WHOLE_RUNS } from "../../state/schedules/backfill.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { minute, putNightly } from "../../state/testing/test-schedule.ts";
import { LedCluster } from "../testing/led-cluster.ts";

const AT = minute(1);
const HOUR = 3_600_000;

const inZone = (timezone: string): CommandBody => ({ ...putNightly({ timezone }), paused: true });

test.each([
  ["Asia/Tokyo", "UTC", undefined],
  ["Asia/Tokyo", "Asia/Dubai", AT + 4 * HOUR],
  ["UTC", "Asia/Tokyo", AT + 9 * HOUR],
])("a run is planned again if an edit from %s to %s overtakes it", (before, after, wallTime) => {
  const cluster = new LedCluster(3);
  for (const nodeId of ["n1", "n2", "n3"]) cluster.register(nodeId, ZONE_RULES_LEVEL);
  const { replica } = cluster.leader();
  const propose = (body: CommandBody, onApplied = () => {}) =>
    replica.propose({ principal: "user/test", body }, onApplied);
  propose(inZone(before));
  cluster.world.advance(20);
  const schedule = replica.view.records(SCHEDULE).get("nightly");
  assert(schedule !== undefined, "the schedule exists");
  const { id: name, revision, when, timezone, startsAt } = schedule;
  const range = { from: AT, to: AT, total: 1, maxParallel: 1, rerun: false };
  const plan = { when, timezone, startsAt, backfillId: "b1", ...range, ...WHOLE_RUNS };

  propose({ kind: "start-backfill", name, revision, plan }, () => propose(inZone(after)));
  cluster.world.advance(100);

  const run = runAt(replica.view, schedule, AT);
  expect([run?.state, run?.timezone, run?.wallTime]).toEqual(["running", after, wallTime]);
});
