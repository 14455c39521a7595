/** The level of the first nl. */
export const FEATURE_LEVEL_FIRST = 1;

/** From this level on jobs that are over can go, and a drain costs a job nothing. */
export const RETENTION_LEVEL = 2;

/** From this level on an attempt that its node never began costs a job nothing, not even `once`. */
export const UNBEGUN_LEVEL = 3;

/** From this level on an attempt says how far its start is. */
export const PROGRESS_LEVEL = 3;

/** From this level on jobs have to do with one another, and with time. */
export const FLOWS_LEVEL = 3;

/** From this level on `apply` also enforces ownership and per-user limits. */
export const ACCESS_LEVEL = 4;

/** From this level on flows have skipped and `finally` steps, and schedules backfills and alerts. */
export const PIPELINES_LEVEL = 5;

/** The highest level whose commands this nl understands. */
export const FEATURE_LEVEL = 5;

/**
 * What a node says that it understands: no more than it was told to hold the cluster at, and no
 * less than the cluster has reached, from which there is no way back.
 */
export const supportedLevel = (holdLevel: number | null, clusterLevel: number): number =>
  Math.min(FEATURE_LEVEL, Math.max(holdLevel ?? FEATURE_LEVEL, clusterLevel));
