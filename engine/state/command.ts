import type { AttemptId, Index, JobId, NodeId, PeerId, UnixMillis } from "../model/ids.ts";
import type { RunFacts } from "../model/run-facts.ts";
import type { UserRole } from "./access/user.ts";
import type { AttemptCause, JobState, NodeRole, RaftRole } from "./cluster-state.ts";
import type { ScheduleCommand, ScheduleRejection } from "./schedules/schedule-command.ts";
import type { ExpiryRule } from "./store/expired-jobs.ts";

/**
 * One log entry. Every value that is not a function of the state is chosen before the log and
 * travels here: ids, times, who asked.
 */
export type Command = {
  /** The feature level that introduced this command or changed its meaning. */
  readonly level: number;
  readonly at: UnixMillis;
  readonly principal: string;
  readonly body: CommandBody;
};

export type CommandBody =
  | {
      readonly kind: "submit-jobs";
      readonly jobs: readonly SubmittedJob[];
      /** An administrator's: they may have every secret. */
      readonly mayUseAll?: true;
    }
  | {
      readonly kind: "submit-flow";
      readonly flow: SubmittedFlow;
      readonly mayUseAll: boolean;
    }
  | { readonly kind: "cancel-job"; readonly jobId: JobId }
  | { readonly kind: "hold-job"; readonly jobId: JobId }
  | { readonly kind: "release-job"; readonly jobId: JobId }
  | { readonly kind: "drop-dead-letters"; readonly jobIds: readonly JobId[] }
  /** Those whom they were for know, or cannot be told. */
  | { readonly kind: "drop-notices"; readonly ids: readonly string[] }
  | {
      readonly kind: "collect-jobs";
      readonly jobIds: readonly JobId[];
      /** `request`: elements of an array that somebody removes. */
      readonly rule: ExpiryRule;
    }
  | { readonly kind: "remove-job"; readonly jobId: JobId }
  | { readonly kind: "assign-attempts"; readonly assignments: readonly Assignment[] }
  | { readonly kind: "report-attempts"; readonly reports: readonly AttemptReport[] }
  | { readonly kind: "register-node"; readonly node: RegisterNode }
  | { readonly kind: "mark-node"; readonly nodeId: NodeId; readonly liveness: "alive" | "lost" }
  | {
      readonly kind: "drain-node";
      readonly nodeId: NodeId;
      readonly deadlineMillis: number;
      readonly message: string;
    }
  | { readonly kind: "undrain-node"; readonly nodeId: NodeId }
  | { readonly kind: "raise-feature-level"; readonly featureLevel: number }
  | {
      readonly kind: "create-join-token";
      readonly tokenId: string;
      readonly secretHash: string;
      readonly role: NodeRole;
      readonly lifetimeMillis: number;
      readonly uses: number;
    }
  | { readonly kind: "revoke-join-token"; readonly tokenId: string }
  | {
      readonly kind: "redeem-join-token";
      readonly tokenId: string;
      readonly secretHash: string;
      readonly node: JoiningNode;
    }
  | { readonly kind: "set-seat"; readonly nodeId: NodeId; readonly seat: AssignableRaftRole }
  | { readonly kind: "leave-node"; readonly nodeId: NodeId; readonly deadlineMillis: number }
  | { readonly kind: "forget-node"; readonly nodeId: NodeId }
  /** Empty and null: as it was. */
  | {
      readonly kind: "set-user";
      readonly name: string;
      readonly role: UserRole | "";
      readonly disabled: boolean | null;
    }
  | { readonly kind: "remove-user"; readonly name: string }
  | {
      readonly kind: "add-credential";
      readonly credentialId: string;
      readonly user: string;
      readonly role: UserRole;
      readonly note: string;
      readonly expiresAt: UnixMillis;
    }
  | {
      readonly kind: "revoke-credential";
      readonly credentialId: string;
      /** Of one that was never listed. */
      readonly expiresAt: UnixMillis;
    }
  /** 0: no limit; with all three 0 the quota goes. */
  | {
      readonly kind: "set-quota";
      readonly user: string;
      readonly running: number;
      readonly jobs: number;
      readonly share: number;
    }
  /** Follows a change of members, so that the change is final once this is committed. */
  | {
      readonly kind: "note-members";
      readonly voters: readonly PeerId[];
      readonly learners: readonly PeerId[];
    }
  | {
      readonly kind: "set-secret";
      readonly name: string;
      /** See `secrets/secret.ts`: the clear value never comes here. */
      readonly sealed: string;
      readonly sealedBy: string;
      /** Empty: as before, or who sets it. */
      readonly users: readonly string[];
      readonly mayChangeAny: boolean;
    }
  | { readonly kind: "remove-secret"; readonly name: string; readonly mayChangeAny: boolean }
  | { readonly kind: "put-template"; readonly name: string; readonly definition: string }
  | { readonly kind: "remove-template"; readonly name: string }
  | ScheduleCommand
  | {
      readonly kind: "reseal-secret";
      readonly name: string;
      readonly sealed: string;
      readonly sealedBy: string;
      /** The sealed text that it replaces: a value that was set meanwhile stays. */
      readonly was: string;
    };

/** A seat that people give; the other two come with joining and leaving. */
export type AssignableRaftRole = Extract<RaftRole, "voter" | "learner">;

