import type { Edit, Mutant } from "./mutant.ts";

const DIRECTORY = "engine/node/object-store";

const mutant = (id: string, what: string, ...edits: Edit[]): Mutant => ({
  id,
  what,
  detectedBy: "bucket",
  edits,
});

/** Bugs that let a setting cost objects, copies or backups. */
export const BUCKET_MUTANTS: readonly Mutant[] = [
  // No recorded object is forgotten or deleted.
  mutant("OS1", "an object that is not found is forgotten", {
    file: `${DIRECTORY}/store-session.ts`,
    find: " && awaited.isOnNode(id)",
    replace: "",
  }),
  mutant(
    "OS2",
    "one server turns object storage off",
    {
      file: `${DIRECTORY}/object-store-term.ts`,
      find: 'store === "off" && remaining.length === 0',
      replace: 'store === "off"',
    },
    {
      file: "engine/state/blobs/object-store.ts",
      find: "if (isStillUsed(applying.state))",
      replace: "if (false)",
    },
  ),
  mutant("OS3", "a former location is given up after one search", {
    file: `${DIRECTORY}/store-session.ts`,
    find: "awaited.isEmpty ?",
    replace: "true ?",
  }),
  mutant("OS4", "a move forgets the old location", {
    file: `${DIRECTORY}/store-locations.ts`,
    find: "[...copies, ...earlier]",
    replace: "[...copies, ...earlier.slice(1)]",
  }),
  mutant("OS5", "the leader's backup-keep applies alone", {
    file: `${DIRECTORY}/object-store-term.ts`,
    find: "Math.max(backups.keep, ...others, ...adopted)",
    replace: "backups.keep",
  }),
  // Copies and backups reach a working location.
  mutant("OS6", "an unreadable former location stops the copies", {
    file: `${DIRECTORY}/store-session.ts`,
    find: ".catch((error) => errors.push(errorText(error)))",
    replace: "",
  }),
  mutant("OS7", "a leader whose settings fail keeps leading", {
    file: `${DIRECTORY}/object-store-duties.ts`,
    find: "successor === undefined || this.#isHandingOver",
    replace: "true",
  }),
  mutant("OS8", "a missing object is not copied again from a node", {
    file: `${DIRECTORY}/store-session.ts`,
    find: "this.#hasSearched && isCounted",
    replace: "false",
  }),
  // The status is true.
  mutant("OS9", "missing objects are not reported", {
    file: `${DIRECTORY}/store-session.ts`,
    find: "missingCount: missing.length",
    replace: "missingCount: 0",
  }),
];
