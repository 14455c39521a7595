import type { Edit, Mutant } from "./mutant.ts";

const CARRY = "engine/state/runs/carry.ts";
const RUN_RESULT = "engine/state/runs/run-result.ts";
const DEADLINE = "engine/state/alerts/deadline-alert.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/lineage/loads/loads.test.ts" },
  edits: [edit],
});

/** Bugs by which an incremental load skips or repeats rows, or its alerts and dependents are wrong. */
export const CARRY_MUTANTS: readonly Mutant[] = [
  mutant("C1", "a failed run stores its result", {
    file: CARRY,
    find: " || !isSuccess(run)",
    replace: "",
  }),
  mutant("C2", "a run stores its result although a step is out of date", {
    file: RUN_RESULT,
    find: "behind.length > 0 ?",
    replace: "false ?",
  }),
  mutant("C3", "the rerun of an old day replaces a newer value", {
    file: CARRY,
    find: "if (!canStoreResult(state, run)) return run;",
    replace: "",
  }),
  mutant("C4", "the backfill of an old day stores its result", {
    file: CARRY,
    find: "const mayStore = !isPast && ",
    replace: "const mayStore = ",
  }),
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
    file: "engine/state/runs/carried-value.ts",
    find: "state.index(SCHEDULED_RUN).refersTo(value.id) ||",
    replace: "",
  }),
  mutant("C11", "a value outlives the records of its runs", {
    file: "engine/state/runs/put-run.ts",
    find: "releaseValues(applying, historyKey(run), [run.receivedId, run.storedId]);",
    replace: "",
  }),
  mutant("C12", "an empty run releases its dependent", {
    file: "engine/state/schedules/needs-status.ts",
    find: "if (isEmpty)",
    replace: "if (false)",
  }),
  mutant("C13", "an empty run hides the useful poll before it", {
    file: "engine/state/schedules/needed-run.ts",
    find: "if (run.at <= followedAt) break;",
    replace: "break;",
  }),
  mutant("C14", "a useful poll releases its dependent again", {
    file: "engine/state/schedules/needed-run.ts",
    find: "if (run.at <= followedAt) break;",
    replace: "",
  }),
  mutant("C15", "a run with other parameter values is a success", {
    file: "engine/state/runs/run-state.ts",
    find: "hasDoneWork(run) && run.hasOwnValues !== true",
    replace: "hasDoneWork(run)",
  }),
  mutant("C16", "a deadline alerts on a day without scheduled times", {
    file: DEADLINE,
    find: "return recorded !== undefined && recorded.at >= since;",
    replace: "return true;",
  }),
  mutant("C17", "any success of the day ends a deadline's alert", {
    file: DEADLINE,
    find: "(hasTurnedEmpty ? from : lateAt)",
    replace: "from",
  }),
  mutant("C18", "a day between two deadlines always has 24 hours", {
    file: "engine/leader/schedules/passed-deadline.ts",
    find: "return { name, at, from, dueAt",
    replace: "return { name, at: from + DAY_MILLIS, from, dueAt",
  }),
];
