import { describe, expect, test } from "bun:test";
import { elementId } from "../../state/jobs/element-id.ts";
import { job } from "../../state/testing/test-cluster.ts";
import {
  firingsOf,
  minute,
  putNightly,
  scheduledJob,
  TestSchedule,
} from "../../state/testing/test-schedule.ts";
import { CATCH_UP_ALL, type Overlap } from "../model/schedule.ts";

function afterFailure(overlap: Overlap): TestSchedule {
  const cluster = new TestSchedule({ overlap });
  cluster.fire(1);
  cluster.exit(1, 1);
  return cluster;
}

const STILL_RUNS = { kind: "refused", rejection: { kind: "schedule-still-runs" } };

describe("a rerun of a scheduled job", () => {
  test.each([
    ["skip", "waiting", "pending"],
    ["queue", "waiting", "pending"],
    ["replace", "started", "cancelled"],
    ["allow", "started", "pending"],
  ] as const)("counts as the previous run with overlap %s", (overlap, outcome, rerunState) => {
    const cluster = afterFailure(overlap);
    cluster.rerun(job(1), 50);

    cluster.fire(2);

    expect(firingsOf(cluster.state, "nightly").at(-1)?.outcome).toBe(outcome);
    expect(cluster.job(50).state).toBe(rerunState);
  });

  test("is rejected while another run or rerun is unfinished, unless overlap is allowed", () => {
    const [cluster, allowing] = [afterFailure("skip"), afterFailure("allow")];
    cluster.fire(2);
    allowing.fire(2);

    expect(cluster.rerun(job(1), 50)).toMatchObject(STILL_RUNS);
    expect(allowing.rerun(job(1), 50).kind).toBe("ok");
    cluster.exit(2);
    expect(cluster.rerun(job(1), 50).kind).toBe("ok");
    expect(cluster.rerun(job(1), 51)).toMatchObject(STILL_RUNS);
  });

  test("may join its own run while another step is unfinished", () => {
    const jobs = [scheduledJob({ name: "a" }), scheduledJob({ name: "b" })];
    const cluster = new TestSchedule({ jobs });
    cluster.fire(1);
    cluster.run({ kind: "cancel-job", jobId: elementId(job(1), 0) });

    expect(cluster.rerun(elementId(job(1), 0), 50).kind).toBe("ok");
    expect(cluster.rerun(elementId(job(1), 1), 51)).toMatchObject(STILL_RUNS);
  });

  test("by a former owner does not block the schedule", () => {
    const cluster = afterFailure("skip");
    cluster.change({ ...putNightly(), takeOver: true }, { principal: "user/bob" });
    cluster.rerun(job(1), 50);

    cluster.fire(2);

    expect(firingsOf(cluster.state, "nightly").at(-1)?.outcome).toBe("started");
  });
});

test.each(["skip", "replace"] as const)("missed runs are queued despite overlap %s", (overlap) => {
  const cluster = new TestSchedule({ overlap, catchUpMax: CATCH_UP_ALL });
  cluster.now = minute(3.5);

  for (const number of [1, 2, 3]) cluster.fire(number);

  expect(cluster.job(1).state).toBe("pending");
  expect(cluster.schedule.waiting).toEqual([minute(2), minute(3)]);
});

test.each(["skip", "replace"] as const)(
  "with overlap %s, a time that is due between two missed runs does not pass the second",
  (overlap) => {
    const cluster = new TestSchedule({ overlap, catchUpMax: CATCH_UP_ALL });
    cluster.now = minute(2.5);
    for (const number of [1, 2]) cluster.fire(number);
    cluster.exit(1);
    cluster.now = minute(3);

    cluster.fire(3);

    expect(cluster.schedule.waiting).toEqual([minute(2), minute(3)]);
  },
);

test("a regular time waits for a run with other parameter values, so that needs can follow it", () => {
  const cluster = new TestSchedule({ overlap: "skip" });
  const { id: name, revision, jobs } = cluster.schedule;
  const times = { instant: minute(0.5), nextAt: null, missedAt: null };
  const run = { jobIds: [job(50)], flowId: job(50), jobs, mayChangeAny: false };
  cluster.run({ kind: "fire-schedule", name, revision, cause: "asked", ...times, ...run });

  cluster.fire(1);
  cluster.exit(50);
  cluster.fire(1, "waiting");
  cluster.fire(2);

  const outcomes = firingsOf(cluster.state, "nightly").map(({ outcome }) => outcome);
  expect(outcomes).toEqual(["started", "started", "skipped"]);
});
