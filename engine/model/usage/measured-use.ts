/** What one attempt has used, over all its processes. */
export type MeasuredUse = {
  /** 0 = not measured, as in released records. Read it with `peakMemoryOf`. */
  readonly peakMemoryBytes: number;
  /** User and system time; null = not measured. */
  readonly cpuTimeMillis: number | null;
  /** The time spent waiting at the CPU limit; null = not measured. */
  readonly throttledMillis: number | null;
};

export const NOT_MEASURED: MeasuredUse = {
  peakMemoryBytes: 0,
  cpuTimeMillis: null,
  throttledMillis: null,
};

/** Copies only the measurements of a larger record. */
export const measuredUseOf = (use: MeasuredUse): MeasuredUse => ({
  peakMemoryBytes: use.peakMemoryBytes,
  cpuTimeMillis: use.cpuTimeMillis,
  throttledMillis: use.throttledMillis,
});

/** Null if the peak was not measured. */
export const peakMemoryOf = (use: Pick<MeasuredUse, "peakMemoryBytes">): number | null =>
  use.peakMemoryBytes > 0 ? use.peakMemoryBytes : null;
