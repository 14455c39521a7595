import { expect, test } from "bun:test";
import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { healthMessage } from "../../../engine/api/schedules/alerts.ts";
import { earlierRuns } from "../../../engine/executor/deprecated/earlier-runs.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { OUTCOMES_LEVEL, OUTPUTS_ADVICE_LEVEL } from "../../../engine/model/feature-level.ts";
import {
  EMPTY_REPORT,
  type FileReport,
  NO_FILES,
} from "../../../engine/model/files/file-report.ts";
import { hereNote } from "../../../engine/model/legacy/names-in-note.ts";
import type { AttemptPeriod } from "../../../engine/platform/task-host.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { CARRY, EMPTY, FAILED, POLL, ScriptedLoad, STEP, timeOfHour } from "./scripted-load.ts";

type Script = Parameters<ScriptedLoad["settle"]>[0];

const FETCH = { ...POLL, here: "/data", artifacts: ["*.csv"] };
const createLoad = (fetch: object = {}, others: object = { write: { ...STEP, after: "fetch" } }) =>
  ScriptedLoad.create({ notify: "command", jobs: { fetch: { ...FETCH, ...fetch }, ...others } });

const reporting = (report: Partial<FileReport>, exitCode = 0) => ({
  exitCode,
  fileReport: { ...EMPTY_REPORT, patterns: [NO_FILES], ...report },
});
const IN_EMPTY_DIRECTORY = reporting({ hadMatches: false });
const AMONG_OLD_FILES = reporting({ hadMatches: true });

function earlierRunsOfNext(load: ScriptedLoad) {
  const { state, now } = load.cluster.nl;
  const [job] = state.ready(now);
  assert(job !== undefined, "a step is ready");
  return earlierRuns(state, job);
}

/** The hours of the periods that the waiting step would get. */
function periodsOfNext(load: ScriptedLoad) {
  const hours = (periods: readonly AttemptPeriod[] = []) =>
    periods.map(({ to }) => new Date(to).getUTCHours());
  const { failedRuns, ignoredRuns } = earlierRunsOfNext(load);
  return [hours(failedRuns), hours(ignoredRuns)];
}

function periodsAfter(load: ScriptedLoad, scripts: readonly Script[]) {
  for (const script of scripts) load.passHours(1, script);
  load.cluster.jobsLeft = 0;
  load.passHours(1);
  return periodsOfNext(load);
}

const DRAINED: Script = { fetch: IN_EMPTY_DIRECTORY, write: FAILED };
const DATED: Script = { fetch: AMONG_OLD_FILES, write: FAILED };

test.each<[string, readonly Script[], number[], number[]]>([
  ["a success", [DRAINED, {}], [], []],
  ["failed loads in an empty directory", [{}, DRAINED, DATED], [3, 2], []],
  ["failed loads among older files", [{}, DATED, DATED], [], [3, 2]],
  ["a failed load without a report", [{ write: FAILED }], [], [1]],
  ["a failed load and an empty run", [DRAINED, { fetch: EMPTY }], [1], []],
  ["an empty retry", [{ fetch: [reporting({}, FAILED), EMPTY] }], [1], []],
])("the files of which runs are leftovers after %s", async (_, scripts, failed, ignored) => {
  const load = await createLoad({ retries: { count: 1, backoff: "1s" } });

  expect(periodsAfter(load, scripts)).toEqual([failed, ignored]);
});

test.each([
  ["a step after it", "fetch", [1]],
  ["only another step", "other", []],
])("a run that left out %s has leftovers from %j", async (_, source, ignored) => {
  const write = { ...STEP, after: [source, "check"] };
  const check = { ...STEP, allow_failure: true };
  const load = await createLoad({}, { other: STEP, check, write });

  expect(periodsAfter(load, [{ check: FAILED }])).toEqual([[], ignored]);
});

test("a success that has skipped the step has not delivered its leftovers", async () => {
  const after = ["fetch", "other"].map((job) => ({ job, when: "not_failed" }));
  const load = await createLoad({}, { other: POLL, write: { ...STEP, after } });

  expect(periodsAfter(load, [DRAINED, { fetch: EMPTY }])).toEqual([[1], []]);
});

