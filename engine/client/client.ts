import type {
  CreateLoginResponse,
  CreateTokenResponse,
  IssueCertificateRequest,
  IssueCertificateResponse,
  ListCredentialsResponse,
  ListUsersResponse,
  WhoAmIResponse,
} from "../../proto/gen/nl/v1/access.ts";
import type {
  ClusterStatus,
  CreateJoinTokenResponse,
  ListLogResponse,
  ListMembersResponse,
  SavedPiece,
  TransferLeaderResponse,
} from "../../proto/gen/nl/v1/cluster.ts";
import type {
  GetFlowResponse,
  ListFlowsResponse,
  SubmitFlowResponse,
} from "../../proto/gen/nl/v1/flows.ts";
import type {
  ArtifactPiece,
  CancelJobResponse,
  DropDeadLettersResponse,
  GetJobResponse,
  HoldJobResponse,
  Job,
  ListJobsRequest,
  ListJobsResponse,
  OutputChunk,
  PutUploadRequest,
  PutUploadResponse,
  ReadArtifactsRequest,
  ReadOutputRequest,
  RemoveJobResponse,
  SignalJobResponse,
  SubmitJobResponse,
  SubmitOutcome,
  WriteInputRequest,
  WriteInputResponse,
} from "../../proto/gen/nl/v1/jobs.ts";
import type { ListNodesResponse, Node } from "../../proto/gen/nl/v1/nodes.ts";
import type { ExplainJobResponse, ListQueueResponse } from "../../proto/gen/nl/v1/queue.ts";
import type {
  ListSecretsResponse,
  Secret,
  SetSecretResponse,
} from "../../proto/gen/nl/v1/secrets.ts";
import type {
  ListQuotasResponse,
  ListUsageRequest,
  ListUsageResponse,
  SetQuotaRequest,
  SetQuotaResponse,
} from "../../proto/gen/nl/v1/shares.ts";
import type {
  ReloadSettingsResponse,
  RenewNodeResponse,
  RotateAuthorityResponse,
} from "../../proto/gen/nl/v1/upkeep.ts";
import type { ClusterEvent } from "../../proto/gen/nl/v1/watch.ts";
import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";
import type { JobId } from "../model/ids.ts";
import type { SubmittedSpec } from "../model/job-fields/spec-defaults.ts";
import type { ScheduleCalls } from "./calls/schedules.ts";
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
export interface Client extends ScheduleCalls, TemplateCalls {
  submitJob(submission: Submission): Answer<SubmitJobResponse>;
  /** Outcomes in the order of the submissions. */
  submitJobs(submissions: readonly Submission[]): Answer<readonly SubmitOutcome[]>;
  /** `idOrPrefix`: a whole id, or a unique prefix of four or more characters. */
  getJob(idOrPrefix: string, options?: { readonly stale?: boolean }): Answer<GetJobResponse>;
  listJobs(selection: JobSelection): Answer<ListJobsResponse>;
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
  cancelJob(idOrPrefix: string): Answer<CancelJobResponse>;
  /** HUP, USR1 … to the program of a job that runs. Sent once: two are not the same as one. */
  signalJob(idOrPrefix: string, signal: string): Answer<SignalJobResponse>;
  /** Runs a program beside a running job; answers its exit code. */
  runProgram(program: ProgramBeside): Answer<number>;
  /** What waits stays where it is, until it is released. */
  holdJob(idOrPrefix: string): Answer<HoldJobResponse>;
  releaseJob(idOrPrefix: string): Answer<HoldJobResponse>;
  /** The same again, or with another spec; `newJobId` makes repeating it safe. */
  rerunJob(request: {
    readonly jobId: string;
    readonly newJobId: JobId;
    readonly spec: SubmittedSpec | null;
    /** Of an array: the elements that did not complete. */
    readonly onlyFailed: boolean;
  }): Answer<SubmitJobResponse>;
  dropDeadLetters(jobIds: readonly string[]): Answer<DropDeadLettersResponse>;
  /** Jobs that name one another in `after`: all of them or none. */
  submitFlow(flow: {
    readonly flowId: JobId;
    readonly name: string;
    readonly jobs: readonly { readonly name: string; readonly spec: SubmittedSpec }[];
  }): Answer<SubmitFlowResponse>;
  listUsage(request: ListUsageRequest): Answer<ListUsageResponse>;
  listQuotas(): Answer<ListQuotasResponse>;
  setQuota(request: SetQuotaRequest): Answer<SetQuotaResponse>;
  listFlows(name: string): Answer<ListFlowsResponse>;
  /** By id, its beginning, or name. */
  getFlow(flow: string): Answer<GetFlowResponse>;
  rerunFlow(request: {
    readonly flow: string;
    readonly newFlowId: JobId;
    readonly onlyFailed: boolean;
  }): Answer<SubmitFlowResponse>;
  /** A chunk of a directory that goes along with jobs: the answer says where the next one begins. */
  putUpload(chunk: PutUploadRequest): Answer<PutUploadResponse>;
  /** Of a job that is over, its record and its output. */
  removeJob(idOrPrefix: string): Answer<RemoveJobResponse>;
  /**
   * A chunk of the standard input of an interactive job; at most 1 MiB. The answer says where the next
   * one begins: the same bytes again when the job was not ready for them.
   */
  writeInput(chunk: WriteInputRequest, signal: AbortSignal): Answer<WriteInputResponse>;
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
   * What waits, in the order in which it starts; `limit` 0: the first hundred. `cursor`: that of the
   * page before.
   */
  listQueue(limit: number, cursor?: string): Answer<ListQueueResponse>;
  explainJob(jobId: string): Answer<ExplainJobResponse>;

