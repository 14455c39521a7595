import { assert } from "../../../../engine/lib/assert.ts";
import { NOTIFICATION } from "../../../../engine/state/notifications/notification.ts";
import { node, specWith } from "../../../../engine/state/testing/test-cluster.ts";
import {
  after,
  CARRY,
  EMPTY,
  FAILED,
  HERE,
  NOTIFY,
  PAIR,
  POLL,
  RETRY,
  RecordedSchedule,
  step,
} from "./recorded-schedule.ts";
import { DAY, HOUR, RUNNING, resetNodes, runAttempt, type Scenario } from "./scenario.ts";

const leaveOutSteps: Scenario = (log) => {
  const array = { count: 0, maxParallel: 0, items: [], only: [], itemsFrom: "list" };
  const fanOut = step("fetch", { ...after("list"), array });
  const [list, load] = [step("list", CARRY), step("load", after("fetch"))];
  const schedule = new RecordedSchedule(log, "partial", { jobs: [list, fanOut, load] });
  schedule.run();

  const poll = step("fetch", { ...after("list"), ...POLL });
  schedule.put({ jobs: [step("list", { ...CARRY, ...POLL }), poll, load] });
  schedule.run({ fetch: [EMPTY] });
  schedule.backfill(log.cluster.now, { fetch: [EMPTY] });
  schedule.put({ jobs: [list, poll] });
  schedule.run({ fetch: [EMPTY] });

  const condition = step("fetch", { allowFailure: true });
  schedule.put({ jobs: [list, condition] });
  schedule.run({ fetch: [FAILED] });
  schedule.put({ jobs: [condition, load] });
  schedule.run({ fetch: [FAILED] });
  schedule.rerun({}, { onlyStep: "fetch" });

  schedule.put({ jobs: [step("list", { result: CARRY.result }), fanOut] });
  schedule.run();
  schedule.rerun({}, { onlyStep: "list" });
};

const holdWork: Scenario = (log) => {
  const polls = [step("orders", { ...POLL, ...CARRY }), step("prices", POLL)];
  const jobs = [...polls, step("load", { ...after("orders", "prices"), ...NOTIFY })];
  const schedule = new RecordedSchedule(log, "held", { jobs, remindMillis: HOUR });
  schedule.run({ prices: [EMPTY] });
  log.cluster.wait(DAY);
  schedule.run({ prices: [EMPTY] });
  // The alert, no reminder yet, and a reminder.
  for (const millis of [0, HOUR / 2, HOUR / 2]) {
    log.cluster.wait(millis);
    schedule.reviewAlerts();
  }
  assert(schedule.hasAlert("stuck"), "held work raises an alert");
  schedule.run();
  assert(!schedule.hasAlert("stuck"), "a success releases held work");
  schedule.rerun({ prices: [EMPTY] });
  schedule.run({ prices: [EMPTY] });
  schedule.run({ orders: [EMPTY], prices: [EMPTY] }, { cause: "asked", previousResult: "" });
};

const repeatRuns: Scenario = (log) => {
  const extract = { name: "extract", ...POLL, ...CARRY, ...RETRY };
  const jobs = [step("extract", extract), step("load", after("extract"))];
  const schedule = new RecordedSchedule(log, "repeated", { jobs });
  schedule.run({ extract: [FAILED, EMPTY] });
  schedule.run();
  schedule.rerun({ extract: [FAILED, EMPTY] });
  schedule.rerun({}, { onlyStep: "extract" });

  schedule.run({ load: [FAILED] });
  const changed = { name: "load", ...after("extract"), env: { TARGET: "scratch" } };
  const definition = [extract, changed].map((one) => ({ name: one.name, spec: specWith(one) }));
  schedule.rerun({}, { onlyFailed: true, definition });

  // This earlier success stays in the state.
  schedule.run();
  schedule.rerun({ load: [FAILED] });
};

const moveCursor: Scenario = (log) => {
  const jobsFor = (region: string) => [
    step("extract", { ...POLL, ...CARRY, env: { NL_PARAM_region: region } }),
  ];
  const schedule = new RecordedSchedule(log, "cursor", { jobs: jobsFor("north") });
  const first = schedule.run();
  const second = schedule.run({ extract: [{ carriedResult: "connected\n20" }] });
  schedule.run({ extract: [{ carriedResult: "null" }] });
  schedule.run({}, { cause: "asked", jobs: jobsFor("south") });

  for (const at of [first - 1, first + 1, log.cluster.now]) schedule.backfill(at);
  const exceptions = { skipped: [second + 1], repeated: [second] };
  for (const at of [second, second + 1])
    schedule.backfill(at, { extract: [EMPTY] }, { exceptions });
};

const interruptRuns: Scenario = (log) => {
  const nodeId = node(1);
  const lose = { kind: "mark-node", nodeId, liveness: "lost" } as const;
  const drain = { kind: "drain-node", nodeId, deadlineMillis: HOUR, message: "" } as const;
  for (const [name, spec, report, stop, overlap] of [
    ["asleep", { onLost: "wait", timeoutMillis: 30 * DAY }, RUNNING, lose, "skip"],
    ["interrupted", PAIR, RUNNING, lose, "queue"],
    ["stopped", PAIR, {}, lose, "skip"],
    ["drained", PAIR, {}, drain, "skip"],
  ] as const) {
    const schedule = new RecordedSchedule(log, name, { jobs: [step("build", spec)], overlap });
    schedule.fire();
    runAttempt(log, schedule.readyJob, report);
    schedule.fire();
    assert(!schedule.hasAlert("stuck"), "a run on a working node is not stuck");
    log.send(stop);
    log.cluster.wait(DAY + HOUR);
    schedule.fire();
    assert(schedule.hasAlert("stuck"), `the run of ${name} is stuck`);
    resetNodes(log);
    schedule.remove();
  }
};

const hang: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "hung", {
    jobs: [step("dump", { ...HERE, artifacts: [] })],
  });
  schedule.fire();
  runAttempt(log, schedule.readyJob, RUNNING);
  for (const isStuck of [false, true]) {
    schedule.fire();
    log.cluster.wait(DAY / 2 + HOUR);
    assert(schedule.hasAlert("stuck") === isStuck, "a here job is stuck after a day");
  }
};

const requestApproval: Scenario = (log) => {
  const receivers = [{ to: "mailto:data@example.com", format: "", secret: "", output: 5 }] as const;
  log.send({ kind: "set-default-receivers", receivers, mayUseAll: false });
  const schedule = new RecordedSchedule(log, "approved", {
    jobs: [step("send", { approve: "Send?" })],
  });
  schedule.fire();
  const id = `${schedule.stored.running[0]}/approval/0`;
  assert(log.cluster.state.records(NOTIFICATION).has(id), "a default receiver gets the request");
  log.send({ kind: "set-default-receivers", receivers: [], mayUseAll: false });
};

/** Held cursors, empty runs, remarks, reminders and the cursors of backfills. */
export const LEVEL_11_RUNS: readonly Scenario[] = [
  leaveOutSteps,
  holdWork,
  repeatRuns,
  moveCursor,
  interruptRuns,
  hang,
  requestApproval,
];
