const LATE_MILLIS = 3_600_000;

/** Whether a job was submitted so long after its scheduled time that it is a backfill, a catch-up or a rerun. */
export const isPastTime = (scheduledAt: number, submittedAt: number): boolean =>
  submittedAt - scheduledAt > LATE_MILLIS;