  listNodes(options?: { readonly stale?: boolean }): Answer<ListNodesResponse>;
  drainNode(request: {
    readonly nodeId: string;
    readonly deadlineMillis: number;
    readonly message: string;
  }): Answer<{ readonly index: number }>;
  undrainNode(nodeId: string): Answer<{ readonly index: number }>;

  getStatus(): Answer<ClusterStatus>;
  /** `to` empty: the most caught-up follower. */
  transferLeader(to: string): Answer<TransferLeaderResponse>;
  /**
   * A snapshot of everything that was acked before the call: first what it is, then its bytes. Ends
   * after the last one, or with an error.
   */
  saveSnapshot(signal: AbortSignal): AsyncIterable<Result<SavedPiece, NlError>>;
  listLog(request: {
    readonly startIndex: number;
    readonly limit: number;
  }): Answer<ListLogResponse>;

  listMembers(): Answer<ListMembersResponse>;
  /** `lifetimeMillis` and `uses` 0: an hour, once. */
  createJoinToken(request: {
    readonly lifetimeMillis: number;
    readonly uses: number;
    /** `server` when not given. */
    readonly role?: "server" | "worker";
  }): Answer<CreateJoinTokenResponse>;
  revokeJoinToken(tokenId: string): Answer<{ readonly index: number }>;
  promoteMember(nodeId: string): Answer<{ readonly index: number }>;
  removeMember(request: {
    readonly nodeId: string;
    readonly deadlineMillis: number;
  }): Answer<{ readonly index: number }>;

  /** Empty: for who asks, with their own role. `lifetimeMillis` 0: 12 hours. */
  createToken(request: {
    readonly user: string;
    readonly role: string;
    readonly lifetimeMillis: number;
    readonly note?: string;
  }): Answer<CreateTokenResponse>;
  /** Where a browser is let in, once. */
  createLogin(): Answer<CreateLoginResponse>;
  whoAmI(): Answer<WhoAmIResponse>;
  issueCertificate(request: IssueCertificateRequest): Answer<IssueCertificateResponse>;
  /** For who asks, by the certificate that they show. */
  renewCertificate(requestPem: string): Answer<IssueCertificateResponse>;
  /** Tokens and certificates: one's own, an administrator's all. */
  listCredentials(): Answer<ListCredentialsResponse>;
  /** `id`: `token/ID` or `certificate/SERIAL`. */
  revokeCredential(id: string): Answer<{ readonly index: number }>;
  listUsers(): Answer<ListUsersResponse>;
  /** `role` empty, `disabled` absent: as it was. */
  setUser(request: {
    readonly name: string;
    readonly role: string;
    readonly disabled?: boolean;
  }): Answer<{ readonly index: number }>;
  removeUser(name: string): Answer<{ readonly index: number }>;

  /** It has a new key and certificate, and goes on serving. */
  renewNode(nodeId: string): Answer<RenewNodeResponse>;
  /** It reads its file again. What is wrong there is said, and changes nothing. */
  reloadSettings(nodeId: string): Answer<ReloadSettingsResponse>;
  /** First without, later with `finish`: the old authority is dropped then. */
  rotateAuthority(request: { readonly finish: boolean }): Answer<RotateAuthorityResponse>;

  /** `users` empty: as before, or who asks. */
  setSecret(request: {
    readonly name: string;
    readonly value: Uint8Array;
    readonly users: readonly string[];
  }): Answer<SetSecretResponse>;
  listSecrets(): Answer<ListSecretsResponse>;
  removeSecret(name: string): Answer<{ readonly index: number }>;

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
