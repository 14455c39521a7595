/** The executor's timings, in milliseconds. The simulator uses a tenth of each. */
export const EXECUTOR_DEFAULTS = {
  heartbeatMillis: 2_000,
  /** Time from sending an acknowledged heartbeat until TERM, and until KILL. */
  termAfterMillis: 15_000,
  killAfterMillis: 25_000,
  /** Delay before repeating an action or report that had no effect. Doubles up to the maximum. */
  repeatMillis: 1_000,
  repeatMillisMax: 10_000,
  /** A slower start is reported on the next pass. A faster one is not worth a log entry. */
  slowStartMillis: 500,
  /** The unit of the interval between the reports of a node that has queued attempts. */
  reportDelayMillis: 100,
  /** Delay after a failed call to the leader. Doubles, with jitter, up to `repeatMillis`. */
  failedCallMillis: 100,
  /** Interval between passes when idle. */
  pollMillis: 1_000,
  /** How many finished tasks keep their output on this machine, and for how long. */
  finishedKept: 500_000,
  finishedKeptMillis: 7 * 24 * 3_600_000,
};

export type ExecutorSettings = Readonly<typeof EXECUTOR_DEFAULTS>;

/**
 * A machine can have many personal workers, which are mostly idle. A lease is two polls old when it is
 * renewed, so a poll must take less than half of it.
 */
export const personalPollMillis = ({ termAfterMillis }: ExecutorSettings): number =>
  Math.floor(termAfterMillis / 3);
