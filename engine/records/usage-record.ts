import type { UsageOfDay } from "../../proto/gen/nl/v1/shares.ts";

const HOUR_MILLIS = 3_600_000;
const MEBIBYTE_SECONDS_PER_GIBIBYTE_HOUR = 1_024 * 3_600;

/** One day's usage in hours. A used amount is null if it was measured for no attempt. */
export const usageRecord = (one: UsageOfDay) => ({
  day: new Date(one.day).toISOString().slice(0, 10),
  subject: one.subject,
  attempts: one.attempts,
  failures: one.failures,
  coreHours: one.coreMillis / HOUR_MILLIS,
  gibibyteHours: one.mebibyteSeconds / MEBIBYTE_SECONDS_PER_GIBIBYTE_HOUR,
  usedCoreHours: one.cpuMeasuredAttempts === 0 ? null : one.usedCoreMillis / HOUR_MILLIS,
  cpuMeasuredAttempts: one.cpuMeasuredAttempts,
  peakGibibyteHours:
    one.memoryMeasuredAttempts === 0
      ? null
      : one.peakMebibyteSeconds / MEBIBYTE_SECONDS_PER_GIBIBYTE_HOUR,
  memoryMeasuredAttempts: one.memoryMeasuredAttempts,
});
