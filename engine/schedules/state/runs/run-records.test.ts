import { describe, expect, test } from "bun:test";
import { assert } from "../../../lib/assert.ts";
import { FEATURE_LEVEL, LINEAGE_LEVEL } from "../../../model/feature-level.ts";
import { LIMITS, overrideLimits } from "../../../model/limits.ts";
import { frozenMachine } from "../../../state/frozen/frozen-machine.ts";
import { DEAD_LETTER } from "../../../state/jobs/dead-letter.ts";
import { restoreState } from "../../../state/snapshot/restore-state.ts";
import { StateLoader } from "../../../state/snapshot/state-loader.ts";
import { encodeState } from "../../../state/snapshot/state-walk.ts";
import { RecordedSchedule } from "../../../state/testing/recorded-schedule.ts";
import { job, nodeInfo, START } from "../../../state/testing/test-cluster.ts";
import { minute, putNightly, scheduledJob } from "../../../state/testing/test-schedule.ts";
import { NO_ALERT_RULES } from "../../model/schedule.ts";
import { healthOf } from "../alerts/schedule-health.ts";
import { WHOLE_RUNS } from "../backfill.ts";
import { SCHEDULE } from "../schedule.ts";
import { isBeforeRecords, lastSuccess } from "./read-runs.ts";
import { RUN_HISTORY } from "./run-history.ts";
import { SCHEDULED_RUN } from "./scheduled-run.ts";

describe("the record of a run", () => {
  test("keeps a repair when the jobs and their tombstones have expired", () => {
    using _ = overrideLimits({ tombstones: 1 });
    const cluster = new RecordedSchedule();
    cluster.fire(1);
    cluster.exit(1, 1);

    cluster.rerun(job(1), 100);
    const during = cluster.states;
    cluster.exit(100);
    cluster.collect(100, 1);
    cluster.pass(2);

    expect(during).toEqual({ 1: "running" });
    expect(cluster.record(1)).toMatchObject({
      state: "completed",
      cause: "time",
      rerunId: job(100),
    });
  });

  test("ignores another user's rerun", () => {
    const cluster = new RecordedSchedule();
    cluster.fire(1);
    cluster.exit(1, 1);
    const spec = cluster.state.jobs.get(job(1))?.spec.bytes ?? new Uint8Array();
    const jobs = [{ jobId: job(100), spec, rerunOf: job(1) }];

    cluster.change({ kind: "submit-jobs", jobs }, { principal: "user/bob" });
    const during = cluster.states;
    cluster.exit(100);

    expect([during, cluster.states]).toEqual([{ 1: "failed" }, { 1: "failed" }]);
  });

  test("ignores the reruns of a run that a backfill has replaced, as do alerts and dead letters", () => {
    const cluster = new RecordedSchedule();
    cluster.run({ ...putNightly(), alert: { ...NO_ALERT_RULES, alertFailing: true } });
    cluster.fire(1);
    cluster.exit(1, 1);
    cluster.backfill(1, 100, 1);
    cluster.collect(100);

    cluster.rerun(job(1), 101);
    cluster.exit(101);
    const { failedRuns } = healthOf(cluster.state, "nightly", cluster.now);
    cluster.rerun(job(1), 102);
    cluster.exit(102, 1);

    expect(cluster.record(1)).toMatchObject({
      state: "failed",
      runId: job(100),
      replaced: [{ runId: job(1), state: "failed" }],
    });
    expect(failedRuns).toEqual([minute(1)]);
    expect(cluster.state.records(DEAD_LETTER).size).toBe(0);
  });

  test("has a new version only after the jobs were changed", () => {
    const cluster = new RecordedSchedule();

    cluster.pass(1);
    cluster.run(putNightly({ overlap: "queue" }));
    cluster.pass(2);
    cluster.run(putNightly({ jobs: [scheduledJob({ command: ["false"] })] }));
    cluster.pass(3);

    expect(cluster.record(2)?.version).toBe(cluster.record(1)?.version);
    expect(cluster.record(3)?.version).not.toBe(cluster.record(1)?.version);
  });

  test("stops waiting when a later run takes its turn, or the schedule is removed", () => {
    const cluster = new RecordedSchedule({ overlap: "replace" });
    cluster.fire(1);
    cluster.assign(1);

    for (const number of [2, 3]) cluster.fire(number);
    cluster.removeSchedule();
    cluster.run(putNightly());

    expect(cluster.states).toEqual({ 1: "running", 2: "skipped", 3: "skipped" });
  });

  test("is separate for two manual runs of one millisecond", () => {
    const cluster = new RecordedSchedule({ overlap: "allow" });

    for (const number of [1, 2]) cluster.fire(1, "asked", job(number));

    expect(Object.values(cluster.states)).toEqual(["running", "running"]);
  });

  test.each([LINEAGE_LEVEL, FEATURE_LEVEL])("is restored from a snapshot of level %d", (level) => {
    const cluster = new RecordedSchedule({}, level);
    cluster.pass(1, 1);
    cluster.backfill(1, 100);
    const loader = new StateLoader();
    loader.feed(encodeState(cluster.state));
    loader.work(1_000);
    const loaded = loader.loaded();
    assert(loaded.ok, "the snapshot loads");

    const restored = restoreState(loaded.value, {
      clusterId: "c2",
      clusterName: "test",
      at: START,
      members: [nodeInfo(2)],
      featureLevel: FEATURE_LEVEL,
    });

    cluster.upgrade();
    expect(lastSuccess(restored, cluster.schedule)).toMatchObject({ runId: job(100) });
    expect(lastSuccess(restored, cluster.schedule)).toEqual(cluster.record(1));
  });
});

