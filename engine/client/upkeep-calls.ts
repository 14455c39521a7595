// A released import path. New code imports from the file named below.
export type { MaintenanceCalls as UpkeepCalls } from "./calls/maintenance.ts";
export { maintenanceCalls as upkeepCalls } from "./calls/maintenance.ts";
