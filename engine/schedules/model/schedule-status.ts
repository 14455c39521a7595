/** The values of the released field `status`, in the order of its lists. Users see `SCHEDULE_STATES`. */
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

/** The statuses of the list `late`. */
export const isLateOrAlerting = (status: string): boolean =>
  status === "late" || status === "missed" || status === "alert";

/** Whether an alert of this kind means that a run is late. */
export const isAboutTime = (kind: string): boolean =>
  ["stuck", "no_success_for", "running_for", "done_by"].includes(kind);
