import { describe, expect, test } from "bun:test";
import { ACCESS_LEVEL } from "../../../model/feature-level.ts";
import type { JobId } from "../../../model/ids.ts";
import { elementId } from "../../../state/jobs/element-id.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { taskSpec } from "../../../state/tasks/task-spec.ts";
import { job, node, reportOf } from "../../../state/testing/test-cluster.ts";
import {
  minute,
  putNightly,
  scheduledJob,
  TestSchedule,
} from "../../../state/testing/test-schedule.ts";
import { storedRunsAt } from "./stored-runs.ts";

function envOf({ state }: TestSchedule, id: JobId) {
  const found = state.jobs.get(id);
  return found && taskSpec(state, found, specOf(found.spec)).env;
}

const statesAt = ({ state, schedule }: TestSchedule, number: number) =>
  storedRunsAt(state, schedule, minute(number)).map((run) => run.state);

function failFirstStep({ allowFailure }: { readonly allowFailure: boolean }): TestSchedule {
  const jobs = [
    scheduledJob({ name: "extract", allowFailure }),
    scheduledJob({ name: "load", after: [{ job: "extract", when: "success" }] }),
  ];
  const cluster = new TestSchedule({ jobs });
  cluster.fire(1);
  const jobId = elementId(job(1), 0);
  cluster.run({
    kind: "assign-attempts",
    assignments: [{ jobId, number: 1, nodeId: node(1), cause: "first" }],
  });
  const reports = cluster.state
    .attemptsOf(jobId)
    .map((attempt) => reportOf(attempt, { end: "exited", exitCode: 1 }));
  cluster.run({ kind: "report-attempts", reports });
  return cluster;
}

describe("the environment of a scheduled job", () => {
  const timezone = "America/St_Johns";
  const expected = {
    NL_SCHEDULE: "nightly",
    NL_SCHEDULED_AT: "1969-12-31T20:47:40-03:30",
    NL_SCHEDULED_DATE: "1969-12-31",
  };

  test("has the scheduled time in the schedule's zone, also in a rerun of a rerun", () => {
    const cluster = new TestSchedule({ timezone });
    cluster.fire(1);
    cluster.exit(1, 1);
    cluster.run(putNightly({ timezone: "Asia/Tokyo" }));

    cluster.rerun(job(1), 2);
    cluster.exit(2, 1);
    cluster.rerun(job(2), 3);

    for (const number of [1, 2, 3]) expect(envOf(cluster, job(number))).toEqual(expected);
  });

  test("is the same for the steps of a flow and the elements of an array", () => {
    const array = { count: 2, items: [], only: [], maxParallel: 0 };
    const jobs = [scheduledJob({ name: "a" }), scheduledJob({ name: "b", array })];
    const cluster = new TestSchedule({ timezone, jobs });

    cluster.fire(1);

    expect(envOf(cluster, elementId(job(1), 0))).toMatchObject(expected);
    expect(envOf(cluster, elementId(elementId(job(1), 1), 1))).toMatchObject(expected);
  });

  test("is unchanged for a job that was stored without a link", () => {
    const cluster = new TestSchedule({}, ACCESS_LEVEL);

    cluster.fire(1);
    cluster.upgrade();

    expect(envOf(cluster, job(1))).toEqual({});
  });
});

describe("the state of a run", () => {
  test("follows the newest rerun", () => {
    const cluster = new TestSchedule();
    cluster.fire(1);
    cluster.exit(1, 1);
    expect(statesAt(cluster, 1)).toEqual(["failed"]);

    cluster.rerun(job(1), 2);
    expect(statesAt(cluster, 1)).toEqual(["running"]);

    cluster.exit(2);
    expect(statesAt(cluster, 1)).toEqual(["completed"]);
  });

  test("stays failed until the steps that a failure held back have run too", () => {
    const cluster = failFirstStep({ allowFailure: false });

    cluster.rerun(elementId(job(1), 0), 3);
    cluster.exit(3);
    expect(statesAt(cluster, 1)).toEqual(["failed"]);

    const jobs = [{ jobId: job(4), spec: scheduledJob().spec, rerunOf: elementId(job(1), 1) }];
    cluster.run({ kind: "submit-jobs", jobs });
    cluster.exit(4);
    expect(statesAt(cluster, 1)).toEqual(["completed"]);
  });

  test("is completed if only an allowed failure held a step back", () => {
    expect(statesAt(failFirstStep({ allowFailure: true }), 1)).toEqual(["completed"]);
  });

  test.each([
    ["its owner creates again", {}, ["running"]],
    ["another user creates again", { principal: "user/eve" }, []],
  ])("of a removed schedule that %s", (_, caller, expected) => {
    const cluster = new TestSchedule();
    cluster.fire(1);

    cluster.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: false });
    cluster.change(putNightly(), caller);

    expect<readonly string[]>(statesAt(cluster, 1)).toEqual(expected);
  });
});
