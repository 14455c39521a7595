/** The entry point for reading schedule files. Besides the parser, it loads templates and records. */

export { withInheritedTimes } from "./documents/inherited-times.ts";
export { lintWarnings } from "./documents/lint-warnings.ts";
export {
  hasSchedules,
  type RunDocument,
  readRun,
  scheduledTime,
  selectSchedule,
} from "./documents/read-run.ts";
export { readSchedule } from "./documents/read-schedule.ts";
