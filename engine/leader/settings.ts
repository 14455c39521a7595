import { COPY_LIMIT_BYTES, LARGE_BYTES } from "../model/blobs/store-limits.ts";
import { LIMITS } from "../model/limits.ts";
import { RETRY_WAIT_MILLIS } from "../scheduler/failures/avoided-nodes.ts";

/**
 * Settings of the leader's duties. Times are in milliseconds; the simulator uses a tenth of each.
 */
export type LeaderSettings = {
  /** Time without a heartbeat after which a node gets no new jobs. */
  readonly suspectMillis: number;
  /**
   * Time without a heartbeat after which a node is lost. Its jobs rerun or fail, per their spec.
   */
  readonly lostMillis: number;
  /** Time for which a temporary worker stays lost before it is removed. */
  readonly temporaryKeptMillis: number;
  /** Time without a heartbeat after which a node terminates its tasks, unless they set their own. */
  readonly leaseMillis: number;
  /** Time after the grace period to collect the files of a cancelled task, and report its end. */
  readonly cancelReportMillis: number;
  /** Interval between checks for silent nodes. */
  readonly watchMillis: number;
  /** How long a node's problem must last to begin an alert, and be absent to resolve it. */
  readonly nodeAlertMillis: number;
  /** A check that runs this late means that the leader itself was stalled. */
  readonly ownStallMillis: number;
  /** Reports that arrive within this time of the last batch share the next one. */
  readonly reportBatchMillis: number;
  /** The period over which short attempts are counted, to decide how many are assigned ahead. */
  readonly turnoverMillis: number;
  /** Interval between a draining leader's attempts to transfer leadership. */
  readonly handOverRetryMillis: number;
  /** Interval between checks of members whose Raft role is changing. */
  readonly membersRetryMillis: number;
  /** Time for which a retry waits for a node on which its job has not failed. */
  readonly retryWaitMillis: number;
  /** Delay before planning again after a rejected plan. */
  readonly planRetryMillis: number;
  /** The retention time of finished jobs, unless a limit is reached first. */
  readonly jobsKeptMillis: number;
  /** The last runs of a schedule outlast that time. False if the operator has set it. */
  readonly keepsLastRuns: boolean;
  /** Limits on finished jobs and on all jobs. Beyond them, finished jobs are deleted. */
  readonly finishedMax: number;
  readonly jobsMax: number;
  /** The minimum retention time, so that the submitter can still read the result. */
  readonly endedMillisMin: number;
  /** Interval between garbage collection passes, and between the entries of a large one. */
  readonly collectMillis: number;
  readonly collectAgainMillis: number;
  /** Output and artifacts up to this size always get a second copy. */
  readonly copyLimitBytes: number;
  /** Larger ones get it if a server has space. */
  readonly copiesLargerData: boolean;
  /** As in `BlobSettings`. */
  readonly largeBytes: number;
};

export const LEADER_DEFAULTS: LeaderSettings = {
  suspectMillis: 10_000,
  lostMillis: 30_000,
  temporaryKeptMillis: LIMITS.temporaryWorkerMillis,
  leaseMillis: 15_000,
  cancelReportMillis: 120_000,
  watchMillis: 1_000,
  nodeAlertMillis: 15_000,
  ownStallMillis: 1_000,
  reportBatchMillis: 5,
  turnoverMillis: 1_000,
  handOverRetryMillis: 1_000,
  membersRetryMillis: 200,
  retryWaitMillis: RETRY_WAIT_MILLIS,
  planRetryMillis: 100,
  jobsKeptMillis: LIMITS.jobsKeptMillis,
  keepsLastRuns: true,
  finishedMax: LIMITS.finishedJobs,
  jobsMax: LIMITS.jobs * 0.9,
  endedMillisMin: 120_000,
  collectMillis: 5_000,
  collectAgainMillis: 50,
  copyLimitBytes: COPY_LIMIT_BYTES,
  copiesLargerData: true,
  largeBytes: LARGE_BYTES,
};
