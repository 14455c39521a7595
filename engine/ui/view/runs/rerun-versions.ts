import {
  affectsRerun,
  currentCommand,
  hasOtherDefinition,
  REPLACED_TEXT,
  type RunChanges,
} from "../../../model/notes/run-changes.ts";
import type { Dialog } from "../ui-state.ts";

/** Rows do not show what has changed since a run, so its dialog cannot be confirmed until that is read. */
export const whileChecking = (dialog: Dialog): Dialog => ({
  ...dialog,
  effect: null,
  other: undefined,
  warnings: ["comparing the run with its schedule …"],
});

/** Completes the dialog of a rerun. `all` has an entry for each of its flows and jobs. */
export function withRunChanges(dialog: Dialog, all: readonly (RunChanges | undefined)[]): Dialog {
  const notes = all.some((one) => one?.isReplaced)
    ? [REPLACED_TEXT, "the rerun has its old inputs, and does not count"]
    : [];
  if (all.some((one) => one?.takeOver)) {
    notes.push(
      "the schedule now has another owner",
      "the EARLIER definition runs, as the earlier owner",
    );
  }
  const isOfFlow = dialog.effect?.kind === "resume-flow";
  if (!all.some((one) => one && (isOfFlow ? hasOtherDefinition(one) : affectsRerun(one)))) {
    return { ...dialog, warnings: notes };
  }
  const warnings = (text: string) => [...notes, "the schedule now has another definition", text];
  const current = currentRerun(dialog, all);
  if (current === null) {
    return { ...dialog, effect: null, warnings: warnings("to choose one, select one job") };
  }
  return {
    ...dialog,
    ...originalRerun(dialog),
    warnings: warnings("the EARLIER one runs; press c for the present one"),
    alternative: {
      ...current,
      warnings: warnings("the PRESENT one runs; press c for the earlier one"),
    },
  };
}

const originalRerun = ({ effect, cli }: Dialog): Pick<Dialog, "effect" | "cli"> =>
  effect?.kind === "rerun" || effect?.kind === "resume-flow"
    ? { effect: { ...effect, original: true }, cli: `${cli} --original` }
    : { effect, cli };

function currentRerun(
  { effect, cli }: Dialog,
  all: readonly (RunChanges | undefined)[],
): Pick<Dialog, "effect" | "cli"> | null {
  if (effect?.kind !== "rerun" && effect?.kind !== "resume-flow") return null;
  if (effect.kind === "resume-flow" || all.every((one) => one?.flowId === "" || one?.step === "")) {
    return { effect: { ...effect, current: true }, cli: `${cli} --current` };
  }
  const [changes] = all;
  if (changes === undefined || all.length > 1) return null;
  const { flowId, step: onlyStep } = changes;
  return {
    effect: { kind: "resume-flow", flowId, onlyStep, current: true },
    cli: currentCommand("", changes),
  };
}
