/**
 * The timeout of a test that computes for seconds. `scripts/test` runs it at the lowest priority,
 * where it may wait minutes for a core.
 */
export const CPU_BOUND_MILLIS = 1_200_000;
