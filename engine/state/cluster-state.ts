import type { AttemptId, Index, JobId, NodeId, PeerId, UnixMillis } from "../model/ids.ts";
import type { Approval } from "../model/jobs/approval.ts";
import type { RunCause } from "../model/jobs/run-cause.ts";
import type { JOB_STATES, RunFacts } from "../model/jobs/run-facts.ts";
import type { BlobIndex } from "./blobs/blob-index.ts";
import type { StateMark } from "./hash/state-marks.ts";
import type { JobLinks } from "./jobs/job-fields.ts";
import type { JobRelations } from "./jobs/job-relations.ts";
import type { JobWaits } from "./jobs/job-waits.ts";
import type { Placement } from "./jobs/placement.ts";
import type { RerunCause } from "./jobs/rerun-fields.ts";
import type { ScheduleKey, ScheduleLink } from "./jobs/schedule-link.ts";
import type { SpecField } from "./jobs/spec-wire-fields.ts";
import type { Demand } from "./store/demand.ts";
import type { ExpiredJob } from "./store/expired-jobs.ts";
import type { FinishedJobs } from "./store/finished-jobs.ts";
import type { JobOwners } from "./store/job-owners.ts";
import type { Held } from "./store/live-attempts.ts";
import type { Anchor, ReadyKinds } from "./store/pending-queue.ts";
import type { IndexedKind, RecordKind, SmallRecord } from "./store/record-kind.ts";
import type { JobsOfSchedule } from "./store/scheduled-jobs.ts";
import type { SlotQueues } from "./store/slot-queues.ts";
import type { UpwardCalls } from "./upward-calls.ts";

export type JobState = (typeof JOB_STATES)[number];

/** Why a job is in its state; empty if there is nothing to add. Lower case in all output. */
export type JobReason =
  | ""
  | "queued"
  | "backoff"
  /** A user put it on hold. */
  | "held"
  /** It waits for other jobs, or for approval. */
  | "blocked"
  | "cancelling"
  | "exit-code"
  | "signal"
  | "timeout"
  | "start-timeout"
  /** It waited for a node for longer than its `pending_timeout`. */
  | "pending-timeout"
  | "oom-killed"
  | "killed"
  | "output-limit"
  | "not-started"
  | "no-docker"
  | "no-image"
  | "node-lost"
  | "agent-fault"
  | "lost-too-often"
  /** It was stopped or lost while it ran without a sandbox, and may not start again. */
  | "interrupted"
  /** A dependency finished with a result other than the required one. */
  | "dependency"
  /** A step that did not run because its condition was not met. Its state is `cancelled`. */
  | "skipped"
  /** Some elements of the array did not complete. */
  | "elements";

/**
 * One job. Records are replaced, never mutated, so that a snapshot can walk the state while it
 * changes. Absent times and codes are null; absent strings are empty.
 */
export type Job = {
  readonly id: JobId;
  readonly spec: SpecRecord;
  readonly state: JobState;
  readonly reason: JobReason;
  readonly submittedAt: UnixMillis;
  readonly submittedIndex: Index;
  readonly updatedIndex: Index;
  readonly principal: string;
  /** Null until the first assignment: most pending jobs never need more. */
  readonly run: JobRun | null;
  /** Null if the job has no flow, array or rerun link. */
  readonly links: JobLinks | null;
  /** Null unless a schedule started the job, or its original, at `PIPELINES_LEVEL` or above. */
  readonly scheduled: ScheduleLink | null;
  /** The item of an element whose array has `items_hash`. Other items are in the spec (`itemOf`). */
  readonly item?: string | undefined;
  /** Set for a job with `approve` once its dependencies are met. */
  readonly approval?: Approval | undefined;
  /** Why its run of a schedule started. Absent below `V1_LEVEL`, and for array elements. */
  readonly runCause?: RunCause | undefined;
  /** Its run has other parameter values than the schedule. Absent below `NEEDS_LEVEL`. */
  readonly hasOwnValues?: boolean | undefined;
  /** The user who cancelled it. Absent below `MAINTENANCE_LEVEL`. */
  readonly cancelledBy?: string | undefined;
  /** It followed the runs of its dependencies that had finished by this log index. */
  readonly followedIndex?: Index | undefined;
  /** Set for every rerun from `LINEAGE_LEVEL` on. */
  readonly rerunCause?: RerunCause | undefined;
  /** For a job of a due run: the position in the queue that it directly follows. */
  readonly anchor?: Anchor | undefined;
  /** The listed machines that have just failed to start it, and now come last. */
  readonly failedMachines?: readonly string[] | undefined;
};

