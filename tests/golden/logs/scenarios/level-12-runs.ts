import { assert } from "../../../../engine/lib/assert.ts";
import {
  EMPTY_REPORT,
  type GroupKind,
  NO_FILES,
} from "../../../../engine/model/files/file-report.ts";
import type { UnixMillis } from "../../../../engine/model/ids.ts";
import type { JobSpec } from "../../../../engine/model/job-spec.ts";
import { LIMITS } from "../../../../engine/model/limits.ts";
import { runAt } from "../../../../engine/schedules/state/runs/read-runs.ts";
import { specWith } from "../../../../engine/state/testing/test-cluster.ts";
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
import { HOUR, runAttempt, type Scenario } from "./scenario.ts";

const COUNTS = Object.fromEntries(Object.keys(NO_FILES).map((name, i) => [name, i + 1]));

const withFiles = (...kinds: readonly GroupKind[]) => ({
  fileReport: {
    ...EMPTY_REPORT,
    patterns: [{ ...NO_FILES, ...COUNTS }],
    groups: kinds.map((kind) => ({ kind, count: 3, names: ["a.csv", "b.csv"] })),
    ...(kinds.length > 1 && {
      detailNames: ["c.csv"],
      hadMatches: true,
      trace: "listed",
      movedIn: [7, 2 ** 32 - 1],
    }),
  },
});

const leaveFiles: Scenario = (log) => {
  const jobsWith = (change: Partial<JobSpec>) => [
    step("fetch", { ...HERE, ...RETRY, ...NOTIFY, ...change }),
    step("load", after("fetch")),
  ];
  const all = withFiles("resumed", "omitted", "earlier", "touched", "unchanged", "link");
  const schedule = new RecordedSchedule(log, "leftovers", { jobs: jobsWith({}) });
  schedule.run({ fetch: [{ ...FAILED, ...withFiles() }, all] });
  schedule.rerun({}, { onlyStep: "load" });
  // It ends before the leader has reported the first run.
  schedule.run({ fetch: [withFiles("omitted")] });
  assert(schedule.hasAlert("leftovers"), "undeclared leftovers raise an alert");

  for (const resumes of [true, false]) {
    schedule.put({ jobs: jobsWith({ resumes }) });
    schedule.run({ fetch: [all] });
    assert(!schedule.hasAlert("leftovers"), "declared leftovers raise none");
  }
  schedule.put({
    jobs: [step("fetch", HERE), step("tidy", { ...after("fetch"), isFinally: true })],
  });
  schedule.run({ fetch: [all] });
  assert(schedule.lastRun?.remarks === undefined, "files that no step receives need no remark");

  schedule.put({ jobs: jobsWith(PAIR) });
  schedule.fire();
  for (const exit of [{}, withFiles("resumed")]) runAttempt(log, schedule.readyJob, exit);
  schedule.finish();
  assert(schedule.hasAlert("leftovers"), "the leftovers of an element count");
};

const killProcesses: Scenario = (log) => {
  const jobs = [step("dump", RETRY), step("pack", after("dump"))];
  const killed = {
    detail:
      "killed 1 background process (gzip) after the command exited: end the script with wait, or leave them running with here and kill_mode: process (nl help cron-rules)",
    killedProcesses: "1 background process (gzip)",
  };
  new RecordedSchedule(log, "killing", { jobs }).run({
    dump: [{ ...killed, ...FAILED }],
    pack: [killed],
  });
};

const rerunAsOtherWork: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "reworked", {
    jobs: [step("extract"), step("load", after("extract"))],
  });
  const rerunWith = (change: Partial<JobSpec>): void => {
    const steps = [{ name: "extract" }, { name: "load", ...after("extract"), ...change }];
    const definition = steps.map((one) => ({ name: one.name, spec: specWith(one) }));
    schedule.rerun({}, { definition });
  };
  schedule.run({ load: [FAILED] });
  rerunWith({ timeoutMillis: HOUR, ...RETRY });
  assert(!schedule.lastRun?.heldBy, "a rerun with other limits is the same work");
  rerunWith({ command: ["false"] });
  assert(!schedule.lastRun?.heldBy, "only the API compares the work of a rerun");
};

