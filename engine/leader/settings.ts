import { COPY_LIMIT_BYTES, LARGE_BYTES } from "../model/blobs/store-limits.ts";
import { LIMITS } from "../model/limits.ts";
import { RETRY_WAIT_MILLIS } from "../scheduler/failures/avoided-nodes.ts";

/**
 * Settings of the leader's duties. Times are in milliseconds; the simulator uses a tenth of each.
 */
export type LeaderSettings = Readonly<typeof LEADER_DEFAULTS>;

export const LEADER_DEFAULTS = {
  /** Time without a heartbeat after which a node gets no new jobs. */
  suspectMillis: 10_000,
  /**
   * Time without a heartbeat after which a node is lost. Its jobs rerun or fail, per their spec.
   */
  lostMillis: 30_000,
  /** Time for which a temporary worker stays lost before it is removed. */
  temporaryKeptMillis: LIMITS.temporaryWorkerMillis,
  /** Time without a heartbeat after which a node terminates its tasks, unless they set their own. */
  leaseMillis: 15_000,
  /** Time after the grace period to collect the files of a cancelled task, and report its end. */
  cancelReportMillis: 120_000,
  /** Interval between checks for silent nodes. */
  watchMillis: 1_000,
  /** How long a node's problem must last to begin an alert, and be absent to resolve it. */
  nodeAlertMillis: 15_000,
  /** A check that runs this late means that the leader itself was stalled. */
  ownStallMillis: 1_000,
  /** Reports that arrive within this time of the last batch share the next one. */
  reportBatchMillis: 5,
  /** The period over which short attempts are counted, to decide how many are assigned ahead. */
  turnoverMillis: 1_000,
  /** Interval between a draining leader's attempts to transfer leadership. */
  handOverRetryMillis: 1_000,
  /** Interval between checks of members whose Raft role is changing. */
  membersRetryMillis: 200,
  /** Time for which a retry waits for a node on which its job has not failed. */
  retryWaitMillis: RETRY_WAIT_MILLIS,
  /** Delay before planning again after a rejected plan. */
  planRetryMillis: 100,
  /** The retention time of finished jobs, unless a limit is reached first. */
  jobsKeptMillis: LIMITS.jobsKeptMillis,
  /** The last runs of a schedule outlast that time. False if the operator has set it. */
  keepsLastRuns: true,
  /** Limits on finished jobs and on all jobs. Beyond them, finished jobs are deleted. */
  finishedMax: LIMITS.finishedJobs,
  jobsMax: LIMITS.jobs * 0.9,
  /** The minimum retention time, so that the submitter can still read the result. */
  endedMillisMin: 120_000,
  /** Interval between garbage collection passes, and between the entries of a large one. */
  collectMillis: 5_000,
  collectAgainMillis: 50,
  /** Output and artifacts up to this size always get a second copy. */
  copyLimitBytes: COPY_LIMIT_BYTES,
  /** Larger ones get it if a server has space. */
  copiesLargerData: true,
  /** As in `BlobSettings`. */
  largeBytes: LARGE_BYTES,
};
