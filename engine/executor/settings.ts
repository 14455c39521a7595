/** The executor's timings, in milliseconds. The simulator uses a tenth of each. */
export type ExecutorSettings = {
  readonly heartbeatMillis: number;
  /** Time from sending an acknowledged heartbeat until TERM, and until KILL. */
  readonly termAfterMillis: number;
  readonly killAfterMillis: number;
  /** Delay before repeating an action or report that had no effect. Doubles up to the maximum. */
  readonly repeatMillis: number;
  readonly repeatMillisMax: number;
  /** A slower start is reported on the next pass. A faster one is not worth a log entry. */
  readonly slowStartMillis: number;
  /** The unit of the interval between the reports of a node that has queued attempts. */
  readonly reportDelayMillis: number;
  /** Delay after a failed call to the leader. Doubles, with jitter, up to `repeatMillis`. */
  readonly failedCallMillis: number;
  /** Interval between passes when idle. */
  readonly pollMillis: number;
  /** How many finished tasks keep their output on this machine, and for how long. */
  readonly finishedKept: number;
  readonly finishedKeptMillis: number;
};

export const EXECUTOR_DEFAULTS: ExecutorSettings = {
  heartbeatMillis: 2_000,
  termAfterMillis: 15_000,
  killAfterMillis: 25_000,
  repeatMillis: 1_000,
  repeatMillisMax: 10_000,
  slowStartMillis: 500,
  reportDelayMillis: 100,
  failedCallMillis: 100,
  pollMillis: 1_000,
  finishedKept: 500_000,
  finishedKeptMillis: 7 * 24 * 3_600_000,
};

/**
 * A machine can have many personal workers, which are mostly idle. A lease is two polls old when it is
 * renewed, so a poll must take less than half of it.
 */
export const personalPollMillis = ({ termAfterMillis }: ExecutorSettings): number =>
  Math.floor(termAfterMillis / 3);
