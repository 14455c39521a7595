import type { JobId } from "../model/ids.ts";
import type { Notify } from "../model/job-spec.ts";
import type { Owned } from "../security/ownership.ts";
import type { Applying } from "./applying.ts";
import type { KeepNote } from "./blobs/keep-note.ts";
import type { ClusterView, Job, SpecRecord } from "./cluster-state.ts";
import type { Rejection, SubmittedJob } from "./command.ts";
import type { ScheduleQueries } from "./schedule-queries.ts";
import type { ExpiredJob } from "./store/expired-jobs.ts";
import type { StateStore, StoredJob } from "./store/state-store.ts";

/**
 * All that a floor may call on a higher one (ADR-0210). Each function has one implementation, in
 * `call-table.ts`. The order of the calls within an entry is frozen, like any other rule of apply.
 */
export type UpwardCalls = FlowCalls & ScheduleCalls & ScheduleQueries;

/** The rules of flows, arrays, lineages and approvals, for the core. */
export type FlowCalls = {
  /** Rejects a rerun whose original has left no link. */
  readonly rejectUnlinked: (view: ClusterView, submitted: SubmittedJob) => Rejection | null;
  /** Unblocks a job when nothing blocks it, and ends it when a dependency can never be satisfied. */
  readonly reconsider: (applying: Applying, job: StoredJob) => void;
  /** How many more elements of this job's array may hold a slot; infinite for any other job. */
  readonly freeParallel: (view: ClusterView, job: Job) => number;
  /** The job, with the note that it takes its inputs in this entry. */
  readonly withFollowed: (view: ClusterView, job: StoredJob) => StoredJob;

  /** Null unless the job is a `finally` step of a running flow. */
  readonly finallyStatus: (state: StateStore, jobId: JobId) => "waiting" | "released" | null;
  /** Stops creating elements, and returns those that the caller must cancel. */
  readonly cancelArray: (applying: Applying, job: StoredJob) => readonly StoredJob[];
  /** Stops a running array whose inputs are lost. It ignores any other job. */
  readonly stopArray: (applying: Applying, job: StoredJob, detail: string) => void;
  /** The failed jobs whose work a later run of this job's lineage has taken over. */
  readonly replacedFailures: (view: ClusterView, id: JobId) => readonly JobId[];

  /** See `ClusterView.neededBy`. */
  readonly neededBy: (state: StateStore, job: Job, except?: ReadonlySet<JobId>) => JobId | null;
  /** For the job's tombstone: whether an approval still holds back the jobs after it. */
  readonly isGated: (view: ClusterView, job: Job) => boolean;
  /** For the job's tombstone: what keeps it in its lineage. */
  readonly lineageToRecord: (view: ClusterView, job: Job) => Pick<ExpiredJob, "link" | "run">;
  /** Before jobs are deleted: the flows that may be empty afterwards. */
  readonly flowsKeptBy: (view: ClusterView, jobs: readonly Job[]) => readonly string[];
  /** After the deletions of an entry, like the next. */
  readonly deleteEmptyFlows: (
    applying: Applying,
    flowIds: readonly string[],
    keptMax?: number,
  ) => void;
  readonly evictTombstones: (state: StateStore, countMax?: number) => void;
};

/** The rules of schedules, runs and alerts. They leave a job alone unless it belongs to a run. */
export type ScheduleCalls = {
  /** Rejects a rerun that would overlap another run of its schedule. */
  readonly rejectRerun: (view: ClusterView, submitted: SubmittedJob) => Rejection | null;
  /** Before a job is added. */
  readonly joinRun: (applying: Applying, submitted: SubmittedJob, spec: SpecRecord) => JoinedRun;
  /** After a single rerun was added, or with one job after all those of a flow. */
  readonly onRerun: (applying: Applying, jobId: JobId) => void;
  /** A job on hold has been released. */
  readonly onRelease: (applying: Applying, job: Job) => void;

  /** An attempt has reported a result to carry, and its job has been settled. */
  readonly onResult: (applying: Applying, jobId: JobId, value: string) => void;
  /** The job has finished and its flow has advanced. Returns whether an alert reports its failure. */
  readonly onJobEnd: (applying: Applying, job: StoredJob) => boolean;
  /** A failed job of a replaced run becomes no dead letter. */
  readonly isRunReplaced: (view: ClusterView, job: Job) => boolean;
  /** A job that was cancelled to return its time to the queue sends no notification. */
  readonly wasWithdrawn: (view: ClusterView, job: Job) => boolean;
  /** The target for a failure that no receiver takes. Records that it has been reported. */
  readonly claimAccountMail: (applying: Applying, job: Job) => Notify | undefined;
  /** The last call for a finished job, after its dependents were reconsidered. */
  readonly afterDependents: (applying: Applying, job: Job) => void;

  readonly beforeRemoval: (applying: Applying, job: Job) => void;
  readonly afterRemoval: (applying: Applying, job: Job) => void;
  /** The last copy of the job's artifacts has been given up. */
  readonly onFilesLost: (applying: Applying, job: Job) => void;
  /** `wasLost` is true for the blobs or jobs that this entry does delete. */
  readonly applyKeepNotes: (
    applying: Applying,
    notes: readonly KeepNote[],
    wasLost: (id: string) => boolean,
  ) => void;

  /** The receivers that will get further messages from an owner's schedules. */
  readonly receiversOfSchedules: (
    view: ClusterView,
    owner: string,
  ) => readonly Pick<Notify, "to" | "secret">[];
  /** The receiver with this id has rejected a message, or failed twice in a row. */
  readonly onDeadReceiver: (applying: Applying, receiver: string) => void;
  /** The name of one of the owner's schedules. */
  readonly scheduleOwnedBy: (view: ClusterView, owner: Owned) => string | undefined;
  /** The user's record has been removed, and no credential makes her an administrator. */
  readonly onAdminRightsEnd: (applying: Applying, owner: Owned) => void;
  readonly onLevelRaised: (applying: Applying, before: number) => void;
};

export type JoinedRun = {
  readonly fields: Pick<Job, "scheduled" | "runCause" | "hasOwnValues" | "anchor">;
  readonly awaitsTurn: boolean;
};
