/** The one word that describes a schedule, in the order in which lists show them. */
export const SCHEDULE_STATUSES = [
  "failed",
  "late",
  "missed",
  "alert",
  "recovered",
  "repaired",
  "running",
  "cancelled",
  "skipped",
  "completed",
  "new",
  "paused",
] as const;

export type ScheduleStatus = (typeof SCHEDULE_STATUSES)[number];
