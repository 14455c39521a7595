import type { ClusterStatus, SavedPiece } from "../../proto/gen/nl/v1/cluster.ts";
import type {
  ArtifactPiece,
  Job,
  ListJobsRequest,
  OutputChunk,
  ReadArtifactsRequest,
  ReadOutputRequest,
} from "../../proto/gen/nl/v1/jobs.ts";
import type { Node } from "../../proto/gen/nl/v1/nodes.ts";
import type { Secret } from "../../proto/gen/nl/v1/secrets.ts";
import type { ClusterEvent } from "../../proto/gen/nl/v1/watch.ts";
import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { JobId } from "../model/ids.ts";
import type { SubmittedSpec } from "../model/job-fields/spec-defaults.ts";
import type { AccessCalls } from "./calls/access.ts";
import type { ClusterCalls } from "./calls/cluster.ts";
import type { FlowCalls } from "./calls/flows.ts";
import type { JobCalls } from "./calls/jobs.ts";
import type { MaintenanceCalls } from "./calls/maintenance.ts";
import type { MemberCalls } from "./calls/members.ts";
import type { QuotaCalls } from "./calls/quotas.ts";
import type { ScheduleCalls } from "./calls/schedules.ts";
import type { SecretCalls } from "./calls/secrets.ts";
import type { TemplateCalls } from "./calls/templates.ts";

export type { Credential, User } from "../../proto/gen/nl/v1/access.ts";
export type {
  ClusterStatus,
  ListMembersResponse,
  LogEntry,
  Member,
  PeerStatus,
  SavedPiece,
  SavedSnapshot,
} from "../../proto/gen/nl/v1/cluster.ts";
export type { FlowInfo, FlowStep } from "../../proto/gen/nl/v1/flows.ts";
export type { ArtifactPiece, Attempt, Job, OutputChunk } from "../../proto/gen/nl/v1/jobs.ts";
export type { Node } from "../../proto/gen/nl/v1/nodes.ts";
export type { QueuedJob } from "../../proto/gen/nl/v1/queue.ts";
export type { Schedule, ScheduleFiring } from "../../proto/gen/nl/v1/schedules.ts";
export type { QuotaInfo, UsageOfDay } from "../../proto/gen/nl/v1/shares.ts";
export type { Template } from "../../proto/gen/nl/v1/templates.ts";
export type { ClusterEvent } from "../../proto/gen/nl/v1/watch.ts";
export type { Secret };

export type Answer<T> = Promise<Result<T, NlError>>;

/** Which jobs a list has, and which part of it is asked for; what is not said is everything. */
export type JobSelection = Partial<ListJobsRequest>;

export type Submission = { readonly jobId: JobId; readonly spec: SubmittedSpec };

/** A program that runs in the place of a running job. */
export type ProgramBeside = {
  readonly jobId: string;
  readonly command: readonly string[];
  /** Null: it has none, and its streams stay apart. */
  readonly terminal: {
    readonly size: () => { readonly columns: number; readonly rows: number };
    readonly onResize: (changed: () => void) => void;
  } | null;
  readonly input: AsyncIterable<Uint8Array>;
  readonly onOutput: (stream: "stdout" | "stderr", data: Uint8Array) => void | Promise<void>;
  /** Ends the program. */
  readonly signal: AbortSignal;
};

/**
 * The one way to talk to a cluster: knows a list of addresses, remembers who answered, tries the
 * others, and repeats what is safe to repeat (a submission with the same id, a cancel, a read) for
 * at most the request timeout.
 */
export interface Client
  extends AccessCalls,
    ClusterCalls,
    FlowCalls,
    JobCalls,
    MaintenanceCalls,
    MemberCalls,
    QuotaCalls,
    ScheduleCalls,
    SecretCalls,
    TemplateCalls {
  /** Answers once the job is over, however long that takes, or when `signal` aborts. */
  waitJob(idOrPrefix: string, signal: AbortSignal): Answer<Job>;
  /**
   * Any number of jobs, by their whole ids, as they end: without their specs. Ends when all are over or
   * `signal` aborts, or with an error.
   */
  waitJobs(
    ids: readonly string[],
    signal: AbortSignal,
  ): AsyncIterable<Result<readonly Job[], NlError>>;
  /**
   * The bytes of an attempt, in order, without gaps or repeats: goes on at the same offset through
   * another node when one dies. Ends after the last chunk, or with an error.
   */
  readOutput(
    request: Partial<ReadOutputRequest> & { readonly jobId: string },
    signal: AbortSignal,
  ): AsyncIterable<Result<OutputChunk, NlError>>;
  /** The files that a job has left, each in its chunks. Ends after the last one, or with an error. */
  readArtifacts(
    request: ReadArtifactsRequest,
    signal: AbortSignal,
  ): AsyncIterable<Result<ArtifactPiece, NlError>>;
  /**
   * A snapshot of everything that was acked before the call: first what it is, then its bytes. Ends
   * after the last one, or with an error.
   */
  saveSnapshot(signal: AbortSignal): AsyncIterable<Result<SavedPiece, NlError>>;
  watch(request: WatchOptions, onEvent: (event: WatchEvent) => void): Watching;
  close(): void;
}

export type WatchOptions = {
  readonly jobs: boolean;
  readonly nodes: boolean;
  readonly status: boolean;
  /** Empty = all jobs. */
  readonly jobId: string;
  readonly finishedLimit: number;
  /** True: every change comes as an event of its own as well. */
  readonly events?: boolean;
  /** True: an array is one row, and its elements are left out. */
  readonly wholeArrays?: boolean;
  /** Only the elements of this array. */
  readonly array?: string;
};

/** A running watch. It reconnects to other nodes by itself, and resumes where it was. */
export type Watching = {
  stop(): void;
  /** Gives up the current connection and tries the next address now. */
  reconnect(): void;
};

export type WatchEvent =
  | { readonly kind: "connecting"; readonly address: string }
  | {
      readonly kind: "attached";
      readonly address: string;
      readonly nodeId: string;
      readonly clusterName: string;
      /** True: what was shown before still holds, deltas follow. False: a snapshot follows. */
      readonly resumed: boolean;
    }
  | {
      readonly kind: "snapshot";
      readonly jobs: readonly Job[];
      readonly nodes: readonly Node[];
      /** The first frame of a snapshot replaces what was known. */
      readonly first: boolean;
      readonly done: boolean;
      readonly totalJobs: number;
    }
  | {
      readonly kind: "delta";
      readonly jobs: readonly Job[];
      readonly nodes: readonly Node[];
      readonly removedJobs: readonly string[];
      readonly removedNodes: readonly string[];
      readonly events: readonly ClusterEvent[];
    }
  | { readonly kind: "status"; readonly status: ClusterStatus }
  /** Round trip of the stream's own ping, in milliseconds. */
  | { readonly kind: "alive"; readonly roundTripMillis: number }
  | { readonly kind: "lost"; readonly reason: string; readonly retryInMillis: number }
  /** Not allowed, or not the cluster this client belongs to: there is no point in trying again. */
  | { readonly kind: "refused"; readonly error: NlError };
