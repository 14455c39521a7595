/** What a test process receives from the command, and what it writes back. */

/** The value of an expression. `truthy` and `falsy` are values other than booleans. */
export type Outcome = "true" | "false" | "truthy" | "falsy";

export type Instructions = {
  /** The text to load in place of each module, by absolute path. */
  readonly modules: Readonly<Record<string, string>>;
  readonly testFiles: readonly string[];
  readonly journalPath: string;
};

/** One line of the journal. A value belongs to the test file that started last. */
export type JournalEntry =
  | { readonly kind: "start"; readonly testFile: string; readonly at: number }
  | { readonly kind: "value"; readonly probe: number; readonly outcome: Outcome };

/** The variable that has the path of the instructions. */
export const INSTRUCTIONS_VARIABLE = "NL_CONDITIONS_INSTRUCTIONS";

/** The global function `(probe, value) => value` that rewritten modules call. */
export const PROBE_FUNCTION = "__nlProbe";
