import { expect, test } from "bun:test";
import { SUCCESS_LEVEL } from "../../../model/feature-level.ts";
import { NO_ALERT_RULES } from "../../../model/schedule.ts";
import { NOTIFICATION } from "../../notifications/notification.ts";
import { job } from "../../testing/test-cluster.ts";
import { minute, putNightly, scheduledJob, TestSchedule } from "../../testing/test-schedule.ts";

function failingAfter(failingRuns: number, steps: readonly string[]): TestSchedule {
  const notify = [{ to: "command", when: "failure", secret: "" }] as const;
  const jobs = steps.map((name) => scheduledJob({ name, notify }));
  const cluster = new TestSchedule({}, SUCCESS_LEVEL);
  const alert = { ...NO_ALERT_RULES, alertFailing: true };
  cluster.run({ ...putNightly({ jobs, failingRuns }), alert });
  return cluster;
}

const sent = ({ state }: TestSchedule): number => state.records(NOTIFICATION).size;

test("failing: 3 reports the third failure in a row, and only then a recovery", () => {
  const cluster = failingAfter(3, ["load"]);

  const counts = [1, 1, 0, 1, 1, 1, 1, 0, 1].map((exitCode, i) => {
    cluster.now = minute(i + 1);
    cluster.fire(i + 1);
    cluster.exit(i + 1, exitCode);
    return sent(cluster);
  });

  expect(counts).toEqual([0, 0, 0, 0, 0, 1, 1, 2, 2]);
});

test("the steps of one run count as one failure", () => {
  const cluster = failingAfter(2, ["a", "b", "c"]);

  const counts = [1, 2].map((number) => {
    cluster.now = minute(number);
    cluster.fire(number);
    for (const jobId of cluster.schedule.running) cluster.run({ kind: "cancel-job", jobId });
    return sent(cluster);
  });

  expect(counts).toEqual([0, 1]);
});

test("a rerun that fails again is no further run", () => {
  const cluster = failingAfter(2, ["load"]);
  cluster.fire(1);
  cluster.exit(1, 1);

  cluster.rerun(job(1), 9);
  cluster.exit(9, 1);

  expect(sent(cluster)).toBe(0);
});
