import type { Edit, Mutant } from "./mutant.ts";

const EXAMPLES = "tests/lineage/absences/examples.test.ts";
const HISTORIES = "tests/lineage/absences/histories.test.ts";
const ABSENCES = "engine/schedules/leader/absences.ts";
const DEFERRED = "engine/schedules/state/deferred-times.ts";

const mutant = (
  id: string,
  what: string,
  { tests, ...edit }: Edit & { tests: string },
): Mutant => ({
  id,
  what,
  detectedBy: { tests },
  edits: [edit],
});

/** Bugs in the times that pass while a schedule's nodes are away. */
export const ABSENCE_MUTANTS: readonly Mutant[] = [
  mutant("AB1", "the first time after a return is skipped", {
    tests: HISTORIES,
    file: DEFERRED,
    find: "(previous?.at ?? 0) <= delayedAfter",
    replace: "false",
  }),
  mutant("AB2", "a deferred time is never stuck", {
    tests: EXAMPLES,
    file: "engine/schedules/state/alerts/waiting-times.ts",
    find: "if (at === undefined) return;",
    replace: "return;",
  }),
  mutant("AB3", "a deferred time starts although a newer one is due", {
    tests: EXAMPLES,
    file: "engine/schedules/leader/next-firing.ts",
    find: "deferredTimes(schedule).length > 0",
    replace: "false",
  }),
  mutant("AB4", "a manual run passes a deferred time", {
    tests: EXAMPLES,
    file: "engine/schedules/state/overlap-policy.ts",
    find: "isBehindDeferred && !schedule.paused",
    replace: "false",
  }),
  mutant("AB5", "the time that a dependent needs becomes missed", {
    tests: EXAMPLES,
    file: DEFERRED,
    find: "!isAwaited(view, schedule, at)",
    replace: "true",
  }),
  mutant("AB6", "a time waits for a temporary worker", {
    tests: EXAMPLES,
    file: ABSENCES,
    find: " || nodes.some(({ node }) => node.isTemporary)",
    replace: "",
  }),
  mutant("AB7", "a new leader assumes a return", {
    tests: "engine/schedules/leader/absences.test.ts",
    file: ABSENCES,
    find: "? survey.silentOrUnheard",
    replace: "? survey.silent",
  }),
];
