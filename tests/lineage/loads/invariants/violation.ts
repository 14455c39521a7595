type InvariantName =
  "no loss" | "progress" | "honesty" | "no silent wait" | "deadlines" | "files" | "no surprises";

/** `what` is the same for all violations of one kind. */
export class Violation extends Error {
  readonly invariant: InvariantName;
  readonly what: string;

  constructor(invariant: InvariantName, what: string, detail: string) {
    super(`${invariant}: ${what}: ${detail}`);
    this.invariant = invariant;
    this.what = what;
  }
}
