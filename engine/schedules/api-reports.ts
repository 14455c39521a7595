/** The entry point for the reports and selections that describe schedules and their runs. */

export { activeAlerts, healthMessage } from "./api/alerts.ts";
export { type CarriedReader, carriedReader } from "./api/carried-reader.ts";
export { describeRun } from "./api/get-run.ts";
export {
  isLongRun,
  isLongWait,
  OVERDUE_MILLIS,
  overdueTime,
  USUAL_RUNS,
} from "./api/history/lateness.ts";
export {
  isCountedElsewhere,
  isRecorded,
  type NamedRun,
  recordedRuns,
} from "./api/history/recorded-runs.ts";
export { SCHEDULE_RUNS_MAX, scheduleRuns } from "./api/history/schedule-runs.ts";
export { scheduleSummaries } from "./api/history/schedule-summaries.ts";
export { describeLatestRun } from "./api/latest-run.ts";
export { nextRuns } from "./api/next-runs.ts";
export { outlastsLaterRuns } from "./api/past-failures.ts";
export { mayListFiles } from "./api/remark-messages.ts";
export { failureText, standingFailure } from "./api/schedule-state.ts";
