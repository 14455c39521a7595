import { expect, test } from "bun:test";
import { earlierRuns } from "../../../engine/executor/earlier-runs.ts";
import { assert } from "../../../engine/lib/assert.ts";
import { EMPTY_REPORT, type FileReport, NO_FILES } from "../../../engine/model/file-report.ts";
import type { AttemptPeriod } from "../../../engine/platform/task-host.ts";
import { EMPTY, FAILED, POLL, ScriptedLoad, STEP } from "./scripted-load.ts";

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

/** The hours of the periods that the waiting step would get. */
function periodsOfNext(load: ScriptedLoad) {
  const { state, now } = load.cluster.nl;
  const [job] = state.ready(now);
  assert(job !== undefined, "a step is ready");
  const hours = (periods: readonly AttemptPeriod[] = []) =>
    periods.map(({ to }) => new Date(to).getUTCHours());
  const { failedRuns, ignoredRuns } = earlierRuns(state, job);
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

test("a failed run has leftovers after its jobs have been deleted", async () => {
  const load = await createLoad();
  load.passHours(1, DRAINED);
  const { nl } = load.cluster;

  for (const jobId of [...nl.state.jobs.keys()]) nl.apply({ kind: "remove-job", jobId });

  expect(periodsAfter(load, [])).toEqual([[], [1]]);
});
