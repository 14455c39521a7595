import { assert } from "../../../../engine/lib/assert.ts";
import { LIMITS } from "../../../../engine/model/limits.ts";
import { deferredTimes } from "../../../../engine/schedules/state/deferred-times.ts";
import { NOTIFY, RecordedSchedule, step } from "./recorded-schedule.ts";
import { DAY, HOUR, type Recorder, type Scenario } from "./scenario.ts";

const jobs = [step("build", NOTIFY)];

const AWAY = { awaited: "machine desk", holdsFirstSteps: true };
const BACK = { awaited: "", holdsFirstSteps: false };

function note(log: Recorder, { stored }: RecordedSchedule, absence: typeof AWAY): void {
  log.send({ kind: "note-absence", name: stored.id, ...absence });
}

function dropOldest(schedule: RecordedSchedule): void {
  const [instant] = deferredTimes(schedule.stored);
  assert(instant !== undefined, "a time is deferred");
  schedule.fire({ cause: "waiting", instant, jobIds: [] });
}

function runQueue(schedule: RecordedSchedule): void {
  schedule.finish();
  for (const instant of schedule.stored.waiting) schedule.run({}, { cause: "waiting", instant });
}

const awaitMachine: Scenario = (log) => {
  for (const overlap of ["skip", "queue", "replace"] as const) {
    const schedule = new RecordedSchedule(log, `away-${overlap}`, { jobs, overlap });
    schedule.fire();
    note(log, schedule, AWAY);
    for (let i = 0; i < 3; i++) schedule.fire();
    dropOldest(schedule);
    log.cluster.wait(DAY + HOUR);
    assert(schedule.hasAlert("stuck"), "a long absence raises an alert");
    schedule.finish();
    // The second request is rejected.
    for (let i = 0; i < 2; i++) schedule.fire({ cause: "asked" });
    note(log, schedule, BACK);
    schedule.fire();
    dropOldest(schedule);
    runQueue(schedule);
    assert(!schedule.hasAlert("stuck"), "the return ends it");
  }
};

const dropWithoutCatchUp: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "no-catch-up", { jobs, catchUpMax: 0 });
  for (const times of [1, 2]) {
    note(log, schedule, AWAY);
    for (let i = 0; i < times; i++) {
      schedule.fire();
      dropOldest(schedule);
    }
    note(log, schedule, BACK);
    assert(!schedule.hasAlert("missed"), "only an outage counts as missed");
    schedule.run();
    schedule.reviewAlerts();
  }
};

const awaitLaterStep: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "later-step", { jobs });
  note(log, schedule, { ...AWAY, holdsFirstSteps: false });
  for (let i = 0; i < 2; i++) schedule.fire();
  assert(deferredTimes(schedule.stored).length === 1, "a run that awaits a node causes no skip");
  note(log, schedule, BACK);
  runQueue(schedule);
};

const catchUpAfterOutage: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "outage", { jobs, catchUpMax: 2 });
  const instant = log.cluster.now;
  schedule.fire({ instant, delayedAfter: instant });
  for (let i = 0; i < 2; i++) schedule.fire();
  assert(deferredTimes(schedule.stored).length === 1, "only the time after a late run is spared");
  runQueue(schedule);
};

const fillQueue: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "long-away", { jobs });
  note(log, schedule, AWAY);
  for (let i = 0; i <= LIMITS.waitingRuns; i++) schedule.fire();
  assert(schedule.lastRun?.state === "skipped", "a full queue defers no time");
  schedule.remove();
  log.send({ kind: "note-absence", name: "long-away", ...BACK });
};

/** Times that wait during an absence, or after an outage. */
export const LEVEL_12_DEFERRAL: readonly Scenario[] = [
  awaitMachine,
  dropWithoutCatchUp,
  awaitLaterStep,
  catchUpAfterOutage,
  fillQueue,
];
