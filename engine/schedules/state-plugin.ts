/** The entry point for the tables and snapshots of `engine/state`. */

export { SCHEDULE_HEALTH } from "./state/alerts/schedule-health.ts";
export { BACKFILL } from "./state/backfill.ts";
export { SCHEDULE_CHANGE } from "./state/changes/schedule-change.ts";
export { UNSTARTED_RUN } from "./state/legacy/unstarted-run.ts";
export { SCHEDULE_REJECTIONS } from "./state/rejection.ts";
export { importAllRuns, type PausedSchedules, pauseSchedules } from "./state/restore-schedules.ts";
export { CARRIED_VALUE } from "./state/runs/carried-value.ts";
export { RUN_HISTORY } from "./state/runs/run-history.ts";
export { EARLIER_SUCCESS, SCHEDULED_RUN } from "./state/runs/scheduled-run.ts";
export { SCHEDULE } from "./state/schedule.ts";
export { SCHEDULE_CALLS } from "./state/schedule-calls.ts";
export { SCHEDULE_COMMANDS } from "./state/schedule-commands.ts";
export { SCHEDULE_QUERIES } from "./state/schedule-queries.ts";