/** The fields that a job has after its first assignment, or once it has finished. */
export type JobRun = {
  /** Number of the newest attempt; 0 = none yet (a job cancelled while pending). */
  readonly attempt: number;
  readonly nodeId: NodeId | null;
  readonly startedAt: UnixMillis | null;
  readonly finishedAt: UnixMillis | null;
  readonly exitCode: number | null;
  readonly signal: string;
  /** Program failures so far, charged to `retries`. */
  readonly failures: number;
  /** Attempts lost to nodes, drains or agents, charged to the system budget. */
  readonly losses: number;
  /** Pending with `backoff`: not before this time. */
  readonly notBefore: UnixMillis | null;
  /** Why the next attempt begins. */
  readonly cause: AttemptCause;
  readonly cancelRequestedAt: UnixMillis | null;
  readonly detail: string;
};

export type AttemptState = "assigned" | "starting" | "running" | "exited" | "declined" | "lost";

export type AttemptCause = (typeof ATTEMPT_CAUSES)[number];
export const ATTEMPT_CAUSES = [
  "first",
  "retry",
  "node-lost",
  "drain",
  "declined",
  "agent-fault",
  "out-of-memory",
] as const;

export type Attempt = RunFacts & {
  /** From `enforcementText`. Absent if the job specifies no limit, or if it is unknown. */
  readonly limits?: string | undefined;
  readonly id: AttemptId;
  readonly jobId: JobId;
  readonly number: number;
  readonly nodeId: NodeId;
  /** Log index of the assignment: grows with every attempt in the cluster. */
  readonly fence: Index;
  readonly state: AttemptState;
  readonly cause: AttemptCause;
  readonly assignedAt: UnixMillis;
  /** The memory that it reserved if its job has `memory_max`. Otherwise null: see the spec. */
  readonly memoryBytes: number | null;
  /** If it was assigned ahead of a free slot: `queued`, and `promoted` once it has a slot. */
  readonly ahead: "" | "queued" | "promoted";
  /** Its node is to decline it, unless it has started. */
  readonly isRecalled: boolean;
  /** No other machine could run the job, so its task outlives the lease (ADR-0141). */
  readonly isBound?: boolean | undefined;
};

/**
 * A spec as its canonical bytes, interned: equal specs share one record. Its accessors scan the
 * bytes, for code that reads a few fields of many jobs. `specOf` decodes all fields.
 */
export type SpecRecord = {
  readonly hash: string;
  readonly bytes: Uint8Array;
  /** `project=NAME`, or empty. */
  readonly project: string;
  /** The job's memory may grow, which replaces its spec. */
  readonly hasMemoryMax: boolean;
  readonly hasCallerEnv: boolean;
  /** The job has dependencies or a concurrency key, or is an array. */
  readonly relates: boolean;
  readonly hasUploads: boolean;
  readonly name: string;
  /** The jobs in `after`. */
  readonly dependencyIds: readonly JobId[];
  readonly placement: Placement;
  /** A number, or 1 for true; 0 if it is not set. */
  numberOf(field: SpecField): number;
  /** Copies of the field's texts or messages; none if it is not set. */
  valuesOf(field: SpecField): readonly Uint8Array[];
  /** The resources and node requirements of a job with this spec and owner. */
  demandOf(principal: string): Demand;
};

export type NodeRole = "server" | "worker";

/**
 * The desired role of a node in the Raft group, which the leader reconciles; `none` for a worker. A
 * leaving node is drained, then removed from the group, then forgotten.
 */
export type RaftRole = "voter" | "learner" | "leaving" | "none";

