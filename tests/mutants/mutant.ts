/** A text replacement in one source file. */
export type Edit = { readonly file: string; readonly find: string; readonly replace: string };

/**
 * A deliberate bug and its detector: a simulator layer, or the unit tests of one file if the
 * simulator has no checker for it or rarely triggers it.
 */
export type Mutant = {
  readonly id: string;
  readonly what: string;
  readonly detectedBy:
    | "core"
    | "node"
    | "store"
    | "bucket"
    | "lease"
    | "machines"
    | "personal"
    | "bound"
    | "triggers"
    | "zones"
    | "clocks"
    | "keep"
    | "old"
    | { readonly tests: string };
  readonly edits: readonly Edit[];
};

/** A file of the core, by its name. */
export const raft = (name: string): string => `engine/raft/${name}.ts`;

/** A bug in the Raft core, made by one edit. */
export const one = (id: string, what: string, edit: Edit): Mutant => ({
  id,
  what,
  detectedBy: "core",
  edits: [edit],
});

/** As `one`, for the unit tests of `tests`. */
export const inUnits = (tests: string, ...mutant: Parameters<typeof one>): Mutant => ({
  ...one(...mutant),
  detectedBy: { tests: raft(`${tests}.test`) },
});

/** Applies the edit to a file's text. Throws unless it matches exactly once. */
export function applyEdit(source: string, { file, find, replace }: Edit): string {
  const matchCount = source.split(find).length - 1;
  if (matchCount !== 1) throw new Error(`${matchCount} places in ${file} match: ${find}`);
  return source.replace(find, () => replace);
}