const rerunBeforeHandlers: Scenario = (log) => {
  const handler = step("warn", { after: [{ job: "build", when: "failure" }] });
  const jobs = [step("build"), handler, step("tidy", { ...after("build"), isFinally: true })];
  const schedule = new RecordedSchedule(log, "handled", { jobs });
  schedule.run({ build: [FAILED] });
  schedule.rerun({}, { onlyStep: "build" });
  assert(!schedule.lastRun?.heldBy, "handlers and final steps are never out of date");
};

const coverRange: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "covered", { jobs: [step("extract", CARRY)] });
  schedule.run();
  const instant = (schedule.run({}, { cause: "asked" }) - 1) as UnixMillis;
  schedule.run({}, { instant });
  assert(
    schedule.lastRun?.previousAt === instant,
    "a manual run has covered the late time's range",
  );
};

const missNeeds: Scenario = (log) => {
  for (const [need, change] of [
    ["plain-need", {}],
    ["polling-need", POLL],
  ] as const) {
    new RecordedSchedule(log, need, { jobs: [step("poll", change)] });
    const dependent = new RecordedSchedule(log, `after-${need}`, { needs: [need] });
    dependent.fire({ needs: [{ schedule: need, at: null, isExcepted: false }] });
    dependent.fire({ needs: [{ schedule: need, at: log.cluster.now, isExcepted: true }] });
  }
};

const CONDITIONAL = [
  step("check", { allowFailure: true }),
  step("load", { ...after("check"), ...CARRY }),
];

const holdWithoutResult: Scenario = (log) => {
  const polls = [step("orders", { ...POLL, ...CARRY }), step("prices", POLL)];
  const jobs = [...polls, step("load", after("orders", "prices"))];
  const schedule = new RecordedSchedule(log, "no-result", { jobs });
  schedule.run({ orders: [EMPTY] });
  const isHeld = (): boolean => schedule.lastRun?.isCursorHeld === true;
  assert(!isHeld(), "a poll without rows holds no cursor");
  schedule.put({ jobs: CONDITIONAL });
  schedule.run({ check: [FAILED] });
  assert(isHeld(), "a skipped step with carry holds it");
};

const outlastLimit: Scenario = (log) => {
  const { cluster } = log;
  const schedule = new RecordedSchedule(log, "long-absent", { jobs: CONDITIONAL });
  schedule.run({ check: [FAILED] });
  schedule.put({ jobs: CONDITIONAL, needs: ["plain-need"] });
  const needs = [{ schedule: "plain-need", at: null, isExcepted: false }];
  const times = [1, 2, 3].map(() => schedule.fire({ needs }));
  for (let i = 0; i < LIMITS.runRecords; i++) schedule.fire({ missedAt: cluster.now, jobIds: [] });
  const [first, second] = times.map((at) => runAt(cluster.state, schedule.stored, at));
  assert(first !== undefined && second === undefined, "the record that starts a range stays");
  schedule.remove();
};

const repeatSuccess: Scenario = (log) => {
  const jobs = [step("poll", { ...POLL, ...CARRY }), step("load", after("poll"))];
  const schedule = new RecordedSchedule(log, "standing", { jobs });
  schedule.run({ poll: [EMPTY] });
  schedule.rerun({});
  schedule.rerun({ load: [FAILED] });
};

const pauseByEdit: Scenario = (log) => {
  const schedule = new RecordedSchedule(log, "paused-by-edit");
  for (const paused of [true, false]) schedule.put({ paused });
};

/** Leftovers, the reasons for holding a run, and the range of a late time. */
export const LEVEL_12_RUNS: readonly Scenario[] = [
  leaveFiles,
  killProcesses,
  rerunAsOtherWork,
  rerunBeforeHandlers,
  coverRange,
  missNeeds,
  holdWithoutResult,
  outlastLimit,
  repeatSuccess,
  pauseByEdit,
];