export type SubmittedJob = {
  readonly jobId: JobId;
  readonly spec: Uint8Array;
  /** Names of those in the spec; absent: it has none, as nearly all. */
  readonly secrets?: readonly string[];
  /** The job that it is another try of. */
  readonly rerunOf?: JobId;
};

/** Jobs that come in together or not at all. Each stands behind those that it waits for. */
export type SubmittedFlow = {
  readonly flowId: string;
  readonly name: string;
  readonly jobs: readonly (SubmittedJob & { readonly name: string })[];
};

export type Assignment = {
  readonly jobId: JobId;
  readonly number: number;
  readonly nodeId: NodeId;
  readonly cause: AttemptCause;
};

export type AttemptReport = RunFacts & {
  readonly attemptId: AttemptId;
  readonly nodeId: NodeId;
  readonly fence: Index;
  readonly phase: "starting" | "running" | "exited" | "declined";
};

export type RegisterNode = {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly storeId: string;
  readonly roles: readonly NodeRole[];
  readonly rpcAddress: string;
  readonly httpAddress: string;
  readonly cpuMillis: number;
  readonly memoryBytes: number;
  readonly slots: number;
  readonly drivers: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  readonly featureLevel: number;
  readonly version: string;
};

/** A node that asks to come in. Its ids are chosen at apply; `storeId` makes asking again safe. */
export type JoiningNode = {
  /** Empty = the cluster chooses. */
  readonly name: NodeId | "";
  readonly storeId: string;
  readonly rpcAddress: string;
  readonly httpAddress: string;
  readonly seat: AssignableRaftRole;
  readonly featureLevel: number;
  readonly version: string;
};

/** What apply answers the proposer; one outcome per submitted job, one for every other command. */
export type Outcome =
  | { readonly kind: "ok"; readonly index: Index; readonly existed: boolean }
  | { readonly kind: "refused"; readonly rejection: Rejection };

export type Rejection =
  /** The id of a job or flow belongs to another user. */
  | { readonly kind: "id-taken"; readonly id: string }
  | { readonly kind: "job-conflict"; readonly jobId: JobId }
  | { readonly kind: "unknown-job"; readonly jobId: JobId }
  | {
      readonly kind: "already-over";
      readonly jobId: JobId;
      readonly state: string;
      readonly exitCode: number | null;
    }
  /** Nobody can hold what runs, nor release what is not held. */
  | { readonly kind: "not-waiting"; readonly jobId: JobId; readonly state: JobState }
  | { readonly kind: "key-taken"; readonly key: string; readonly jobId: JobId }
  | { readonly kind: "not-over"; readonly jobId: JobId; readonly state: JobState }
  /** Its files are for a job that is not over. */
  | { readonly kind: "still-needed"; readonly jobId: JobId; readonly by: JobId }
  | { readonly kind: "unknown-node"; readonly nodeId: NodeId }
  | { readonly kind: "wrong-store"; readonly nodeId: NodeId }
  | { readonly kind: "not-draining"; readonly nodeId: NodeId }
  /** On its way out: nothing of it can be taken back. */
  | { readonly kind: "leaving"; readonly nodeId: NodeId }
  | { readonly kind: "not-leaving"; readonly nodeId: NodeId }
  /** It may still run tasks: it must drain, or be lost, first. */
  | { readonly kind: "still-working"; readonly nodeId: NodeId }
  | { readonly kind: "not-a-server"; readonly nodeId: NodeId }
  | { readonly kind: "name-taken"; readonly nodeId: NodeId }
  | { readonly kind: "removed-node"; readonly nodeId: NodeId }
  | { readonly kind: "too-many-tokens"; readonly limit: number }
  | {
      readonly kind: "bad-token";
      readonly why: "unknown" | "expired" | "used-up" | "revoked" | "wrong-secret";
    }
  | { readonly kind: "unknown-user"; readonly name: string }
  | { readonly kind: "too-many-users"; readonly limit: number }
  | { readonly kind: "too-many-credentials"; readonly limit: number }
  /** Their record says so since the command was on its way. */
  | { readonly kind: "not-an-admin"; readonly name: string }
  | { readonly kind: "last-admin"; readonly name: string }
  | { readonly kind: "queue-full"; readonly limit: number }
  | { readonly kind: "over-quota"; readonly principal: string; readonly limit: number }
  | { readonly kind: "too-many-quotas"; readonly limit: number }
  | { readonly kind: "too-many-secrets"; readonly limit: number }
  | { readonly kind: "unknown-secret"; readonly name: string }
  | { readonly kind: "not-your-secret"; readonly name: string }
  | { readonly kind: "secret-of-others"; readonly name: string }
  /** Decided by the API: which user has sent an upload is not in the replicated state. */
  | { readonly kind: "not-your-upload"; readonly hash: string }
  | { readonly kind: "too-many-templates" }
  | { readonly kind: "unknown-template"; readonly name: string }
  | ScheduleRejection
  | { readonly kind: "feature-level"; readonly featureLevel: number };

/** The founding state of a cluster: what the snapshot at index 1 holds. */
export type Bootstrap = {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly at: UnixMillis;
  /** What all founders understand; absent: the first level. */
  readonly featureLevel?: number;
  readonly members: readonly {
    readonly nodeId: NodeId;
    readonly peerId: PeerId;
    readonly storeId: string;
    readonly rpcAddress: string;
    readonly httpAddress: string;
  }[];
};