export type NodeRecord = {
  readonly id: NodeId;
  /** `NOBODY` for a worker node. */
  readonly peerId: PeerId;
  readonly seat: RaftRole;
  readonly storeId: string;
  readonly roles: readonly NodeRole[];
  readonly rpcAddress: string;
  readonly httpAddress: string;
  readonly liveness: "alive" | "lost";
  /** Null = accepts work. */
  readonly drain: DrainIntent | null;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly slots: number;
  readonly drivers: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly featureLevel: number;
  readonly version: string;
  /** False until the node has registered itself: initial members are recorded before they start. */
  readonly registered: boolean;
  /** A worker that may remove itself, and that the leader removes when it stays lost. */
  readonly isTemporary: boolean;
  /** When a temporary worker's lifetime ends; 0 = it has none. */
  readonly endsAt: number;
  /** A user has requested this server's vote, so the leader does not make it a standby. */
  readonly isPromoted?: boolean | undefined;
  /** The longer `keep-jobs` of a removed server. It applies until this server's own changes. */
  readonly adoptedKeepMillis?: number | undefined;
  /** The same for `backup-keep`. */
  readonly adoptedBackupKeep?: number | undefined;
  /** `user/NAME`, for a personal worker. It comes from the join token, and never changes. */
  readonly owner?: string | undefined;
  /** The registered instance was rejected as a copy. The next registration clears this. */
  readonly isCopy?: boolean | undefined;
  /** No user chose the deadline of its drain, so that stops only jobs that start again. */
  readonly hasDefaultDeadline?: boolean | undefined;
};

export type DrainIntent = {
  readonly startedAt: UnixMillis;
  readonly deadlineAt: UnixMillis;
  readonly message: string;
  readonly principal: string;
};

/** A permission to join. Only the holder of the token knows its secret. */
export type JoinToken = {
  readonly id: string;
  /** SHA-256 of the secret, lower-case hex. */
  readonly secretHash: string;
  readonly role: NodeRole;
  readonly createdAt: UnixMillis;
  readonly expiresAt: UnixMillis;
  readonly usesLeft: number;
  readonly revoked: boolean;
  readonly principal: string;
  /** Whether the workers that join with it are temporary. */
  readonly isTemporary: boolean;
  /** The worker that joins with it belongs to `principal`. */
  readonly isPersonal?: boolean | undefined;
  /** That user had the admin role, so her account holds a credential with it. */
  readonly isOwnerAdmin?: boolean | undefined;
};

/** A removed member, recorded so that its name is not reused. */
export type FormerNode = {
  readonly id: NodeId;
  readonly peerId: PeerId;
  readonly removedAt: UnixMillis;
  readonly principal: string;
};

/** A job with its sort key in the queue. */
export type QueuedJob = Job & { readonly queueKey: number };

/** Identifies a position in submission order on every node, even after the job is deleted. */
export type Submission = Pick<Job, "id" | "submittedIndex">;

export type JobCounts = Readonly<Record<JobState, number>>;
/** The cancelled jobs that were skipped. `jobs` does not include `elements`. */
export type SkippedCounts = { readonly jobs: number; readonly elements: number };

/** The read-only view of the replicated state. Only `apply` has write access. */
export interface ClusterView {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly featureLevel: number;
  readonly appliedIndex: Index;
  /** The latest `at` of an applied command: replicated time, which never decreases. */
  readonly appliedAt: UnixMillis;
  readonly counts: JobCounts;
  /** The subset of `counts` that are array elements. */
  readonly elementCounts: JobCounts;
  readonly tally: { readonly skipped: SkippedCounts; readonly futureElements: number };
  /** Grows whenever a record changes. Local to this process. */
  readonly changeCount: number;
  /** The reruns added since the last deletion, which starts a new list. For caches; not replicated. */
  readonly newReruns: readonly JobId[];
  /** Hex of the incremental state hash. */
  stateHash(): string;
  /**
   * The latest hash checkpoint, which the leader compares. Recent ones can be looked up by index.
   */
  readonly newestMark: StateMark;
  hashAt(index: Index): string | undefined;

