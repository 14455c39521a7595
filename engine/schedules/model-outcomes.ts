/** The entry point for the states of schedules and runs. Most commands load it, so it is small. */

export { newerFilesText } from "./model/run-outcome.ts";
export {
  ANY_STATE,
  type CompletedRun,
  isScheduleState,
  qualifier,
  SCHEDULE_STATES,
} from "./model/schedule-state.ts";
export { SCHEDULE_STATUSES } from "./model/schedule-status.ts";
