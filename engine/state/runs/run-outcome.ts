import type { Remark } from "../../model/notes/run-remarks.ts";
import type { OutcomeReason, RunOutcome } from "../../model/run-outcome.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/**
 * The outcome of a record of any feature level. It stands until a rerun or backfill of its time
 * ends. Undefined while the first run waits or runs, and if an upgrade has lost the result.
 */
export function outcomeOf(run: ScheduledRun | undefined): RunOutcome | undefined {
  switch (run?.state) {
    case "completed":
      if (run.isEmpty) return "empty";
      return run.heldBy || run.isCursorHeld ? "held" : "completed";
    case "failed":
    case "cancelled":
    case "refused":
      return "failed";
    case "skipped":
    case "missed":
      return run.isEmpty ? "empty" : "skipped";
    default:
      return run?.standing;
  }
}

/** Undefined if the outcome needs no reason, or if the run has not ended. */
export function reasonOf(run: ScheduledRun): OutcomeReason | undefined {
  const { state, failedStep = "", detail = "" } = run;
  if (state === "completed") return obstacleOf(run);
  if (state === "failed" || state === "cancelled")
    return { kind: state, step: failedStep, cause: "" };
  if (state === "refused" || state === "missed" || state === "skipped")
    return { kind: state, step: "", cause: detail };
  return undefined;
}

/** What has held a run. Below `OUTCOMES_LEVEL`, that is the first remark of one with a held cursor. */
export const obstacleOf = ({ heldBy, isCursorHeld, remarks }: ScheduledRun): Remark | undefined =>
  heldBy ?? (isCursorHeld ? remarks?.[0] : undefined);
