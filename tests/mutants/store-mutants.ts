import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, ...edits: Edit[]): Mutant => ({
  id,
  what,
  detectedBy: "node",
  edits,
});

/** Bugs in the data store, grouped by the rule that they break. */
export const STORE_MUTANTS: readonly Mutant[] = [
  // No attempt starts with a missing or wrong input.
  mutant("S1", "an attempt starts although an input could not be fetched", {
    file: "engine/blobs/input-stager.ts",
    find: "if (failed === undefined) {",
    replace: "if (failed === undefined || true) {",
  }),
  {
    ...mutant("S2", "a local copy is used without checking its hash", {
      file: "engine/blobs/blob-fetcher.ts",
      find: "checker.verify(ids,",
      replace: "checker.verify([],",
    }),
    detectedBy: "store",
  },
  mutant("S3", "files that are not stored yet count as none", {
    file: "engine/scheduler/inputs/availability.ts",
    find: ': { kind: "sealing" };',
    replace: ': { kind: "none" };',
  }),
  mutant("S13", "a task gets only the first archive of a divided upload", {
    file: "engine/blobs/input-stager.ts",
    find: "archives: archives.map(",
    replace: "archives: archives.slice(0, 1).map(",
  }),
  // Data with two copies survives the loss of any one node.
  mutant(
    "S4",
    "a failed copy is recorded",
    { file: "engine/blobs/blob-fetcher.ts", find: "else onStored", replace: "onStored" },
    { file: "engine/blobs/unreported-changes.ts", find: "(added).filter(has)", replace: "(added)" },
  ),
  mutant("S5", "a node that has left counts as a copy", {
    file: "engine/leader/blobs/copy-need.ts",
    find: "spansDomains(view, staying)",
    replace: "blob.holders.length >= 2",
  }),
  // Nothing referenced is removed.
  mutant("S6", "a holder is ordered to delete its copy", {
    file: "engine/leader/blobs/manage-blobs.ts",
    find: "...added].filter(isExtra);",
    replace: "...added];",
  }),
  mutant("S7", "files that a step needs are trimmed", {
    file: "engine/state/blobs/blob-lifetime.ts",
    find: "job !== undefined && view.neededBy(job, this.#finishing) !== null",
    replace: "false",
  }),
  mutant("S8", "a task is released before its data is recorded", {
    file: "engine/blobs/task-sealer.ts",
    find: "    this.#sealing += 1;",
    replace: "    this.#sealing += 1;\n    this.#hold(attemptId);",
  }),
  // Nothing unreferenced stays.
  mutant("S9", "holders ignore deleted records", {
    file: "engine/blobs/blob-keeper.ts",
    find: "this.inventory.check(orders.deleted);",
    replace: "",
  }),
  mutant("S10", "records outlive their job", {
    file: "engine/state/blobs/attempt-data.ts",
    find: "if (blob !== undefined) applying.remove(BLOB, blob.id);",
    replace: "",
  }),
  // Every flow ends.
  {
    ...mutant("S11", "a step waits forever for lost files", {
      file: "engine/leader/blobs/await-inputs.ts",
      find: "waits.filter(isHopeless)",
      replace: "waits.filter(() => false)",
    }),
    // Few seeds lose the only copy of files that cannot be recomputed.
    detectedBy: { tests: "engine/leader/blobs/await-inputs.test.ts" },
  },
  mutant("S12", "sealing is not retried after a write error", {
    file: "engine/blobs/task-sealer.ts",
    find: "if (this.#known.has(attemptId)) this.#waiting.set(attemptId, task);",
    replace: "",
  }),
];