test.each([
  ["a b c", [1, 1, 1]],
  ["a b c d", [1, 1, 1, 0]],
  ["a", [3]],
  ["a c", [1, 2]],
  ["x a b c", [0, 0, 0, 3]],
])("the leftovers of the elements a b c are shared among %s as %j", async (items, counts) => {
  const define = (list: string) => ({
    jobs: {
      fetch: { ...STEP, here: "/data", artifacts: ["*.csv"], array: { items: list.split(" ") } },
      write: { ...STEP, after: "fetch" },
    },
  });
  const load = await ScriptedLoad.create(define("a b c"));
  load.passHours(1, DRAINED);
  await load.apply(define(items));
  load.cluster.jobsLeft = 0;

  load.passHours(1);

  const { state, now } = load.cluster.nl;
  const periods = [...state.ready(now)].map((job) => earlierRuns(state, job).failedRuns?.length);
  expect(periods).toEqual(counts);
});

test("a backfill has the leftovers of its time's failed run, but not of its success", async () => {
  for (const [script, failed] of [
    [DATED, [1]],
    [{}, []],
  ] as const) {
    const load = await createLoad();
    load.passHours(1, script);
    load.cluster.jobsLeft = 0;

    await load.backfill(1, 1, {});

    expect(periodsOfNext(load)).toEqual([[...failed], []]);
  }
});

test.each<[string, Script, number[]]>([
  ["succeeded", { fetch: IN_EMPTY_DIRECTORY }, [0, 1]],
  ["succeeded after a retry", { fetch: [{ ...IN_EMPTY_DIRECTORY, exitCode: FAILED }, 0] }, [0, 2]],
  ["failed", DRAINED, [1, 0]],
])("which files are leftovers in the full rerun of a trial that %s", async (_, script, counts) => {
  const fetch = { ...FETCH, retries: { count: 1, backoff: "1s" } };
  const jobs = { fetch, write: { ...STEP, after: "fetch" } };
  const load = await ScriptedLoad.create({
    parameters: [{ name: "region", default: "eu" }],
    jobs,
  });
  await load.start({ parameters: { region: "us" } }, script);
  const flow = successOf(await load.find("last")).flow?.id ?? "";
  const request = RerunFlowRequest.fromPartial({ flow, newFlowId: load.cluster.newId() });

  successOf(await rerunFlow(load.cluster.context, ALICE, request));

  expect(periodsOfNext(load).map(({ length }) => length)).toEqual(counts);
});

test("a failed run has leftovers after its jobs have been deleted", async () => {
  const load = await createLoad();
  load.passHours(1, DRAINED);
  const { nl } = load.cluster;

  for (const jobId of [...nl.state.jobs.keys()]) nl.apply({ kind: "remove-job", jobId });

  expect(periodsAfter(load, [])).toEqual([[], [1]]);
});

test("a renamed step has the leftovers from before a busy node noted the start", async () => {
  const load = await createLoad();
  load.cluster.jobsLeft = 0;
  load.passHours(1);
  load.cluster.nl.wait(300);
  load.cluster.jobsLeft = Number.POSITIVE_INFINITY;
  load.settle(DRAINED);
  const { startedAt = 0 } = load.run();

  await load.apply({ jobs: { download: FETCH, write: { ...STEP, after: "download" } } });
  load.cluster.jobsLeft = 0;
  load.passHours(1);

  const [period] = earlierRunsOfNext(load).failedRuns ?? [];
  expect(period?.from).toBeWithin(Date.parse(timeOfHour(1)), startedAt - 300);
});

const withGroup = (kind: string): Script => ({
  fetch: reporting({ groups: [{ kind, count: 2, names: ["salary.csv"] }] }),
  write: "1",
});
const createCarrying = (fetch: object = {}) =>
  createLoad(fetch, { write: { ...CARRY, after: "fetch" } });
const sent = ({ subjects }: ScriptedLoad): readonly string[] =>
  subjects.flatMap((one) => (one.kind === "alert" ? `${one.alert.kind} ${one.alert.state}` : []));

test.each([
  ["resumed", "passed on files of a failed attempt"],
  ["omitted", "did not pass on files"],
])("each run with %s leftovers sends an alert, and moves the cursor", async (kind, words) => {
  const load = await createCarrying();

  load.passHours(2, withGroup(kind));

  expect(load.cursor).toBe("1");
  expect(load.alerts()).toContain(`fetch ${words}`);
  expect(load.alerts()).toMatch(/outputs instead of artifacts .*\(salary.csv and 1 more\)$/);
  expect(sent(load)).toEqual(["leftovers firing", "leftovers firing"]);
  const forOthers = [load.subjects, healthMessage(load.cluster.nl.state, "load")];
  expect(JSON.stringify(forOthers)).not.toContain("salary");

  load.passHours(1, { write: "2" });
  expect(sent(load).slice(2)).toEqual(["leftovers resolved"]);
});

