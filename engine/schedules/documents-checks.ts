/** The entry point for the commands that check a definition. It loads no zod. */

export { emptySandbox } from "./documents/empty-sandbox.ts";
export { dependsOnZone, hasOtherTimes, lacksZone, type Unzoned } from "./documents/omitted-zone.ts";
export type { ReviewedSchedule } from "./documents/outcome-checks.ts";
export { type FindNeed, needsAmong, scheduleErrors } from "./documents/schedule-errors.ts";
