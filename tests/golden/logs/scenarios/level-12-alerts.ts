import { assert } from "../../../../engine/lib/assert.ts";
import {
  ALERT_FAILING,
  alertReview,
  EMPTY,
  FAILED,
  NOTIFY,
  POLL,
  RecordedSchedule,
  step,
} from "./recorded-schedule.ts";
import { DAY, endAttempt, HOUR, RUNNING, runAttempt, type Scenario, submit } from "./scenario.ts";

const jobs = [step("build", NOTIFY)];

const failRuns: Scenario = (log) => {
  const definition = { jobs, alert: ALERT_FAILING, failingRuns: 2 };
  const schedule = new RecordedSchedule(log, "failing", definition);
  const first = schedule.run({ build: [FAILED] });
  assert(!schedule.hasAlert("failing"), "one failure is below the threshold");
  for (let i = 0; i < 2; i++) schedule.run({ build: [FAILED] });
  assert(schedule.hasAlert("failing"), "failures in a row raise an alert");
  schedule.backfill(first);
  assert(schedule.hasAlert("failing"), "the success of an earlier date does not end it");
  schedule.run();
  assert(!schedule.hasAlert("failing"), "a success ends it");

  // No review precedes the takeover or the removal.
  for (let i = 0; i < 2; i++) schedule.run({ build: [FAILED] });
  schedule.put({ ...definition, owner: "gus" });
  assert(schedule.health.alerts.length === 1, "a takeover reports the incidents");
  schedule.fire({ missedAt: log.cluster.now, jobIds: [] });
  schedule.remove();
};

const repeatReviews: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "reviewed", { jobs });
  schedule.run({}, { missedAt: log.cluster.now, missedCount: 3 });
  const outdated = alertReview(log.cluster, schedule.stored);
  schedule.put({ jobs, jitterMillis: 1 });
  assert(outdated !== null, "an incident is reported even if a later run has started");
  log.send(outdated);
  assert(schedule.health.alerts.length === 0, "the review of an earlier revision is ignored");
  const current = alertReview(log.cluster, schedule.stored);
  assert(current !== null, "the incident is still unreported");
  log.send(current);
  assert(!schedule.hasAlert("missed"), "the next review ends the alert");
  log.send(current);
  assert(schedule.health.alerts.length === 0, "a repeated review is ignored");

  schedule.fire({ jobIds: [submit(log, { held: true }).id] });
  assert(schedule.hasAlert("refused"), "a rejected run raises an alert");
};

const exceedPeriods: Scenario = (log) => {
  const alert = { noSuccessForMillis: HOUR, runningForMillis: HOUR };
  const schedule = new RecordedSchedule(log, "slow", { jobs, alert });
  schedule.fire();
  const attempt = runAttempt(log, schedule.readyJob, RUNNING);
  log.cluster.wait(2 * HOUR);
  assert(schedule.hasAlert("running_for"), "a long run raises an alert");
  endAttempt(log, attempt);
  assert(!schedule.hasAlert("no_success_for"), "its success ends both alerts");
};

const passDeadlines: Scenario = (log) => {
  const deadline = { doneBy: "07:00", doneFrom: "22:00" };
  const schedule = new RecordedSchedule(log, "daily-file", {
    jobs: [step("poll", { ...POLL, ...NOTIFY })],
    ...deadline,
  });
  schedule.run({ poll: [EMPTY] });
  log.cluster.wait(2 * DAY);
  assert(schedule.hasAlert("done_by"), "a day without work misses its deadline");
  schedule.run();
  assert(!schedule.hasAlert("done_by"), "late work ends the alert");
};

const loseNewestFiles: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "series", { jobs, keepRuns: 3 });
  for (const [isUrgent, isReported] of [
    [false, true],
    [false, false],
    [true, true],
  ]) {
    schedule.fire();
    const jobIds = schedule.stored.running;
    schedule.finish();
    const note = { schedule: "series", detail: "the store is full", lostIds: jobIds, isUrgent };
    const at = log.cluster.now;
    log.send({ kind: "collect-jobs", jobIds, rule: "room", keepNotes: [note] });
    assert(
      (schedule.health.keepLostAt === at) === isReported,
      "only an urgent loss repeats the message",
    );
  }
};

/** The incidents that apply stores, and the leader's reviews. */
export const LEVEL_12_ALERTS: readonly Scenario[] = [
  failRuns,
  repeatReviews,
  exceedPeriods,
  passDeadlines,
  loseNewestFiles,
];
