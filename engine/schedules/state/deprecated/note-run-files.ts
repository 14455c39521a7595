import { utcTime } from "../../../lib/time/local-time.ts";
import type { JobId } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import { remarkText } from "../../model/run-remarks.ts";
import { healthOf, unreportedIncidents } from "../alerts/schedule-health.ts";
import { applyAlertChange } from "../alerts/set-alerts.ts";
import { countsForNoAlert, noteIncident } from "../alerts/watch-schedule.ts";
import { lastSuccess } from "../runs/read-runs.ts";
import { historyKey, presentSchedule } from "../runs/run-history.ts";
import type { ScheduledRun } from "../runs/scheduled-run.ts";
import { raisesAlert } from "./leftover-remarks.ts";

/** Call when a run has its result. A completed run sends no other message about its leftovers. */
export function noteRunFiles(applying: Applying, run: ScheduledRun): void {
  const { state, at } = applying;
  const schedule = presentSchedule(state, historyKey(run));
  const remarks = run.remarks?.filter(raisesAlert) ?? [];
  const [first] = remarks;
  if (schedule === undefined || first === undefined || countsForNoAlert(run)) return;
  const jobId = first.cause as JobId;
  const health = healthOf(state, schedule.id, at);
  // The rerun of a later step concludes the run again.
  if (health.incidents?.some((one) => one.jobId === jobId)) return;
  // This incident would replace that of a run which has ended since the leader's last review.
  const previous = unreportedIncidents(health).find(({ kind }) => kind === "leftovers");
  if (previous) applyAlertChange(applying, schedule, { ...previous, state: "firing", jobId: "" });
  const messages = remarks.map((one) => remarkText(schedule.id, one).message).join("; ");
  // The text is part of the state, so it stays as 1.6.0 stores it.
  const remedy = remarkText(schedule.id, first).remedy.replace("help inputs", "help deprecated");
  noteIncident(applying, schedule, {
    kind: "leftovers",
    // The success of a later time does not end the alert about a repair that follows it.
    at: Math.max(run.at, lastSuccess(state, schedule)?.at ?? 0),
    detail: `in the run of ${utcTime(run.at)}, ${messages}; ${remedy}; to list the files: nl inspect ${jobId}`,
    jobId,
  });
}
