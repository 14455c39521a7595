import { type NlError, nlError } from "../../model/error-code.ts";
import {
  affectsRerun,
  changedText,
  currentCommand,
  type RunChanges,
} from "../../model/notes/run-changes.ts";

/**
 * After a correction, a user who reruns a day usually wants it; for an audit, she wants what ran.
 * The request looks the same, so it must choose once a step that would run again has changed.
 */

type Choice = { readonly current?: boolean | undefined; readonly original?: boolean | undefined };

export const rejectBothDefinitions = ({ current, original }: Choice): NlError | null =>
  current && original
    ? nlError("invalid_argument", "--current cannot be combined with --original", "use one of them")
    : null;

export function rejectChangedJob(changes: RunChanges | undefined, choice: Choice): NlError | null {
  if (!changes || !affectsRerun(changes) || choice.current || choice.original) return null;
  if (changes.step === "") return unchosen(changes, "add --current");
  return unchosen(
    { ...changes, changedSteps: [changes.step] },
    `use ${currentCommand("", changes)}`,
  );
}

/** `chosen` has the steps that would run again. */
export function rejectChangedSteps(
  changes: RunChanges | undefined,
  { chosen, ...choice }: Choice & { readonly chosen: ReadonlyMap<string, unknown> },
): NlError | null {
  const changedSteps = changes?.changedSteps.filter((name) => chosen.has(name)) ?? [];
  if (!changes || changedSteps.length === 0 || choice.current || choice.original) return null;
  return unchosen({ ...changes, changedSteps }, "add --current");
}

const unchosen = (changes: RunChanges, toPresent: string): NlError =>
  nlError(
    "wrong_state",
    changedText(changes),
    `for the present definition, ${toPresent}; for that of the run, add --original`,
  );
