import type { Edit, Mutant } from "./mutant.ts";

const mutant = (id: string, what: string, { file, ...edit }: Edit): Mutant => ({
  id,
  what,
  detectedBy: { tests: "tests/uploads/exact-work.test.ts" },
  edits: [{ file: `engine/task-host/kept-work/${file}.ts`, ...edit }],
});

/** Bugs by which a job finds something else than its upload in a kept /work. */
export const WORK_MUTANTS: readonly Mutant[] = [
  mutant("KW1", "a directory is reused as the last job left it", {
    file: "kept-work",
    find: "return await restoreTree(",
    replace: "return true || await restoreTree(",
  }),
  mutant("KW2", "a file is trusted by its inode alone", {
    file: "restore-tree",
    find: "!hasStamp(stats, leaf.stamp)",
    replace: "stats.ino !== leaf.stamp?.ino",
  }),
  mutant("KW3", "a changed directory is repaired only if it has lost an entry", {
    file: "restore-tree",
    find: "!hasStamp(stats, branch.stamp)",
    replace: "branch === walk.tree.root",
  }),
  mutant("KW4", "the files of an earlier upload stay", {
    file: "restore-tree",
    find: " || branch.children.size < countBefore",
    replace: "",
  }),
  mutant("KW5", "access times stay", {
    file: "restore-tree",
    find: " && stats.atimeMs === stats.mtimeMs",
    replace: "",
  }),
  mutant("KW6", "undated files keep the time of an earlier unpacking", {
    file: "restore-tree",
    find: "leaf.modifiedSeconds !== null && ",
    replace: "",
  }),
  mutant("KW7", "directories keep their times", {
    file: "restore-tree",
    find: "if (walk.nowSeconds !== null)",
    replace: "if (false)",
  }),
  mutant("KW8", "an archive that has lost members is not read again", {
    file: "work-tree",
    find: 'archive.state = "damaged";',
    replace: "",
  }),
  mutant("KW9", "users share directories", {
    file: "kept-work",
    find: "keyOf(one) === keyOf(work) && ",
    replace: "",
  }),
  mutant("KW10", "every file system is trusted", {
    file: "stamp-tree",
    find: "trusted === type",
    replace: "true",
  }),
  mutant("KW11", "a job starts within the tick in which its files were written", {
    file: "stamp-tree",
    find: "> walk.newestMillis",
    replace: ">= walk.newestMillis",
  }),
];
