import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, { file, ...edit }: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/disk/disk.test.ts" },
  edits: [{ file: `engine/model/disk/${file}.ts`, ...edit }],
});

/** Bugs by which a node that is short of space gives up the wrong bytes, or does so in silence. */
export const DISK_MUTANTS: readonly Mutant[] = [
  mutant("K1", "the limit falls below what the store holds", {
    file: "store-limit",
    find: "const HEADROOM = 0.1;",
    replace: "const HEADROOM = -0.1;",
  }),
  mutant("K2", "the limit rises with the store", {
    file: "store-limit",
    find: "previousBytes ?? Infinity,",
    replace: "",
  }),
  mutant("K3", "kept data is deleted before ordinary data", {
    file: "plan-store",
    find: "this.#takeOrdinary();\n    this.#takeKept();",
    replace: "this.#takeKept();\n    this.#takeOrdinary();",
  }),
  mutant("K4", "only half of the limit is protected", {
    file: "kept-order",
    find: "const KEPT_SHARE = 0.75;",
    replace: "const KEPT_SHARE = 0.5;",
  }),
  mutant("K5", "a last success is deleted like any other run", {
    file: "kept-order",
    find: "if (run.isLastSuccess)",
    replace: "if (false)",
  }),
  mutant("K6", "a trial run displaces a regular one", {
    file: "kept-order",
    find: "Number(a.hasOwnValues) - Number(b.hasOwnValues) ||",
    replace: "",
  }),
  mutant("K7", "the smallest schedule loses its runs", {
    file: "kept-order",
    find: "a.bytes > b.bytes",
    replace: "a.bytes < b.bytes",
  }),
  mutant("K8", "only the first schedule at risk is warned", {
    file: "plan-store",
    find: "schedule))].sort();",
    replace: "schedule))].slice(0, 1);",
  }),
  mutant("K9", "a new result is deleted like old data", {
    file: "plan-store",
    find: "if (!this.#recent.has(item.id)) yield item;",
    replace: "yield item;",
  }),
  mutant("K10", "data is deleted for a disk that stays low", {
    file: "plan-store",
    find: "draft.endsShortage ?",
    replace: "true ?",
  }),
  mutant("K11", "ordinary artifacts are admitted in place of protected data", {
    file: "new-artifacts",
    find: "spareAfter(artifacts, limit, keptBytes(store))",
    replace: "spareAfter(artifacts, limit, 0)",
  }),
  mutant("K12", "needed data is deleted from a kept run", {
    file: "kept-order",
    find: 'claim === "none" && ',
    replace: "",
  }),
  mutant("K13", "a task is stopped before the unpack cache is freed", {
    file: "plan-host",
    find: ' || stop.kind !== "none"',
    replace: "",
  }),
  mutant("K14", "a task that has not grown is stopped", {
    file: "plan-host",
    find: "bytesOf(task) > GROWN_BYTES_MAX",
    replace: "true",
  }),
  mutant("K15", "an opaque task is stopped as soon as the disk is low", {
    file: "plan-host",
    find: "isAlmostFull(reading) ?",
    replace: "isLow(reading) ?",
  }),
  mutant("K16", "an empty store on a low disk has a limit of 0", {
    file: "store-limit",
    find: "HEADROOM * minFreeBytes",
    replace: "0",
  }),
  {
    id: "K17",
    what: "a deletion sends no message if the risk has sent one",
    detectedBy: "keep",
    edits: [
      {
        file: "engine/schedules/state/alerts/keep-alert.ts",
        find: "active === undefined || reportsLoss",
        replace: "active === undefined",
      },
    ],
  },
];
