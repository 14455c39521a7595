export type StateLimits = {
  /** Limit on job records, finished or not. The same number of tombstones is kept. */
  readonly jobsMax: number;
};

export const STATE_LIMITS: StateLimits = { jobsMax: 1_000_000 };
