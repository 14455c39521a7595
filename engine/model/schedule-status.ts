/** The one word that describes a schedule, in the order in which lists show them. */
export const SCHEDULE_STATUSES = [
  "failed",
  "late",
  "missed",
  "alert",
  "recovered",
  "repaired",
  "running",
  "pending",
  "cancelled",
  "skipped",
  "completed",
  "empty",
  "new",
  "paused",
] as const;

export type ScheduleStatus = (typeof SCHEDULE_STATUSES)[number];

/** The statuses that the overview lists with their reason, next to the failed jobs. */
export const isLateOrAlerting = (status: string): boolean =>
  status === "late" || status === "missed" || status === "alert";

/** Whether an alert of this kind means that a run is late. */
export const isAboutTime = (kind: string): boolean =>
  ["stuck", "no_success_for", "running_for", "done_by"].includes(kind);
