import { cleanLine } from "../../../lib/text/clean-text.ts";
import type { CompletedRun } from "../../../schedules/model-outcomes.ts";

type RemarkText = { readonly kind: string; readonly message: string; readonly remedy: string };

/** What qualifies the state `completed`, under the names that it has in gRPC and in JSON. */
export type Qualified = CompletedRun & {
  readonly remarks?: readonly RemarkText[] | { readonly items: readonly RemarkText[] } | undefined;
};

/** `cursor held: load was left out, because fetch had no items`, and the run's notes. */
export const remarkMessages = (run: Qualified): readonly string[] =>
  remarksOf(run).map(({ message }) => message);

/** Like `remarkMessages`, each with its remedy. */
export const remarkSentences = (run: Qualified): readonly string[] =>
  remarksOf(run).map(({ message, remedy }) => (remedy === "" ? message : `${message}; ${remedy}`));

/** Whether the remark at this position has held the cursor. Only that one has a colour. */
export const holdsCursor = (run: Qualified, position: number): boolean =>
  position === 0 && (run.cursorHeld ?? run.isCursorHeld) === true;

function remarksOf(run: Qualified): readonly RemarkText[] {
  const { remarks = [] } = run;
  return ("items" in remarks ? remarks.items : remarks).map(({ kind, message, remedy }, i) => ({
    kind,
    message: cleanLine(holdsCursor(run, i) ? `cursor held: ${message}` : message),
    remedy: cleanLine(remedy),
  }));
}

/**
 * The newest failed run, unless a later one has completed, and else a failed backfill.
 * `runs` starts with the newest.
 */
export function standingFailure<
  Run extends { readonly state: string; readonly cause?: string | undefined },
>(runs: readonly Run[]): Run | undefined {
  const decisive = runs.find(({ state }) => state === "failed" || state === "completed");
  if (decisive?.state === "failed") return decisive;
  return runs.find(({ state, cause }) => state === "failed" && cause === "backfill");
}

/** A run also fails if its timeout has cancelled a step, or if a failure has kept one from running. */
export function failingStep<Step extends { readonly name: string; readonly state: string }>(run: {
  readonly steps: readonly Step[];
  readonly failedStep?: string | null | undefined;
}): Step | undefined {
  const first = (wanted: string) => run.steps.find(({ state }) => state === wanted);
  const named = run.steps.find(({ name }) => name === run.failedStep);
  return named ?? first("cancelled") ?? first("failed") ?? first("skipped") ?? run.steps.at(-1);
}
