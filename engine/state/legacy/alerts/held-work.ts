import { utcTime } from "../../../lib/time/local-time.ts";
import { OUTCOMES_LEVEL } from "../../../model/feature-level.ts";
import { type Remark, type RemarkKind, remarkText } from "../../../model/notes/run-remarks.ts";
import { healthOf, SCHEDULE_HEALTH } from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import type { ClusterView } from "../../cluster-state.ts";
import { canStoreResult } from "../../runs/carry.ts";
import { lastSuccess } from "../../runs/read-runs.ts";
import { historyKey, presentSchedule } from "../../runs/run-history.ts";
import { hasRemark, isSuccess } from "../../runs/run-state.ts";
import type { ScheduledRun } from "../../runs/scheduled-run.ts";
import type { Schedule } from "../../schedules/schedule.ts";
import { changeAlert } from "./change-alert.ts";
import { heldAlert } from "./held-alert.ts";

/**
 * Raises `stuck` for work that runs have held back for a day, although none of them has failed.
 *
 * The day begins with the first run that holds its cursor, or that lacks one of its inputs or needs.
 * Only a success that holds nothing ends it, or a cursor that a user sets. Empty and failed runs do not.
 *
 * Example: from Monday 10:00 on, every hourly run finds `orders` but not `prices`. The alert begins on
 * Tuesday at 10:00, with the latest run's remark. It ends with the run that loads both.
 */

const WAITING_KINDS: readonly RemarkKind[] = ["partial-input", "quiet-need", "absent-need"];

/** Call with the record of a run that has a new result, or has not started. */
export function noteHeldWork(applying: Applying, run: ScheduledRun): void {
  const { state, at: now } = applying;
  if (state.featureLevel >= OUTCOMES_LEVEL) return;
  const schedule = presentSchedule(state, historyKey(run));
  if (schedule === undefined || run.hasOwnValues) return;
  const health = healthOf(state, schedule.id, now);
  const [first] = run.remarks ?? [];
  if (first && holdsWork(state, run)) {
    recordHeldWork(applying, schedule, { run, first });
  } else if (isSuccess(run) && run.at >= (health.heldWork?.at ?? 0)) {
    releaseWork(applying, schedule, "a run succeeded, and held nothing back");
  }
}

function recordHeldWork(
  applying: Applying,
  schedule: Schedule,
  { run, first }: { readonly run: ScheduledRun; readonly first: Remark },
): void {
  const { state, at: now } = applying;
  const health = healthOf(state, schedule.id, now);
  if (heldAlert(health) !== undefined) return;
  const { message, remedy } = remarkText(schedule.id, first);
  const what = run.isCursorHeld ? "the cursor has been held" : "work has been held back";
  const { since = now, at = run.at } = health.heldWork ?? {};
  const detail = `${what} since the run of ${utcTime(at)}: ${message}; ${remedy}`;
  const heldWork = { since, at, detail, isSuccess: isSuccess(run) };
  applying.put(SCHEDULE_HEALTH, { ...health, heldWork });
}

/** A later run may have delivered what the repair or backfill of an earlier time holds. */
function holdsWork(view: ClusterView, run: ScheduledRun): boolean {
  if (run.isCursorHeld) return canStoreResult(view, run);
  const waits = WAITING_KINDS.some((kind) => hasRemark(run, kind));
  return waits && run.at > (lastSuccess(view, historyKey(run))?.at ?? 0);
}

export function releaseWork(applying: Applying, schedule: Schedule, detail: string): void {
  const health = healthOf(applying.state, schedule.id, applying.at);
  if (health.heldWork === undefined) return;
  applying.put(SCHEDULE_HEALTH, { ...health, heldWork: undefined });
  const alert = heldAlert(health);
  if (alert)
    changeAlert(applying, schedule, { ...alert, schedule: schedule.id, state: "resolved", detail });
}