describe("beyond the limit, a record stays", () => {
  test("while it is the last success, or has a stored job", () => {
    using _ = overrideLimits({ runRecords: 2 });
    const cluster = new RecordedSchedule();
    cluster.pass(1);
    cluster.fire(2);
    cluster.exit(2, 1);

    for (const number of [3, 4, 5]) cluster.pass(number, 1);
    const held = Object.keys(cluster.states);
    cluster.collect(2);
    cluster.pass(6);

    expect(held).toEqual(["1", "2", "4", "5"]);
    expect(Object.keys(cluster.states)).toEqual(["5", "6"]);
    expect(
      [4, 5, 7].map((n) => isBeforeRecords(cluster.state, cluster.schedule, minute(n))),
    ).toEqual([true, false, false]);
  });

  test("while a run waits for it", () => {
    using _ = overrideLimits({ runRecords: 1 });
    const cluster = new RecordedSchedule();
    const target = { name: "report", instant: minute(1), mayChangeAny: false };
    cluster.run({ ...putNightly({ needs: ["nightly"] }), name: "report" });
    cluster.run({
      kind: "fire-schedule",
      ...target,
      revision: cluster.state.appliedIndex,
      cause: "due",
      nextAt: null,
      missedAt: null,
      flowId: job(100),
      jobIds: [job(100)],
      needs: [{ schedule: "nightly", at: minute(1), isExcepted: false }],
    });

    for (const number of [1, 2, 3]) cluster.pass(number, 1);
    const held = Object.keys(cluster.states);
    cluster.run({ kind: "cancel-waiting-run", ...target });
    cluster.pass(4);

    expect(held).toEqual(["1", "3"]);
    expect(Object.keys(cluster.states)).toEqual(["4"]);
  });
});

describe("the records of a removed schedule", () => {
  test("return only to its last owner", () => {
    const cluster = new RecordedSchedule();
    const bob = { principal: "user/bob" };
    cluster.pass(1);
    cluster.change({ ...putNightly(), takeOver: true }, bob);
    cluster.removeSchedule();

    cluster.run(putNightly());
    const ofFormerOwner = cluster.states;
    cluster.removeSchedule();
    cluster.change(putNightly(), bob);

    expect(ofFormerOwner).toEqual({});
    expect(cluster.states).toEqual({ 1: "completed" });
  });

  test("are deleted after their period", () => {
    const cluster = new RecordedSchedule();
    cluster.pass(1);
    cluster.removeSchedule();

    cluster.wait(LIMITS.removedScheduleMillis - 1);
    const early = cluster.maintain();
    cluster.wait(1);
    cluster.maintain();

    expect(early).toBe(0);
    expect(
      cluster.state.records(SCHEDULED_RUN).size + cluster.state.records(RUN_HISTORY).size,
    ).toBe(0);
  });
});

describe("the upgrade", () => {
  test("keeps what is known, and calls a failure unknown if a backfill may have repaired it", () => {
    const cluster = new RecordedSchedule({}, LINEAGE_LEVEL);
    cluster.pass(1, 1);
    cluster.fire(2);
    cluster.fire(3);
    cluster.exit(2, 1);
    cluster.rerun(job(2), 100);
    cluster.exit(100);
    cluster.pass(4, 1);
    cluster.backfill(1, 101);
    cluster.collect(2, 100, 101);

    cluster.upgrade();

    expect(cluster.states).toEqual({ 1: "unknown", 2: "completed", 3: "skipped", 4: "failed" });
    expect(cluster.schedule.history).toEqual([]);
  });

  test("does not trust a success that a failed backfill has replaced", () => {
    const cluster = new RecordedSchedule({}, LINEAGE_LEVEL);
    cluster.pass(1);
    cluster.backfill(1, 100, 1);
    cluster.collect(100);

    cluster.upgrade();

    expect(cluster.states).toEqual({ 1: "unknown" });
  });

  test("waits for a job from before runs had links", () => {
    const cluster = new RecordedSchedule({}, SCHEDULE.level);
    cluster.fire(1);

    cluster.upgrade();
    cluster.exit(1);
    cluster.maintain();

    expect([...cluster.state.records(SCHEDULED_RUN).values()]).toMatchObject([
      { state: "completed" },
    ]);
  });
});

test("a success keeps its record until a running backfill has skipped it", () => {
  using _ = overrideLimits({ runRecords: 1 });
  const cluster = new RecordedSchedule();
  cluster.pass(1);
  const { id: name, when, timezone, startsAt, revision } = cluster.schedule;
  const range = { from: minute(1), to: minute(1), total: 1, maxParallel: 1, rerun: false };
  const plan = { when, timezone, startsAt, backfillId: job(100), ...range, ...WHOLE_RUNS };
  cluster.run({ kind: "start-backfill", name, revision, plan });

  cluster.pass(2);

  expect(cluster.states).toEqual({ 1: "completed", 2: "completed" });
});

test("after the upgrade, a time that an earlier one displaced from the firings may have run", () => {
  using _ = frozenMachine().overrideLimits({ recentFirings: 1 });
  const cluster = new RecordedSchedule({}, LINEAGE_LEVEL);
  cluster.pass(2);
  cluster.fire(1, "asked");

  cluster.upgrade();

  expect(isBeforeRecords(cluster.state, cluster.schedule, minute(1.5))).toBe(true);
});
