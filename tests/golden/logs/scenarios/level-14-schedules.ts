import { assert } from "../../../../engine/lib/assert.ts";
import type { UnixMillis } from "../../../../engine/model/ids.ts";
import type { RewindSchedule } from "../../../../engine/schedules/state/rewind-schedule.ts";
import type { Schedule } from "../../../../engine/schedules/state/schedule.ts";
import { receiverId } from "../../../../engine/state/notifications/failing-receiver.ts";
import { putNightly } from "../../../../engine/state/testing/test-schedule.ts";
import {
  ALERT_FAILING,
  after,
  CARRY,
  EMPTY,
  FAILED,
  HERE,
  NOTIFY,
  POLL,
  RecordedSchedule,
  step,
} from "./recorded-schedule.ts";
import { DAY, HOUR, MINUTE, OWNER, type Scenario } from "./scenario.ts";

const jobs = [step("build", NOTIFY)];

export function rewindOf({ id, revision, lastAt, startsAt }: Schedule, to: number): RewindSchedule {
  const times = { lastAt, to, startsAt, nextAt: to + MINUTE };
  return { kind: "rewind-schedule", name: id, revision, ...times, missedCount: 0 };
}

const endPause: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "holiday", { jobs });
  const pause = { kind: "pause-schedule", name: "holiday", mayChangeAny: true } as const;
  const until = log.cluster.now + HOUR;
  log.send({ ...pause, paused: true, until });
  log.cluster.wait(2 * HOUR);
  log.send({ ...pause, paused: false, until, revision: schedule.stored.revision });
  assert(schedule.health.watchedSince === until, "a schedule is watched from the end of its pause");
};

const withdrawRun: Scenario = (log) => {
  const flow = [step("fetch"), step("load", { ...after("fetch"), ...NOTIFY })];
  const schedule = new RecordedSchedule(log, "withdrawn", { jobs: flow });
  const instant = schedule.fire();
  const { revision } = schedule.stored;
  log.send({ kind: "withdraw-run", name: "withdrawn", revision, instant });
  assert(schedule.lastRun?.state === "waiting", "the time of a withdrawn run waits again");
  schedule.run({}, { cause: "waiting", instant });
};

const rewindClock: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "early", { jobs: [step("load", CARRY)] });
  const punctual = schedule.run();
  const instant = schedule.run();
  schedule.fire({ missedAt: log.cluster.now, missedCount: 2, jobIds: [] });
  log.send(rewindOf(schedule.stored, punctual));
  schedule.fire({ instant });
  assert(schedule.lastRun?.state === "skipped", "a time that has run early does not run again");
  schedule.run();
};

const dropTimes: Scenario = (log) => {
  for (const overlap of ["skip", "replace"] as const) {
    const schedule = new RecordedSchedule(log, `slow-${overlap}`, { jobs, overlap });
    for (let day = 0; day < 3; day++) {
      schedule.fire();
      log.cluster.wait(DAY);
    }
    schedule.fire();
    assert(schedule.hasAlert("stuck"), "dropped times raise an alert");
    schedule.finish();
    schedule.run();
    schedule.reviewAlerts();
  }
};

const repairPoll: Scenario = (log) => {
  const steps = [step("poll", POLL), step("load", after("poll"))];
  const poll = new RecordedSchedule(log, "mailbox", { jobs: steps, alert: ALERT_FAILING });
  const report = new RecordedSchedule(log, "mailbox-report", { jobs, needs: ["mailbox"] });
  const failedAt = poll.run({ poll: [FAILED] });
  report.fire();
  poll.run({ poll: [EMPTY] });
  report.reviewNeeds();
  assert(report.lastRun?.passedNeeds !== undefined, "a later poll passes the failed one");
  poll.backfill(failedAt, {}, { rerun: true });
  assert(report.stored.blocked?.length === 1, "its repair lets the dependent wait again");
  report.reviewNeeds();
  report.finish();
};

const missTimes: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "moved", { jobs });
  const missedAt = schedule.run() + 1;
  log.cluster.wait(2 * DAY);
  schedule.fire({ missedAt: missedAt as UnixMillis, missedCount: 2, jobIds: [] });
  assert(schedule.hasAlert("missed"), "a long outage raises an alert");
  log.cluster.wait(MINUTE);
  const { now: at } = log.cluster;
  const dropped = [{ schedule: "moved", at, until: at, count: 1, timezone: "UTC" }];
  log.send({ ...putNightly({ jobs }), name: "moved", dropped });
};

const useNewJobFields: Scenario = (log) => {
  const here = { ...HERE, artifacts: [] };
  const fields = { oversubscribe: true, mailto: OWNER, killMode: "process" } as const;
  const steps = [
    step("dump", { ...here, outputs: "required" }),
    step("send", { ...here, ...fields, ...after("dump") }),
  ];
  const schedule = new RecordedSchedule(log, "adopted", { jobs: steps });
  schedule.run({ send: [FAILED] });
  schedule.run();
};

const dropMessage: Scenario = ({ send }) => {
  const target = { to: "mailto:ops@example.com", format: "", secret: "", output: 0 };
  send({ kind: "set-default-receivers", receivers: [target], mayUseAll: false });
  const owner = `user/${OWNER}`;
  const receiver = { receiver: receiverId(owner, target), owner, host: "example.com" };
  send({ kind: "record-delivery", ...receiver, problem: "550", retryAfterMillis: 0, dropped: 1 });
  send({ kind: "set-default-receivers", receivers: [], mayUseAll: false });
};

/** Pauses with an end, corrected clocks, and the reasons why a time has no run. */
export const LEVEL_14_SCHEDULES: readonly Scenario[] = [
  endPause,
  withdrawRun,
  rewindClock,
  dropTimes,
  repairPoll,
  missTimes,
  useNewJobFields,
  dropMessage,
];