test.each([
  ["earlier", {}],
  ["touched", { resumes: false }],
])("%s files are a note without a message", async (kind, fields) => {
  const load = await createCarrying(fields);

  load.passHours(1, withGroup(kind));

  expect(load.text()).toMatch(/^completed; fetch .*: salary.csv and 1 more$/);
  expect([load.cursor, ...sent(load)]).toEqual(["1"]);
});

test.each<[string, object, object | undefined]>([
  ["resumes: true", { resumes: true }, undefined],
  ["resumes: false", { resumes: false }, undefined],
  ["no later step", {}, { write: STEP }],
  [
    "only a failure handler",
    {},
    { write: { ...STEP, after: [{ job: "fetch", when: "failure" }] } },
  ],
])("with %s, leftovers cause no note and no message", async (_, fields, others) => {
  const load = await createLoad(fields, others);

  load.passHours(1, withGroup("resumed"));

  expect([load.text(), ...sent(load)]).toEqual(["completed"]);
});

test("a finally step does not count as following", async () => {
  const steps = { jobs: { fetch: FETCH }, finally: { write: STEP } };
  const load = await ScriptedLoad.create({ notify: "command", ...steps });

  load.passHours(1, withGroup("resumed"));

  expect([load.text(), ...sent(load)]).toEqual(["completed"]);
});

test("the alert about a backfill outlasts an earlier success of a later time, and is sent once", async () => {
  const load = await createLoad();
  load.passHours(2);
  await load.backfill(1, 1, withGroup("resumed"));
  const ids = { flow: load.run(1).flowId ?? "", newFlowId: load.cluster.newId() };
  const request = RerunFlowRequest.fromPartial({ ...ids, options: { fromSteps: ["write"] } });

  successOf(await rerunFlow(load.cluster.context, ALICE, request));
  load.settle({});

  expect(sent(load)).toEqual(["leftovers firing"]);
});

test("the alert of a manual run stays although its schedule is paused", async () => {
  const jobs = { fetch: FETCH, write: { ...STEP, after: "fetch" } };
  const load = await ScriptedLoad.create({ paused: true, notify: "command", jobs });

  successOf(await load.start({}, withGroup("resumed")));
  load.passHours(1);

  expect(sent(load)).toEqual(["leftovers firing"]);
});

test("an attempt on a worker of release 1.4.0 raises the alert by its note", async () => {
  const load = await createLoad();

  load.passHours(1, { fetch: { exitCode: 0, detail: hereNote("resumed", ["1.csv"], 1) } });

  expect(load.alerts()).toMatch(/^leftovers: .*\(1.csv\)$/);
});

test("an alert of a released level keeps its advice", async () => {
  const jobs = { fetch: FETCH, write: { ...STEP, after: "fetch" } };
  const load = await ScriptedLoad.create({ notify: "command", jobs }, OUTPUTS_ADVICE_LEVEL - 1);

  load.passHours(1, withGroup("resumed"));

  expect(load.alerts()).toContain(
    "they may be incomplete; set resumes: true if fetch continues with such files, or resumes: false if it starts afresh;",
  );
});

test("an alert that several runs of level 11 have raised lasts until a later success", async () => {
  const jobs = { fetch: FETCH, write: { ...STEP, after: "fetch" } };
  const load = await ScriptedLoad.create({ notify: "command", jobs }, OUTCOMES_LEVEL - 1);
  load.passHours(2, { fetch: { exitCode: 0, detail: hereNote("resumed", ["1.csv"], 1) } });

  load.cluster.nl.upgrade();
  load.settle({});
  expect(sent(load)).toEqual(["leftovers firing", "leftovers firing"]);

  load.passHours(1);
  expect(sent(load).slice(2)).toEqual(["leftovers resolved"]);
});

test("the repair of the run that left the files ends the alert", async () => {
  const load = await createLoad();
  load.passHours(1, DRAINED);
  load.passHours(1, withGroup("omitted"));
  const ids = { flow: load.run(1).flowId ?? "", newFlowId: load.cluster.newId() };
  const request = RerunFlowRequest.fromPartial({ ...ids, options: { fromSteps: ["write"] } });

  successOf(await rerunFlow(load.cluster.context, ALICE, request));
  load.settle({});

  expect(sent(load)).toEqual(["leftovers firing", "leftovers resolved"]);
});
