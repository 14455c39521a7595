import type { Edit, Mutant } from "./mutant.ts";

const RUNS = "engine/schedules/state/runs";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/lineage/weeks/weeks.test.ts" },
  edits: [edit],
});

/** Bugs by which time, unrelated work or an edit changes the past of a schedule. */
export const HISTORY_MUTANTS: readonly Mutant[] = [
  mutant("H1", "a repair leaves the record failed", {
    file: `${RUNS}/follow-run.ts`,
    find: "if (result === undefined || !counts)",
    replace: 'if (result === undefined || !counts || run.state === "failed")',
  }),
  mutant("H2", "a record is evicted although its jobs are stored", {
    file: `${RUNS}/put-run.ts`,
    find: " && !byTime.has(at)",
    replace: "",
  }),
  mutant("H3", "the last success is evicted", {
    file: `${RUNS}/put-run.ts`,
    // The second rule keeps the last success too, unless it was held.
    find: `if ([completed, succeeded].some((times) => at === times.fromEnd(0))) return true;
  if (startsRange(view, run)) return true;`,
    replace: "",
  }),
  mutant("H4", "records are evicted without a note", {
    file: `${RUNS}/put-run.ts`,
    find: "unknownUntil = Math.max(unknownUntil, run.missed?.until ?? run.at);",
    replace: "",
  }),
  mutant("H5", "the records of a removed schedule return to any user", {
    file: `${RUNS}/run-history.ts`,
    find: ".find((one) => one.principal === principal)",
    replace: ".at(0)",
  }),
  mutant("H6", "a date is read in the present time zone", {
    file: "engine/schedules/api/find-run.ts",
    find: "periods.getOrInsertComputed(zoneOfRun(run) || zone, periodIn)",
    replace: "periods.getOrInsertComputed(schedule.timezone, periodIn)",
  }),
  mutant("H7", "renaming a needed schedule starts the runs that wait for it", {
    file: "engine/schedules/state/needs-status.ts",
    find: ".concat(addedNeeds(view, schedule, run))",
    replace: "",
  }),
  mutant("H8", "a flow is deleted with the first of its jobs", {
    file: "engine/state/lineage/flow-lifetime.ts",
    find: ".filter((id) => !hasStoredJob(state, id))",
    replace: "",
  }),
  mutant("H9", "the last runs of a schedule expire like other jobs", {
    file: "engine/schedules/state/retention/retention-rule.ts",
    find: "settings.keepsLastRuns ? schedule : undefined",
    replace: "undefined",
  }),
  mutant("H10", "a restore drops the records", {
    file: `${RUNS}/scheduled-run.ts`,
    find: "isRestored: true,\n  fields",
    replace: "isRestored: false,\n  fields",
  }),
];
