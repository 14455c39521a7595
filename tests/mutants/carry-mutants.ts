import type { Edit, Mutant } from "./mutant.ts";

const CARRY = "engine/schedules/state/runs/carry.ts";
const RUN_RESULT = "engine/schedules/state/runs/run-result.ts";
const CONCLUDE = "engine/schedules/state/runs/conclude-run.ts";
const NOTES = "engine/schedules/state/runs/run-notes.ts";
const EMPTY_FLOW = "engine/schedules/state/runs/empty-flow.ts";
const LAST_RUNS = "engine/schedules/state/retention/last-runs.ts";
const DEADLINE = "engine/schedules/leader/deadline.ts";

/** The tests for what the random histories cannot see, or seldom reach. */
const DETECTORS: Readonly<Record<string, string>> = {
  C1: "loads/rare-histories",
  C2: "loads/rare-histories",
  C7: "loads/rare-histories",
  C8: "loads/rare-histories",
  C9: "loads/rare-histories",
  C10: "loads/stored-values",
  C11: "loads/stored-values",
  C15: "remarks/outcomes",
  C17: "loads/rare-histories",
  C18: "loads/rare-histories",
  C25: "remarks/changed-reruns",
  C26: "remarks/held-work",
  C30: "remarks/empty-runs",
  C32: "loads/polls",
};

const mutant = (id: string, what: string, ...edits: readonly Edit[]): Mutant => ({
  id,
  what,
  detectedBy: { tests: `tests/lineage/${DETECTORS[id] ?? "loads/loads"}.test.ts` },
  edits,
});

