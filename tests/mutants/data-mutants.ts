import type { Edit, Mutant } from "./mutant.ts";

const INPUTS = "engine/scheduler/inputs";
const LEADER = "engine/leader/blobs";
const PLAN = "engine/model/disk/plan-store.ts";

const mutant = (id: string, what: string, ...edits: Edit[]): Mutant => ({
  id,
  what,
  detectedBy: "store",
  edits,
});

/** Bugs that only full stores, removals, reruns or aimed faults reveal, by the rule that they break. */
export const DATA_MUTANTS: readonly Mutant[] = [
  // No attempt starts without its inputs.
  mutant("I1", "the record of a removed job does not show that it had files", {
    file: "engine/state/jobs/removed-outputs.ts",
    find: '? "none" : "some"',
    replace: '? "none" : "none"',
  }),
  mutant("I2", "a removed element is left out", {
    file: `${INPUTS}/removed-input.ts`,
    find: "if (element !== undefined) return element;",
    replace: "",
  }),
  mutant("I3", "a partial rerun replaces a removed array", {
    file: `${INPUTS}/job-inputs.ts`,
    find: "isRemoved: isDone &&",
    replace: "isRemoved: run.job !== undefined && isDone &&",
  }),
  mutant("I4", "an array that a partial rerun has completed is optional", {
    file: `${INPUTS}/job-inputs.ts`,
    find: "isOptional: !isComplete",
    replace: "isOptional: !runs.jobs.every(isCompleted)",
  }),
  mutant("I5", "a required input that cannot be fetched is left out", {
    file: "engine/model/blobs/manifest.ts",
    find: "isOptionalPart(input, part) &&",
    replace: "",
  }),
  mutant("I6", "files are passed without the result", {
    file: `${INPUTS}/manifest-of.ts`,
    find: "{ ...part, files };",
    replace: '{ ...part, result: "", files };',
  }),
  mutant("I7", "the rerun of an element moves its files to another directory", {
    file: "engine/state/lineage/dependency-runs.ts",
    find: "if (links?.array) return links.index;",
    replace: "if (links?.array && view.rerunIds(id).length === 0) return links.index;",
  }),
  mutant("I8", "the lost files of a failed job stop its alarm", {
    file: `${INPUTS}/input-obstacle.ts`,
    find: "isOptional && !isUsable",
    replace: "false",
  }),
  // No last copy is deleted while there is something else to do.
  mutant("L1", "copies that others have are not dropped first", {
    file: `${LEADER}/read-store.ts`,
    find: "holdings.replicated()",
    replace: "[]",
  }),
  mutant("L2", "the user who stores the least gives up data", {
    file: PLAN,
    find: "a.bytes > b.bytes",
    replace: "a.bytes < b.bytes",
  }),
  mutant("L3", "the newest data is deleted first", {
    file: `${LEADER}/blobs-by-age.ts`,
    find: "a.createdAt - b.createdAt",
    replace: "b.createdAt - a.createdAt",
  }),
  mutant(
    "L4",
    "large output is not cut first",
    {
      file: `${LEADER}/read-store.ts`,
      find: "yield* part.largeOutputs.values();",
      replace: "",
    },
    {
      file: `${LEADER}/read-store.ts`,
      find: ".filter((blob) => !isLargeOutput(blob));",
      replace: ";",
    },
  ),
  mutant("L5", "a last copy is deleted although another server has space", {
    file: `${LEADER}/choose-trimmed.ts`,
    find: "isLast && input.mayMove(blob)",
    replace: "false",
  }),
  mutant("L6", "data is deleted in place of what is about to be removed", {
    file: `${LEADER}/trim-stores.ts`,
    find: "report.excessBytes - passingBytes",
    replace: "report.excessBytes",
  }),
  mutant("L7", "other users pay for needed data over the limit", {
    file: PLAN,
    find: "this.#lackingBytes -= neededBytes;",
    replace: "",
  }),
  mutant("L8", "a last copy is deleted while it is being moved", {
    file: `${LEADER}/choose-trimmed.ts`,
    find: "input.moving.has(blob.id)) continue;",
    replace: "input.moving.has(blob.id) && trimmed.push(blob)) continue;",
  }),
  mutant("L9", "a store over its limit frees nothing", {
    file: PLAN,
    find: "else this.#take(next);",
    replace: "",
  }),
  // A drain relies only on holders that have responded since it began.
  mutant("E2", "a drain counts a dead holder until it is suspected", {
    file: `${LEADER}/drain-responses.ts`,
    find: "for (const holder of holders) awaited.add(holder);",
    replace: "awaited.clear();",
  }),
  mutant("E4", "a node leaves before its data is copied", {
    file: "engine/leader/reconcile-members.ts",
    find: "!isEvacuated(view, node)",
    replace: "false",
  }),
  // A copy counts only while it is known to be good.
  mutant("V1", "a bad copy on another node is not reported", {
    file: "engine/blobs/blob-fetcher.ts",
    find: "if (!badCopies.has(blob.id)) continue;",
    replace: "continue;",
  }),
  mutant("V2", "the scrub hashes nothing", {
    file: "engine/blobs/scrub.ts",
    find: "this.#options.verify(ids,",
    replace: "this.#options.verify([],",
  }),
  mutant("V3", "a holder does not report that a suspected copy is missing", {
    file: "engine/blobs/copy-checker.ts",
    find: "if (sizeBytes === null && !this.isUnreadable(id)) onDropped(id);",
    replace: "",
  }),
];