  readonly jobs: ReadonlyMap<JobId, QueuedJob>;
  readonly nodes: ReadonlyMap<NodeId, NodeRecord>;
  /** Without personal workers, whose claims must decide nothing for other users (ADR-0125). */
  readonly commonNodes: ReadonlyMap<NodeId, NodeRecord>;
  /** In the order of the table. Code that runs for each call of a worker must not scan all nodes. */
  readonly servers: readonly NodeRecord[];
  /** A lower peer id that no node has was removed, and is never reused. */
  readonly nextPeerId: PeerId;
  readonly joinTokens: ReadonlyMap<string, JoinToken>;
  /** The most recently removed nodes, oldest first. */
  readonly formerNodes: ReadonlyMap<NodeId, FormerNode>;
  /** The tombstone of a deleted job. */
  expired(id: JobId): ExpiredJob | undefined;
  readonly expiredCount: number;
  readonly finishedJobs: Pick<FinishedJobs, "groups" | "of">;
  /** All of `finishedJobs`, one group after another. */
  finished(): IterableIterator<Job>;
  /** Current job counts per user. */
  readonly owners: Pick<JobOwners, "of" | "all" | "runningElements"> & {
    readonly turns: Pick<JobOwners["turns"], "newest" | "lastTurn">;
  };
  readonly waits: Pick<JobWaits, "forNodes" | "forItems" | "forApproval" | "overdue">;
  readonly blobs: Omit<BlobIndex, "note" | "noteJob">;
  /** The heap that the state needs once its jobs have run. It differs between nodes, so apply must not read it. */
  readonly storedBytes: number;
  attempt(id: AttemptId): Attempt | undefined;
  /** In order of their numbers; empty for a job never assigned. */
  attemptsOf(jobId: JobId): readonly Attempt[];
  /** The unfinished attempts on this node. */
  liveAttempts(nodeId: NodeId): readonly Attempt[];
  /** What the live attempts hold. Queued attempts hold nothing. */
  heldOn(nodeId: NodeId): Held;
  readonly slotQueues: Pick<SlotQueues, "on" | "queuedOn" | "hasQueued" | "awaitsRecall">;
  /** The records of any kind that has no dedicated accessor. */
  records<R extends SmallRecord>(kind: RecordKind<R>): ReadonlyMap<R["id"], R>;
  index<R extends SmallRecord, I>(kind: IndexedKind<R, I>): I;
  /** Pending jobs by priority, then submission order. Waiting time adds to the priority. */
  pending(): IterableIterator<QueuedJob>;
  /** Pending jobs that may start at `now`, in the same order. */
  ready(now: UnixMillis): IterableIterator<Job>;
  /** The ready jobs grouped by demand, for placement. */
  readyKinds(now: UnixMillis, only?: "oversubscribed"): ReadyKinds<QueuedJob>;
  countReady(now: UnixMillis): number;
  /** The number of ready jobs ahead of this job. */
  countAhead(id: JobId, now: UnixMillis): number;
  /** When the next backoff ends after `now`; null if no job is in backoff. */
  nextDueAt(now: UnixMillis): UnixMillis | null;
  /**
   * Jobs in reverse submission order. With `olderThan`, starts at the job before that one, even if
   * it was deleted. If its tombstone has expired too, jobs of the same entry may be repeated.
   */
  newestFirst(olderThan?: Submission): IterableIterator<Job>;
  /** The job's position in submission order: stable, and the same on every node. */
  orderOf(id: JobId): number;
  /** The job that currently holds this concurrency key. */
  keyHolder(key: string): JobId | null;
  /** An unfinished job that needs this job's files. A needed job is kept while capacity allows. */
  neededBy(job: Job, except?: ReadonlySet<JobId>): JobId | null;
  /** The jobs that are blocked until this one finishes, by `after` or by its concurrency key. */
  dependentsOf(id: JobId): readonly Job[];
  /** The element of an array with this index, while its record exists. */
  element(array: JobId, index: number): Job | undefined;
  /**
   * The direct reruns of this job, stored or deleted, and its elements that have any, in no
   * particular order. Only for `lineage`, which knows which of them count.
   */
  rerunIds(id: JobId): readonly JobId[];
  /** Whether a step that was submitted with this flow, or an element of one, is stored. */
  hasJobOfFlow(flowId: string): boolean;
  /** The stored jobs of a schedule's runs, including reruns. */
  scheduledJobs(schedule: ScheduleKey): JobsOfSchedule;
  readonly relations: Pick<JobRelations, "liveElements">;
  /** The rules of the upper floors, for the floors below them. */
  readonly upward: UpwardCalls;
  /** Jobs whose id starts with `prefix`, at most `limit`. */
  findByPrefix(prefix: string, limit: number): readonly Job[];
}
