/** The entry point for the fields of one schedule. It loads zod, so most commands import it lazily. */

export { isDueBetween } from "./documents/is-due-between.ts";
export { OPTION_SCHEMAS } from "./documents/option-syntax.ts";
export { parseSchedule } from "./documents/schedule-document.ts";
export { TRIGGER_SCHEMAS } from "./documents/trigger-fields.ts";
export { uncommonField } from "./documents/uncommon-field.ts";
