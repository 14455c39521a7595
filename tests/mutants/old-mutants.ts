import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "old",
  edits: [edit],
});

const PLAN = "engine/state/cluster/plan-old-raise.ts";

/** Bugs in the rise of a cluster from below the oldest level. */
export const OLD_MUTANTS: readonly Mutant[] = [
  mutant("OL1", "an absent node keeps the cluster closed", {
    file: PLAN,
    find: "unready.filter(({ id }) => !down.has(id))",
    replace: "unready",
  }),
  mutant("OL2", "the rise is forced while an older server responds", {
    file: PLAN,
    find: "if (running.length > 0)",
    replace: "if (false)",
  }),
  mutant("OL3", "an old node gets work", {
    file: "engine/state/nodes/old-nodes.ts",
    find: "registered && featureLevel < OLDEST_LEVEL",
    replace: "false",
  }),
  mutant("OL4", "a snapshot of an older level has only nodes and credentials", {
    file: "engine/replica/state-machine.ts",
    find: "this.#older?.walk() ?? ",
    replace: "",
  }),
  mutant("OL5", "no snapshot follows the rise", {
    file: "engine/replica/snapshots/snapshot-maker.ts",
    find: "this.#hasRisen = true;",
    replace: "",
  }),
];
