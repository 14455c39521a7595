/** The entry point for restoring a cluster from a snapshot. */

export { undecidedInstant } from "./calendar/planned-time.ts";
export { isOwnerRestricted, pauseSchedules } from "./state/restore-schedules.ts";
export { SCHEDULE } from "./state/schedule.ts";
