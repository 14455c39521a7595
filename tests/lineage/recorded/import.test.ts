import { expect, test } from "bun:test";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { overrideLimits } from "../../../engine/model/limits.ts";
import { canImport } from "../../../engine/schedules/state/legacy/import-runs.ts";
import { unknownUntilBefore9 } from "../../../engine/schedules/state/legacy/rebuilt-run.ts";
import { runsBefore } from "../../../engine/schedules/state/runs/read-runs.ts";
import { emptyHistory, RUN_HISTORY } from "../../../engine/schedules/state/runs/run-history.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import type { ClusterState } from "../../../engine/state/create-state.ts";
import { frozenMachine } from "../../../engine/state/frozen/frozen-machine.ts";
import { RecordedSchedule } from "../../../engine/state/testing/recorded-schedule.ts";
import { job, TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import { SMALL_LIMITS } from "../small-limits.ts";
import { recordedNames, recordedState } from "./recorded-states.ts";

/**
 * The rise imports the runs of a small cluster at once, by the released code. In a large cluster, the
 * present rules continue that work, and readers build the records that it has not reached.
 */

const RECORDED_LIMITS = { recentFirings: SMALL_LIMITS.recentFirings };

const runsOf = (state: ClusterState) =>
  [...state.records(SCHEDULE).values()].map((schedule) => [...runsBefore(state, schedule)]);

/** As the rise leaves the schedules for which it had no time. */
function deferImport(state: ClusterState): TestCluster {
  state.raiseFeatureLevel(OLDEST_LEVEL);
  for (const schedule of state.records(SCHEDULE).values()) {
    state.table(RUN_HISTORY).put({
      ...emptyHistory(schedule, schedule.principal),
      unknownUntil: unknownUntilBefore9(state, schedule),
      importBefore: Number.MAX_SAFE_INTEGER,
    });
  }
  return new TestCluster({ state });
}

test.each(recordedNames(8))("a deferred import yields the runs of 1.6.0 at %s", (name) => {
  using _ = overrideLimits(RECORDED_LIMITS);
  using _frozen = frozenMachine().overrideLimits(RECORDED_LIMITS);
  const released = new TestCluster({ state: recordedState(name) });
  released.upgrade();
  const deferred = deferImport(recordedState(name));

  const before = runsOf(deferred.state);
  while (canImport(deferred.state)) deferred.run({ kind: "maintain-runs" });

  expect(before.flat().length).toBeGreaterThan(0);
  expect(before).toEqual(runsOf(released.state));
  expect(runsOf(deferred.state)).toEqual(runsOf(released.state));
});

test("an import of many runs takes several entries, between which jobs can be rerun and deleted", () => {
  const cluster = new RecordedSchedule();
  cluster.state = recordedState("1,100 runs at level 8");
  const failed = Object.fromEntries(Array.from({ length: 1_100 }, (_, at) => [at + 1, "failed"]));

  cluster.upgrade();
  cluster.collect(1);
  cluster.rerun(job(2), 2_000);
  const during = cluster.states;
  const entries = cluster.maintain();

  expect(entries).toBeGreaterThan(1);
  expect(during).toEqual({ ...failed, 1: "completed", 2: "running" });
  expect(cluster.states).toEqual(during);
});
