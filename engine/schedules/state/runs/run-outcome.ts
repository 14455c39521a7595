import { withoutFileNames } from "../../../model/legacy/without-file-names.ts";
import type { OutcomeReason, RunOutcome } from "../../model/run-outcome.ts";
import { type Remark, remarkText } from "../../model/run-remarks.ts";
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
  const obstacle = obstacleOf(run);
  if (state === "completed" || obstacle !== undefined) return obstacle;
  if (state === "failed" || state === "cancelled")
    return { kind: state, step: failedStep, cause: "" };
  if (state === "refused" || state === "missed" || state === "skipped")
    return { kind: state, step: "", cause: detail };
  return undefined;
}

/** What has kept a run from delivering its work. Below `OUTCOMES_LEVEL`, only its first remark shows that. */
export function obstacleOf(run: ScheduledRun): Remark | undefined {
  const first = run.remarks?.[0];
  const lacksNeed = first?.kind === "absent-need" && !run.isExcepted;
  return run.heldBy ?? (run.isCursorHeld || lacksNeed ? first : undefined);
}

/** Its obstacle with the remedy, for any reader; empty if it has none. */
export function obstacleText(run: ScheduledRun): string {
  const obstacle = obstacleOf(run);
  const text = obstacle && remarkText(run.schedule, obstacle);
  return text ? `${withoutFileNames(text.message)}; ${text.remedy}` : "";
}
