import type { Edit, Mutant } from "./mutant.ts";

const LINEAGE = "engine/state/lineage";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/lineage/lineage.test.ts" },
  edits: [edit],
});

/** Bugs in which run counts, for the reference model of reruns. */
export const RERUN_MUTANTS: readonly Mutant[] = [
  mutant("R1", "a partial rerun amends the run that it repeats, and not the newest", {
    file: `${LINEAGE}/lineage.ts`,
    find: "hasSameElements(run, fullOf(newest))) return newest;",
    replace: "hasSameElements(run, fullOf(newest))) return source;",
  }),
  mutant("R2", "an array with a gap is usable", {
    file: `${LINEAGE}/generation.ts`,
    find: "completed + filled.length >= total",
    replace: "completed + filled.length >= total - 1",
  }),
  mutant("R3", "a step after one that is out of date is current", {
    file: `${LINEAGE}/flow-outcome.ts`,
    find: "(steps[before]?.outOfDate.length ?? 0) > 0 ||",
    replace: "false ||",
  }),
  mutant("R4", "a finally step follows only its own dependencies", {
    file: `${LINEAGE}/flow-outcome.ts`,
    find: "const others = step.isFinally ?",
    replace: "const others = false ?",
  }),
  {
    ...mutant("R5", "a forced step need not run again", {
      file: `${LINEAGE}/flow-outcome.ts`,
      find: "isDue(step, steps) ||",
      replace: "",
    }),
    detectedBy: { tests: "tests/lineage/rerun-conditions.test.ts" },
  },
  mutant("R6", "computing lost files again makes the later steps out of date", {
    file: `${LINEAGE}/out-of-date.ts`,
    find: ": isRecomputation(run);",
    replace: ": false;",
  }),
  mutant("R7", "an approval covers later work", {
    file: `${LINEAGE}/approvals.ts`,
    find: 'if (isGate && status === "completed")',
    replace: "if (false)",
  }),
  mutant("R8", "a repaired element leaves its array in the dead-letter queue", {
    file: `${LINEAGE}/standing-failures.ts`,
    find: "!latest.holdsFailure(one)",
    replace: "one.siblings !== lineage.runs.at(-1)?.siblings",
  }),
  mutant("R9", "deleting a rerun of a step brings back the run before it", {
    file: `${LINEAGE}/lineage.ts`,
    find: '(lacksRecord || (step.flow === "" && !isScheduled))',
    replace: "true",
  }),
  mutant("R10", "retention deletes the first run before its reruns", {
    file: `${LINEAGE}/retention.ts`,
    find: "return Math.max(end, finishTime(job));",
    replace: "return finishTime(job);",
  }),
  mutant("R11", "a full rerun of a flow replaces the steps of the earlier flow", {
    file: `${LINEAGE}/family.ts`,
    find: 'firstFlow === "" || firstFlow === lineage.firstFlow',
    replace: "true",
  }),
  mutant("R12", "a timeout fails a flow in spite of its repair", {
    file: `${LINEAGE}/flow-outcome.ts`,
    find: "progress?.timedOut && !isRepaired",
    replace: "progress?.timedOut",
  }),
];
