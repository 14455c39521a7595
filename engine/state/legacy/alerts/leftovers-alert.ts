import { utcTime } from "../../../lib/time/local-time.ts";
import { type RemarkKind, remarkText } from "../../../model/notes/run-remarks.ts";
import { healthOf } from "../../alerts/schedule-health.ts";
import type { Applying } from "../../applying.ts";
import { historyKey, presentSchedule } from "../../runs/run-history.ts";
import { isSuccess } from "../../runs/run-state.ts";
import type { ScheduledRun } from "../../runs/scheduled-run.ts";
import { changeAlert } from "./change-alert.ts";

const KINDS: readonly RemarkKind[] = ["resumed-files", "moved-files", "passed-files"];
const RESOLUTION = "another run succeeded without such files; the earlier ones were not checked";

/**
 * Raises `leftovers` for each run that has kept files of a failed attempt, or may lack them (ADR-0120).
 * Only the owner can check that, and a run that completes sends no failure message.
 */
export function noteLeftovers(applying: Applying, run: ScheduledRun): void {
  const { state, at } = applying;
  const schedule = presentSchedule(state, historyKey(run));
  if (schedule === undefined) return;
  const active = healthOf(state, schedule.id, at).alerts.find(({ kind }) => kind === "leftovers");
  const alert = { kind: "leftovers", schedule: schedule.id, since: active?.since ?? at } as const;
  const texts = (run.remarks ?? [])
    .filter(({ kind }) => KINDS.includes(kind))
    .map((one) => remarkText(schedule.id, one));
  const [first] = texts;
  if (first !== undefined) {
    const messages = texts.map(({ message }) => message).join("; ");
    const flaw = first.kind === "resumed-files" ? "incomplete" : "missing";
    const detail = `the run of ${utcTime(run.at)} may have ${flaw} files: ${messages}; ${first.remedy}`;
    if (detail !== active?.detail)
      changeAlert(applying, schedule, { ...alert, state: "firing", detail });
  } else if (active !== undefined && isSuccess(run)) {
    changeAlert(applying, schedule, { ...alert, state: "resolved", detail: RESOLUTION });
  }
}
