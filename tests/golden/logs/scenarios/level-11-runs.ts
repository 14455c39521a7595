import { assert } from "../../../../engine/lib/assert.ts";
import { backgroundNote } from "../../../../engine/model/notes/background-note.ts";
import { hereNote } from "../../../../engine/model/notes/here-notes.ts";
import { specWith } from "../../../../engine/state/testing/test-cluster.ts";
import {
  after,
  CARRY,
  EMPTY,
  FAILED,
  POLL,
  RETRY,
  RecordedSchedule,
  step,
} from "./recorded-schedule.ts";
import { DAY, HOUR, type Scenario } from "./scenario.ts";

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
  const notify = [{ to: "command", when: "failure", secret: "" }] as const;
  const jobs = [...polls, step("load", { ...after("orders", "prices"), notify })];
  const schedule = new RecordedSchedule(log, "held", { jobs, remindMillis: HOUR });
  schedule.run({ prices: [EMPTY] });
  // The grace period, the alert, no reminder yet, and a reminder.
  for (const millis of [DAY, HOUR, HOUR / 2, HOUR / 2]) {
    log.cluster.wait(millis);
    log.send({ kind: "review-alerts", names: ["held"] });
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

const noteFilesAndProcesses: Scenario = (log) => {
  const here = { here: "/srv", machine: "a,b", driver: "plain", artifacts: ["*.csv"] } as const;
  const schedule = new RecordedSchedule(log, "noted", {
    jobs: [step("dump", { ...here, ...CARRY })],
  });
  const files = (["touched", "link", "resumed"] as const).map((kind) =>
    hereNote(kind, ["a.csv"], 1),
  );
  const detail = [...files, backgroundNote(["gzip"])].join("; ");
  schedule.run({ dump: [{ detail, carriedResult: "10" }] });
  schedule.run();
};

/** Held cursors, empty runs, remarks, reminders and the cursors of backfills. */
export const LEVEL_11_RUNS: readonly Scenario[] = [
  leaveOutSteps,
  holdWork,
  repeatRuns,
  moveCursor,
  noteFilesAndProcesses,
];
