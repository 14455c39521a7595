/**
 * The longest grace period of a task whose node shuts down. systemd kills a user's manager, with
 * all its processes, after 120 s.
 */
export const SHUTDOWN_GRACE_MILLIS_MAX = 100_000;

/** Time for a task host to stop its tasks, record their ends and exit. */
export const SHUTDOWN_MILLIS_MAX = SHUTDOWN_GRACE_MILLIS_MAX + 10_000;

/** Distinguishes a shutdown from a drain in the log, for every release. Do not reword it. */
export const SHUTDOWN_DETAIL = "the node was shut down";
