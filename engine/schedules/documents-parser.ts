/** The entry point for reading schedule files. It loads zod, so most commands import it lazily. */

export { withInheritedTimes } from "./documents/inherited-times.ts";
export { isDueBetween } from "./documents/is-due-between.ts";
export { lintWarnings } from "./documents/lint-warnings.ts";
export { OPTION_SCHEMAS } from "./documents/option-syntax.ts";
export {
  hasSchedules,
  type RunDocument,
  readRun,
  scheduledTime,
  selectSchedule,
} from "./documents/read-run.ts";
export { readSchedule } from "./documents/read-schedule.ts";
export { parseSchedule } from "./documents/schedule-document.ts";
export { TRIGGER_SCHEMAS } from "./documents/trigger-fields.ts";
export { uncommonField } from "./documents/uncommon-field.ts";
