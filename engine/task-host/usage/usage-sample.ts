import { type MeasuredUse, NOT_MEASURED } from "../../model/usage/measured-use.ts";

/** One reading of a task's counters. `memoryBytes` is its current use; null = not measured. */
export type UsageSample = MeasuredUse & { readonly memoryBytes: number | null };

export const NO_SAMPLE: UsageSample = { ...NOT_MEASURED, memoryBytes: null };

/** Combines two lower bounds of the same task's use. */
export const largerUse = (one: MeasuredUse, other: MeasuredUse): MeasuredUse => ({
  peakMemoryBytes: Math.max(one.peakMemoryBytes, other.peakMemoryBytes),
  cpuTimeMillis: larger(one.cpuTimeMillis, other.cpuTimeMillis),
  throttledMillis: larger(one.throttledMillis, other.throttledMillis),
});

const larger = (one: number | null, other: number | null): number | null =>
  one === null || other === null ? (one ?? other) : Math.max(one, other);