/** Bugs by which an incremental load skips or repeats rows, or its alerts and dependents are wrong. */
export const CARRY_MUTANTS: readonly Mutant[] = [
  mutant("C1", "a backfill continues from the result of a run with parameters", {
    file: CARRY,
    find: " || !isSuccess(run)",
    replace: "",
  }),
  mutant(
    "C2",
    "a run stores its result although a step is out of date",
    {
      file: RUN_RESULT,
      find: "behind.length > 0 ?",
      replace: "false ?",
    },
    {
      file: CONCLUDE,
      find: "firstOutOfDate(steps) ?? firstWithOlderInput(steps)",
      replace: "undefined",
    },
  ),
  mutant("C3", "the rerun of an old day replaces a newer value", {
    file: CARRY,
    find: "if (!canStoreResult(state, run)) {",
    replace: "if (!run.carry.mayStore) {",
  }),
  mutant(
    "C4",
    "the backfill of an old day stores its result",
    {
      file: CARRY,
      find: 'const mayStore = cursor.kind === "present" && ',
      replace: "const mayStore = ",
    },
    { file: CARRY, find: "!isPassedBackfill(view, run) &&", replace: "" },
  ),
  mutant("C5", "a former owner's run stores its result", {
    file: CARRY,
    find: "carrier.principal !== history?.principal",
    replace: "history === undefined",
  }),
  mutant("C6", "a rerun receives the present value", {
    file: CARRY,
    find: "valueText(view, run.receivedId)",
    replace: "valueText(view, historyOf(view, historyKey(run))?.carried?.valueId)",
  }),
  mutant("C7", "a step that a restore repeats replaces its result", {
    file: CARRY,
    find: "if (!state.records(CARRIED_VALUE).has(id)) applying",
    replace: "applying",
  }),
  mutant("C8", "the result of computing lost files again is stored", {
    file: RUN_RESULT,
    find: "settled.full.job",
    replace: "settled.job",
  }),
  mutant("C9", "a run completes without the steps that an empty step had skipped", {
    file: "engine/state/lineage/flow-outcome.ts",
    find: 'if (status !== "skipped" || outOfDate.length === 0) return false;',
    replace: "if (outOfDate.length >= 0) return false;",
  }),
  mutant("C10", "a value is deleted while a run refers to it", {
    file: "engine/schedules/state/runs/carried-value.ts",
    find: "state.index(SCHEDULED_RUN).refersTo(value.id) ||",
    replace: "",
  }),
  mutant("C11", "a value outlives the records of its runs", {
    file: "engine/schedules/state/runs/put-run.ts",
    find: "releaseValues(applying, historyKey(run), valueIdsOf(run));",
    replace: "",
  }),
  mutant("C12", "an empty run releases its dependent", {
    file: "engine/schedules/state/needs-status.ts",
    find: "if (isEmpty)",
    replace: "if (false)",
  }),
  mutant("C13", "an empty run hides the useful poll before it", {
    file: "engine/schedules/state/needed-run.ts",
    find: "last.at > followedAt",
    replace: "false",
  }),
  mutant("C14", "a useful poll releases its dependent again", {
    file: "engine/schedules/state/needed-run.ts",
    find: " && last.at > followedAt",
    replace: "",
  }),
  mutant("C15", "a run with other parameter values is a success", {
    file: "engine/schedules/state/runs/run-state.ts",
    find: "hasDoneWork(run) && run.hasOwnValues !== true",
    replace: "hasDoneWork(run)",
  }),
  mutant("C16", "a deadline alerts on a day without scheduled times", {
    file: DEADLINE,
    find: "if (dueAt === undefined) return { deadline:",
    replace: 'if (dueAt === undefined) return { late: "no run", deadline:',
  }),
  mutant("C17", "any success of the day ends a deadline's alert", {
    file: DEADLINE,
    find: " && has(polled, lateAt, hasEndedWell)",
    replace: "",
  }),
  mutant("C20", "every run with a poll is empty", {
    file: EMPTY_FLOW,
    find: "if (!steps.some(isEmptyPoll)) return false;",
    replace:
      "if (pollsOf(view, flow, steps).length > 0) return true;\n  if (!steps.some(isEmptyPoll)) return false;",
  }),
  mutant("C23", "one of two awaited files is a success", {
    file: EMPTY_FLOW,
    find: "partialInput(steps, polls) !== undefined",
    replace: "false",
  }),
  mutant("C24", "the cursor passes a step that was left out", {
    file: CONCLUDE,
    find: "run.carry ? leftOut : []",
    replace: "[]",
  }),
  mutant("C25", "a rerun with changes moves the cursor", {
    file: CONCLUDE,
    find: "changedSteps(view, run)",
    replace: "[]",
  }),
  mutant("C26", "a run has no remarks", {
    file: NOTES,
    find: "remarks.length === 0 ? undefined : remarks",
    replace: "undefined",
  }),
  mutant("C28", "a backfill receives a cursor from after its time", {
    file: "engine/schedules/state/runs/backfill-cursor.ts",
    find: "precedingCursor(view, key, at) :",
    replace: "earlier(view, present.valueId) :",
  }),
  mutant("C29", "an empty rerun erases a success", {
    file: CONCLUDE,
    find: "run.isEmpty && success !== undefined",
    replace: "false",
  }),
  mutant("C30", "an empty retry hides its failure", {
    file: NOTES,
    find: "return failed === undefined ?",
    replace: "return true ?",
  }),
  mutant("C31", "keep ignores the files of an empty run", {
    file: LAST_RUNS,
    find: "withFiles.before(at + 1) !== at",
    replace: "true",
  }),
  mutant("C32", "failed runs displace the successes that keep retains", {
    file: LAST_RUNS,
    find: "start < startFor(at)",
    replace: "false",
  }),
  mutant("C34", "one failed poll misses the deadline", {
    file: DEADLINE,
    find: 'isSuccessful(outcome) || outcome === "empty"',
    replace: "isSuccessful(outcome)",
  }),
  mutant("C35", "a dependent stays stuck after later polls have caught up", {
    file: "engine/schedules/state/needed-run.ts",
    find: "lastPolledAt(view, needed) <= run.at",
    replace: "true",
  }),
];
