import { expect, test } from "bun:test";
import { SUCCESS_LEVEL } from "../../../model/feature-level.ts";
import { NO_ALERT_RULES } from "../../../model/schedule.ts";
import { healthOf } from "../../alerts/schedule-health.ts";
import { job, node } from "../../testing/test-cluster.ts";
import { minute, putNightly, scheduledJob, TestSchedule } from "../../testing/test-schedule.ts";

const WEEK_MILLIS = 7 * 24 * 3_600_000;

test.each([
  ["skip", {}, SUCCESS_LEVEL, true],
  ["queue", {}, SUCCESS_LEVEL, true],
  ["allow", {}, SUCCESS_LEVEL, false],
  ["skip", { runningForMillis: WEEK_MILLIS }, SUCCESS_LEVEL, false],
  ["skip", { noSuccessForMillis: WEEK_MILLIS }, SUCCESS_LEVEL, false],
  ["skip", {}, 10, false],
] as const)(
  "a hung job with %s and %j at level %d is stuck: %p",
  (overlap, rules, level, isStuck) => {
    const jobs = [scheduledJob({ here: "/srv", machine: "a", driver: "plain" })];
    const cluster = new TestSchedule({}, level);
    cluster.run({ ...putNightly({ overlap, jobs }), alert: { ...NO_ALERT_RULES, ...rules } });
    const alertsAt = (number: number): readonly string[] => {
      cluster.now = minute(number);
      cluster.fire(number);
      return healthOf(cluster.state, "nightly", cluster.now).alerts.map(({ kind }) => kind);
    };
    alertsAt(1);

    const assignment = { jobId: job(1), number: 1, nodeId: node(1), cause: "first" } as const;
    cluster.run({ kind: "assign-attempts", assignments: [assignment] });
    for (const attempt of cluster.state.attemptsOf(job(1)))
      cluster.reportAttempt(attempt, { phase: "running", startedAt: cluster.now });

    expect(alertsAt(23 * 60)).toEqual([]);
    expect(alertsAt(25 * 60)).toEqual(isStuck ? ["stuck"] : []);
  },
);
