import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "bound",
  edits: [edit],
});

/** Bugs in the handling of jobs with one machine. */
export const BOUND_MUTANTS: readonly Mutant[] = [
  mutant("BO1", "the lease stops a bound task", {
    file: "engine/executor/task-request.ts",
    find: "attempt.isBound && (",
    replace: "false && (",
  }),
  mutant("BO2", "a bound attempt is lost with its node", {
    file: "engine/state/nodes/mark-node.ts",
    find: "attempt.isBound === true || ",
    replace: "",
  }),
  mutant("BO3", "a cancellation takes a key from a lost common node", {
    file: "engine/leader/leases/ignored-cancellations.ts",
    find: " && concurrency === null",
    replace: "",
  }),
  mutant("BO4", "a returning worker starts tasks next to a cancelled one", {
    file: "engine/leader/decide-for-host.ts",
    find: "hasUnwantedTask(tasks, wanted) ?",
    replace: "false ?",
  }),
];
