// A released import path. New code imports from the file named below.
export type { ScheduleCalls } from "./calls/schedules.ts";
export { scheduleCalls } from "./calls/schedules.ts";
