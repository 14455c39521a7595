import { STATE_LIMITS } from "../state/store/state-store.ts";

/** Of the leader's duties. Times in milliseconds; the simulator runs at a tenth of them. */
export type LeaderSettings = {
  /** Silence after which a node gets no new work. */
  readonly suspectMillis: number;
  /** Silence after which a node is lost: its work runs again, or fails, as its spec says. */
  readonly lostMillis: number;
  /** Between two looks at who is silent. */
  readonly watchMillis: number;
  /** A look that comes later than this says that the leader itself did not run. */
  readonly ownStallMillis: number;
  /** Reports that arrive within this time of the last batch share the next one. */
  readonly reportBatchMillis: number;
  /** Between two attempts of a draining leader to hand over. */
  readonly handOverRetryMillis: number;
  /** Between two looks at members that are on their way to another seat. */
  readonly membersRetryMillis: number;
  /** Before a plan that was refused is made again. */
  readonly planRetryMillis: number;
  /** The records of finished jobs are kept so long, as long as there is room for them. */
  readonly jobsKeptMillis: number;
  /** Records of finished jobs, and of all jobs, beyond which the first to end go earlier. */
  readonly finishedMax: number;
  readonly jobsMax: number;
  /** No record goes earlier after the end of its job: whoever submitted it may still ask for it. */
  readonly endedMillisMin: number;
  /** Between two looks at what may go, and between two entries when there is much of it. */
  readonly collectMillis: number;
  readonly collectAgainMillis: number;
};

export const LEADER_DEFAULTS: LeaderSettings = {
  suspectMillis: 10_000,
  lostMillis: 30_000,
  watchMillis: 1_000,
  ownStallMillis: 1_000,
  reportBatchMillis: 5,
  handOverRetryMillis: 1_000,
  membersRetryMillis: 200,
  planRetryMillis: 100,
  jobsKeptMillis: 7 * 24 * 3_600_000,
  finishedMax: STATE_LIMITS.jobsMax / 2,
  jobsMax: STATE_LIMITS.jobsMax * 0.9,
  endedMillisMin: 120_000,
  collectMillis: 5_000,
  collectAgainMillis: 50,
};
