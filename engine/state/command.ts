import type { AttemptId, Index, JobId, NodeId, PeerId, UnixMillis } from "../model/ids.ts";
import type { RunFacts } from "../model/jobs/run-facts.ts";
import type { AttemptCause, NodeRole, RaftRole } from "./cluster-state.ts";
import type { RerunCause } from "./jobs/rerun-fields.ts";

/**
 * One log entry. Every value that is not a function of the state (ids, times, the caller) is chosen
 * before the entry is proposed and is carried here.
 */
export type Command = {
  /** The cluster's feature level when the command was proposed. */
  readonly level: number;
  readonly at: UnixMillis;
  readonly principal: string;
  /** The member who called, if `principal` is a team. */
  readonly by?: string | undefined;
  readonly body: CommandBody;
};

/**
 * `command-table.ts` and `rejection-table.ts` each add the type of their table here. The unions below
 * thus cover every floor, although this file imports none of the upper ones.
 */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be extended from another file
export interface Tables {}

export type CommandBody = Parameters<Tables["commands"][keyof Tables["commands"]]["describe"]>[0];

/** The roles that an operator can assign. The others result from joining and leaving. */
export type AssignableRaftRole = Extract<RaftRole, "voter" | "learner">;

export type SubmittedJob = {
  readonly jobId: JobId;
  readonly spec: Uint8Array;
  /** The names of the secrets in the spec; absent if it has none. */
  readonly secrets?: readonly string[];
  /** The job that this one reruns. */
  readonly rerunOf?: JobId;
  /** Absent = `request`. */
  readonly rerunCause?: RerunCause;
};

export type Assignment = {
  readonly jobId: JobId;
  readonly number: number;
  readonly nodeId: NodeId;
  readonly cause: AttemptCause;
  /** The attempt takes no free slot, but waits for the slot of a job with the same slot key. */
  readonly isAhead?: boolean;
  /** The memory that the plan assumed, if the job's memory has grown. */
  readonly grownMemoryBytes?: number | undefined;
  /** No other machine could run the job. */
  readonly isBound?: boolean | undefined;
};

export type AttemptReport = RunFacts & {
  readonly attemptId: AttemptId;
  readonly nodeId: NodeId;
  readonly fence: Index;
  readonly phase: "starting" | "running" | "exited" | "declined";
  /** Added by the leader to an out-of-memory kill: the most that a node can give the job. */
  readonly memoryAvailableBytes?: number | undefined;
  /** For the leader, which checks that the artifacts can be kept. */
  readonly artifactBytes?: number | undefined;
  /** The result of a job with `carry`, as a variable holds it. */
  readonly carriedResult?: string | undefined;
  /** The command exited with 0, so the exit code is nl's own and cannot mean `empty_on_exit`. */
  readonly isOverruled?: boolean | undefined;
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
  /** The rest of a temporary worker's lifetime. */
  readonly timeLeftMillis?: number | undefined;
};

/** A node that requests to join. Its ids are chosen at apply; `storeId` makes a retry safe. */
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

/** The result for the proposer: one outcome per submitted job, one for any other command. */
export type Outcome =
  | { readonly kind: "ok"; readonly index: Index; readonly existed: boolean }
  | { readonly kind: "refused"; readonly rejection: Rejection };

export type Rejection = {
  [Kind in keyof Tables["rejections"]]: { readonly kind: Kind } & Fields<
    Tables["rejections"][Kind]
  >;
}[keyof Tables["rejections"]];

type Fields<Row> = Row extends (fields: infer Taken) => unknown ? Taken : never;

/** The initial state of a cluster: the contents of the snapshot at index 1. */
export type Bootstrap = {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly at: UnixMillis;
  /** The level that all initial members support. Defaults to `OLDEST_LEVEL`. */
  readonly featureLevel?: number;
  readonly members: readonly {
    readonly nodeId: NodeId;
    readonly peerId: PeerId;
    readonly storeId: string;
    readonly rpcAddress: string;
    readonly httpAddress: string;
  }[];
};
