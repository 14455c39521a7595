import { assert } from "../../../../engine/lib/assert.ts";
import { hereNote } from "../../../../engine/model/legacy/names-in-note.ts";
import { outcomeOf } from "../../../../engine/schedules/state/runs/run-outcome.ts";
import { node } from "../../../../engine/state/testing/test-cluster.ts";
import {
  ALERT_FAILING,
  after,
  CARRY,
  EMPTY,
  FAILED,
  HERE,
  NOTIFY,
  POLL,
  RETRY,
  RecordedSchedule,
  step,
} from "./recorded-schedule.ts";
import {
  DAY,
  endAttempt,
  HOUR,
  type Rise,
  RUNNING,
  resetNodes,
  runAttempt,
  submit,
} from "./scenario.ts";

const FETCH_AND_LOAD = [
  step("fetch", { ...HERE, ...RETRY, ...NOTIFY }),
  step("load", { ...after("fetch"), ...CARRY }),
];

const holdWork: Rise = (log) => {
  const polls = [step("orders", { ...POLL, ...CARRY }), step("prices", POLL)];
  const jobs = [...polls, step("load", { ...after("orders", "prices"), ...NOTIFY })];
  const schedule = new RecordedSchedule(log, "was-held", { jobs });
  for (let day = 0; day < 2; day++) {
    schedule.run({ prices: [EMPTY] });
    log.cluster.wait(DAY + HOUR);
  }
  assert(schedule.hasAlert("stuck"), "held work raises an alert before the rise");
  return () => {
    assert(schedule.lastRun?.isCursorHeld === true, "an empty run still holds the cursor");
    assert(schedule.hasAlert("stuck"), "its alert continues");
    schedule.rerun({ prices: [EMPTY] });
    schedule.run();
    assert(!schedule.hasAlert("stuck"), "a success ends it");
  };
};

const holdRun: Rise = (log) => {
  const condition = step("fetch", { ...after("list"), allowFailure: true });
  const jobs = [step("list", CARRY), condition, step("load", after("fetch"))];
  const schedule = new RecordedSchedule(log, "was-left-out", { jobs });
  schedule.run({ fetch: [FAILED] });
  return () => {
    assert(outcomeOf(schedule.lastRun) === "held", "a held run stays held");
    schedule.rerun({});
    assert(outcomeOf(schedule.lastRun) === "completed", "its rerun delivers the work");
  };
};

const keepAlerts: Rise = (log) => {
  const jobs = [step("build", NOTIFY)];
  const failing = new RecordedSchedule(log, "was-failing", { jobs, alert: ALERT_FAILING });
  failing.run({ build: [FAILED] });
  const missed = new RecordedSchedule(log, "was-missed", { jobs });
  missed.fire({ missedAt: log.cluster.now, missedCount: 2, jobIds: [] });
  const rejected = new RecordedSchedule(log, "was-refused", { jobs });
  rejected.fire({ jobIds: [submit(log, { held: true }).id] });
  const stuck = new RecordedSchedule(log, "was-stuck", { jobs });
  stuck.fire();
  stuck.fire();
  const leftovers = new RecordedSchedule(log, "had-leftovers", { jobs: FETCH_AND_LOAD });
  leftovers.run({ load: [FAILED] });
  leftovers.run({ fetch: [{ detail: hereNote("touched", ["a.csv"], 1) }] });
  const schedules = Object.entries({ failing, missed, refused: rejected, stuck, leftovers });
  for (const [kind, schedule] of schedules)
    assert(schedule.hasAlert(kind), `the alert ${kind} is active before the rise`);
  return () => {
    // The leader may have proposed it before the rise.
    log.send({ kind: "review-alerts", names: ["was-stuck"] });
    for (const [kind, schedule] of schedules) {
      assert(schedule.hasAlert(kind), `the alert ${kind} continues after the rise`);
      schedule.finish();
      schedule.run();
      assert(!schedule.hasAlert(kind), `a success ends the adopted alert ${kind}`);
    }
  };
};

/** These attempts were assigned without a file report or a binding. */
const keepHereAttempts: Rise = (log) => {
  const schedule = new RecordedSchedule(log, "was-running", { jobs: FETCH_AND_LOAD });
  schedule.fire();
  const noted = runAttempt(log, schedule.readyJob, RUNNING);
  const unbound = runAttempt(log, submit(log, HERE), { ...RUNNING, nodeId: node(2) });
  return () => {
    endAttempt(log, noted, { detail: hereNote("resumed", ["a.csv"], 1) });
    schedule.finish();
    assert(schedule.hasAlert("leftovers"), "a note stands in for the file report");
    log.send({ kind: "mark-node", nodeId: node(2), liveness: "lost" });
    assert(log.cluster.state.attempt(unbound.id)?.state === "lost", "the rise binds no attempt");
  };
};

/** Active alerts, held runs and live attempts of level 11 continue under the rules of level 12. */
export const riseToLevel12: Rise = (log) => {
  resetNodes(log);
  const continuations = [holdWork, holdRun, keepAlerts, keepHereAttempts].map((prepare) =>
    prepare(log),
  );
  return () => {
    for (const continuation of continuations) continuation();
  };
};
