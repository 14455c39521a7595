import type { Edit, Mutant } from "./mutant.ts";

const GROWTH = "engine/state/jobs/attempts/grow-memory.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "node",
  edits: [edit],
});

/** Bugs in the growth of a job's memory. */
export const MEMORY_MUTANTS: readonly Mutant[] = [
  mutant("MM1", "memory grows after any failure", {
    file: GROWTH,
    find: 'ending.end !== "oom-killed"',
    replace: "ending.exitCode === 0",
  }),
  mutant("MM2", "memory grows beyond the largest node", {
    file: GROWTH,
    find: "memoryMaxBytes, availableBytes)",
    replace: "memoryMaxBytes)",
  }),
  mutant("MM3", "later elements start at the submitted size", {
    file: GROWTH,
    find: "return { ...array, spec };",
    replace: "return array;",
  }),
  mutant("MM4", "growth uses up a retry", {
    file: "engine/state/jobs/attempts/attempt-outcome.ts",
    find: 'uncharged(charges, "out-of-memory")',
    replace: 'uncharged({ ...charges, failures: charges.failures + 1 }, "out-of-memory")',
  }),
];
