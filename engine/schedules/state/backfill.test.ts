import { describe, expect, test } from "bun:test";
import { isRestricted } from "../../model/jobs/restricted.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { taskSpec } from "../../state/tasks/task-spec.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { minute, putNightly, TestSchedule } from "../../state/testing/test-schedule.ts";
import { BACKFILL, type BackfillPlan, WHOLE_RUNS } from "./backfill.ts";

/** A backfill of minutes 1 to 3. Its run for minute N has job number 100 + N. */
class Backfilling extends TestSchedule {
  get backfill() {
    return this.state.records(BACKFILL).get("nightly");
  }

  begin(change: Partial<BackfillPlan> = {}) {
    const { when, timezone, startsAt, revision } = this.schedule;
    const range = { from: minute(1), to: minute(3), total: 3, maxParallel: 1, rerun: false };
    const plan = { when, timezone, startsAt, backfillId: "b1", ...range, ...WHOLE_RUNS, ...change };
    return this.run({ kind: "start-backfill", name: "nightly", revision, plan });
  }

  advance(number: number | null, jobNumber = 100 + (number ?? 0)): void {
    this.run({
      kind: "advance-backfill",
      name: "nightly",
      backfillId: "b1",
      instant: number === null ? null : minute(number),
      nextAt: number === null || number === 3 ? null : minute(number + 1),
      runId: job(jobNumber),
    });
  }

  get jobNumbers(): readonly number[] {
    return [...this.state.jobs.keys()].map(Number);
  }
}

const rejection = (kind: string) => ({ kind: "refused", rejection: { kind } });

describe("a backfill", () => {
  test("runs each time once, within its limit, and counts the results", () => {
    const cluster = new Backfilling();
    cluster.begin({ maxParallel: 2 });

    cluster.advance(1);
    cluster.advance(1, 900);
    cluster.advance(2);
    cluster.advance(3, 901);
    cluster.exit(101, 1);
    cluster.advance(3);
    cluster.exit(102);
    cluster.exit(103);
    cluster.advance(null);

    expect(cluster.jobNumbers).toEqual([101, 102, 103]);
    expect(cluster.job(102).scheduled?.at).toBe(minute(2));
    expect(cluster.backfill).toMatchObject({ state: "failed", completed: 2, failed: 1 });
  });

  test.each([
    [false, [1, 2, 102]],
    [true, [1, 2, 101, 102]],
  ])("with rerun %p, creates the jobs %j after a success and a failure", (rerun, expected) => {
    const cluster = new Backfilling();
    cluster.fire(1);
    cluster.exit(1);
    cluster.fire(2);
    cluster.exit(2, 1);

    cluster.begin({ rerun, maxParallel: 2 });
    cluster.advance(1);
    cluster.advance(2);

    expect(cluster.jobNumbers).toEqual(expected);
  });

  test("is idempotent by its id, and excludes a second one", () => {
    const cluster = new Backfilling();
    cluster.begin();

    expect(cluster.begin()).toMatchObject({ existed: true });
    expect(cluster.begin({ backfillId: "b2" })).toMatchObject(rejection("backfill-running"));
  });

  test.each(["skip", "queue", "replace"] as const)("takes turns with a due run (%s)", (overlap) => {
    const cluster = new Backfilling({ overlap });
    cluster.begin();
    cluster.advance(1);

    cluster.fire(10);
    expect(cluster.job(101).state).toBe("pending");
    cluster.exit(101);
    cluster.advance(2);
    cluster.fire(10, "waiting");
    cluster.advance(2);
    expect(cluster.jobNumbers).toEqual([101, 10]);

    cluster.exit(10);
    cluster.advance(2);
    expect(cluster.jobNumbers).toEqual([101, 10, 102]);
  });

  test("is not repeated by a later catch-up", () => {
    const cluster = new Backfilling();
    cluster.begin();
    cluster.advance(1);
    cluster.exit(101);

    cluster.fire(1);

    expect(cluster.jobNumbers).toEqual([101]);
  });

  test("cancels its unfinished runs and starts no more when it is cancelled", () => {
    const cluster = new Backfilling();
    cluster.begin();
    cluster.advance(1);

    cluster.run({
      kind: "cancel-backfill",
      name: "nightly",
      backfillId: "b1",
      mayChangeAny: false,
    });
    cluster.advance(2);

    expect(cluster.jobNumbers).toEqual([101]);
    expect([cluster.job(101).state, cluster.backfill?.state]).toEqual(["cancelled", "cancelled"]);
  });

  test("waits at a job quota instead of dropping the time", () => {
    const cluster = new Backfilling();
    cluster.run({ kind: "set-quota", user: "alice", running: 0, jobs: 1, share: 0 });
    cluster.begin({ maxParallel: 2 });
    cluster.advance(1);

    cluster.advance(2);
    expect(cluster.backfill).toMatchObject({ nextAt: minute(2), detail: "over-quota" });

    cluster.exit(101);
    cluster.advance(2);
    expect(cluster.backfill).toMatchObject({ nextAt: minute(3), detail: "" });
  });

  test("stops when the schedule gets another owner, and is removed with the schedule", () => {
    const cluster = new Backfilling();
    cluster.begin();

    cluster.change({ ...putNightly(), takeOver: true }, { principal: "user/bob" });
    cluster.advance(1);
    expect([cluster.backfill?.state, cluster.jobNumbers]).toEqual(["stopped", []]);

    cluster.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: true });
    expect(cluster.backfill).toBeUndefined();
  });

  test("restricts the jobs of a schedule that was stored without administrator rights", () => {
    const cluster = new Backfilling();
    cluster.begin();

    cluster.advance(1);

    const started = cluster.job(101);
    expect(isRestricted(taskSpec(cluster.state, started, specOf(started.spec)))).toBe(true);
  });
});
