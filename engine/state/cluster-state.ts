import type { AttemptId, Index, JobId, NodeId, PeerId, UnixMillis } from "../model/ids.ts";
import type { RunFacts } from "../model/run-facts.ts";
import type { JobLinks } from "./jobs/job-fields.ts";
import type { StateMark } from "./snapshot/state-marks.ts";
import type { Demand } from "./store/demand.ts";
import type { ExpiredJob } from "./store/expired-jobs.ts";
import type { JobOwners } from "./store/job-owners.ts";
import type { Held } from "./store/live-attempts.ts";
import type { ReadyKinds } from "./store/pending-queue.ts";
import type { RecordKind, SmallRecord } from "./store/record-kind.ts";

export type JobState = "pending" | "assigned" | "running" | "completed" | "failed" | "cancelled";

/** Why a job is in its state; empty = nothing to add. Lower case on every surface. */
export type JobReason =
  | ""
  | "queued"
  | "backoff"
  /** Somebody keeps it from starting. */
  | "held"
  /** It waits for other jobs. */
  | "blocked"
  | "cancelling"
  | "exit-code"
  | "signal"
  | "timeout"
  | "start-timeout"
  | "oom-killed"
  | "killed"
  | "output-limit"
  | "not-started"
  | "no-docker"
  | "no-image"
  | "node-lost"
  | "agent-fault"
  | "lost-too-often"
  /** What it waited for ended in another way than it needs. */
  | "dependency"
  /** Some elements of the array did not complete. */
  | "elements";

/**
 * One job. Flat and replaced, never mutated, so that a snapshot can walk the state while it
 * changes. Absent times and codes are null; absent words are empty.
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
  /** Null: it stands alone. */
  readonly links: JobLinks | null;
};

/** What a job has once it was assigned for the first time, or ended. */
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

export type AttemptCause = "first" | "retry" | "node-lost" | "drain" | "declined" | "agent-fault";

export type Attempt = RunFacts & {
  readonly id: AttemptId;
  readonly jobId: JobId;
  readonly number: number;
  readonly nodeId: NodeId;
  /** Log index of the assignment: grows with every attempt in the cluster. */
  readonly fence: Index;
  readonly state: AttemptState;
  readonly cause: AttemptCause;
  readonly assignedAt: UnixMillis;
};

/** A spec as its canonical bytes, interned: equal specs share one record. */
export type SpecRecord = {
  readonly hash: string;
  readonly bytes: Uint8Array;
  /** `project=NAME`, or empty. */
  readonly project: string;
  /** What a job of this user with this spec asks of its node. */
  demandOf(principal: string): Demand;
};

export type NodeRole = "server" | "worker";

/**
 * What a node shall be in the Raft group, which the leader brings about; `none` for a worker. Who
 * leaves drains first, then loses its seat, then is forgotten.
 */
export type RaftRole = "voter" | "learner" | "leaving" | "none";

export type NodeRecord = {
  readonly id: NodeId;
  /** NOBODY for a node that is only a worker. */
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
  /** False until the node has registered itself: founding members are known before they live. */
  readonly registered: boolean;
};

export type DrainIntent = {
  readonly startedAt: UnixMillis;
  readonly deadlineAt: UnixMillis;
  readonly message: string;
  readonly principal: string;
};

/** A permission to join. The secret itself is known to whoever carries the token, to nobody else. */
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
};

/** Who was a member and is not any more: remembered so that the name does not come back. */
export type FormerNode = {
  readonly id: NodeId;
  readonly peerId: PeerId;
  readonly removedAt: UnixMillis;
  readonly principal: string;
};

/** With its place in the queue of this node. */
export type QueuedJob = Job & { readonly queueKey: number };

/** Names a job in the order of submission, on every node, also when it is gone. */
export type Submission = Pick<Job, "id" | "submittedIndex">;

export type JobCounts = Readonly<Record<JobState, number>>;

/** What the rest of nl may see of the replicated state; only `apply` holds the writable one. */
export interface ClusterView {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly featureLevel: number;
  readonly appliedIndex: Index;
  /** The newest `at` of an applied command: replicated time, never going back. */
  readonly appliedAt: UnixMillis;
  readonly counts: JobCounts;
  /** Those of `counts` that are elements of arrays. */
  readonly elementCounts: JobCounts;
  /** Hex of the incremental state hash. */
  stateHash(): string;
  /** What the leader compares, and the hash at an earlier one, unless that is too long ago. */
  readonly newestMark: StateMark;
  hashAt(index: Index): string | undefined;

  readonly jobs: ReadonlyMap<JobId, Job>;
  readonly nodes: ReadonlyMap<NodeId, NodeRecord>;
  /** Peer ids below it that no node has were removed, and never come back. */
  readonly nextPeerId: PeerId;
  readonly joinTokens: ReadonlyMap<string, JoinToken>;
  /** The newest of those who left, oldest first. */
  readonly formerNodes: ReadonlyMap<NodeId, FormerNode>;
  /** What is remembered of a job whose record has gone. */
  expired(id: JobId): ExpiredJob | undefined;
  /** Jobs that are over, mostly the first to end first: those of a snapshot come as submitted. */
  finished(): IterableIterator<Job>;
  /** How many jobs each user has just now. */
  readonly owners: Pick<JobOwners, "of" | "all">;
  /** All specs of the jobs that are there, each different one once. */
  readonly specBytes: number;
  attempt(id: AttemptId): Attempt | undefined;
  /** In order of their numbers; empty for a job never assigned. */
  attemptsOf(jobId: JobId): readonly Attempt[];
  /** Attempts of this node that are not over. */
  liveAttempts(nodeId: NodeId): readonly Attempt[];
  heldOn(nodeId: NodeId): Held;
  /** Of the kinds that have no name of their own here. */
  records<R extends SmallRecord>(kind: RecordKind<R>): ReadonlyMap<R["id"], R>;
  /** Pending jobs by priority, then submit order; long waiting counts like priority. */
  pending(): IterableIterator<QueuedJob>;
  /** Pending jobs that may start at `now`, in the same order. */
  ready(now: UnixMillis): IterableIterator<Job>;
  /** The same by what they ask for: what placement reads. */
  readyKinds(now: UnixMillis): ReadyKinds<QueuedJob>;
  /** How many of them come before this job. */
  countAhead(id: JobId, now: UnixMillis): number;
  /** When the next job's backoff ends after `now`; null when none waits for a time. */
  nextDueAt(now: UnixMillis): UnixMillis | null;
  /**
   * Newest first by submission; with `olderThan` from the job before that one on, also when that
   * one has gone. Only when it is not even remembered, others of its entry may come once more.
   */
  newestFirst(olderThan?: Submission): IterableIterator<Job>;
  /** Its place in the order of submission: the same on every node, and for as long as it is there. */
  orderOf(id: JobId): number;
  /** The one job that may run with this key of `concurrency` just now. */
  keyHolder(key: string): JobId | null;
  /** A job that is not over and gets the files of this one, which so stays while there is room. */
  neededBy(job: Job): JobId | null;
  /** The element of an array with this index, while its record exists. */
  element(array: JobId, index: number): Job | undefined;
  /** Jobs that are another try of this one, oldest first. */
  rerunsOf(id: JobId): readonly Job[];
  /** Jobs that have such another try; they may have gone. */
  reranJobs(): Iterable<JobId>;
  /** Jobs whose id starts with `prefix`, at most `limit`. */
  findByPrefix(prefix: string, limit: number): readonly Job[];
}
