/** The entry point for whatever writes, sends or prints the definition of a schedule. */

export {
  FORMER_SCHEDULE_DEFAULTS,
  FORMER_STEP_DEFAULTS,
  queuesDeliveries,
  withFormerFields,
} from "./model/former-defaults.ts";
export {
  BACKFILL_PARALLEL_MAX,
  HISTORY_PAGE_MAX,
  SCHEDULE_DEFAULTS,
  type ScheduleDefinition,
  type When,
} from "./model/schedule.ts";
export {
  SCHEDULE_FIELDS,
  type ScheduleField,
  type ScheduleOptions,
} from "./model/schedule-fields.ts";
export {
  scheduleToMessage,
  whenFromWire,
  whenToWire,
  zonedFromWire,
} from "./model/schedule-message.ts";
export {
  changedOptions,
  OPTION_ROWS,
  type OptionRow,
  optionFields,
  pickOptions,
} from "./model/schedule-options.ts";
export { keptZone, namesLocalTimes } from "./model/schedule-zone.ts";
export { pickTriggers, type Triggers, triggersToWire } from "./model/triggers.ts";
