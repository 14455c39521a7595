import type { Result } from "../lib/result.ts";
import type { Index, NodeId, PeerId, Term, UnixMillis } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { LogStore, StorageError } from "../platform/log-store.ts";
import type { Logger } from "../platform/logger.ts";
import type { Platform } from "../platform/ports.ts";
import type { SnapshotLink } from "../platform/snapshot-link.ts";
import type { SnapshotStore } from "../platform/snapshot-store.ts";
import type { Transport } from "../platform/transport.ts";
import type {
  Boot,
  ConfOp,
  ConfState,
  Entry,
  Raft,
  RaftConfig,
  Role,
  Status,
  TraceEvent,
  TransferOutcome,
} from "../raft/types.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Command, Outcome } from "../state/command.ts";
import type { Fact } from "../state/fact.ts";
import type { LatencyView } from "./latencies.ts";
import type { StrayClock } from "./log-time.ts";
import type { HeldSnapshot, HoldFailure } from "./snapshots/snapshot-holds.ts";

/** The Raft status that higher layers need. */
export type { ConfOp, ConfState, Entry, TransferOutcome } from "../raft/types.ts";

export type ReplicaOptions = {
  readonly nodeId: NodeId;
  readonly peerId: PeerId;
  readonly clusterId: string;
  readonly tickMillis: number;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  /**
   * If false, the node leads only after a transfer, or briefly so that another node can take over.
   */
  readonly campaigns?: boolean;
  /** A starting node does not campaign until this is true, or until it has had a leader. */
  readonly mayCampaign?: () => boolean;
  /** Proposals waiting to enter the log; drained every turn. */
  readonly maxWaitingProposals: number;
  /** After this timeout a proposal is answered `indefinite`: it may still commit. */
  readonly commitWaitMillis: number;
  readonly snapshots: SnapshotPolicy;
  /** Creates the core, for example with recording. */
  readonly createRaft?: (config: RaftConfig, boot: Boot) => Raft;
  /** Every state transition of the core, for the simulator and replay. */
  readonly trace?: (event: TraceEvent) => void;
  readonly platform: Platform & {
    readonly logStore: LogStore;
    readonly snapshots: SnapshotStore;
    readonly snapshotLink: SnapshotLink;
    readonly transport: Transport;
    readonly logger: Logger;
  };
};

/** When a snapshot is made, and how much of the log stays behind it. */
export type SnapshotPolicy = {
  /**
   * A snapshot is due at whichever limit is reached first; null for the default (`isSnapshotDue`).
   */
  readonly entries: number | null;
  readonly logBytes: number | null;
  /**
   * Entries kept behind the snapshot, so that a slightly lagging member needs no snapshot. Limited
   * to about 128 MiB.
   */
  readonly keepEntries: number;
  /** The most state to read per slice; a time limit applies too. */
  readonly recordsPerSlice: number;
};

export type ProposeFailure =
  | { readonly kind: "not-leader"; readonly leader: PeerId }
  /** Had no effect: the inbox, the uncommitted bytes or the apply lag are at their limit. */
  | { readonly kind: "overloaded" }
  | { readonly kind: "too-large" }
  /** Had no effect: leadership is being transferred. Retry on the new leader. */
  | { readonly kind: "transferring"; readonly leader: PeerId }
  /** Had no effect: a later leader's entry overwrote it, or the feature level lacks its command. */
  | { readonly kind: "dropped" }
  /** The outcome is unknown: the entry may still commit. */
  | { readonly kind: "indefinite" }
  | { readonly kind: "stopped" };

/** Why a membership change failed; `indefinite` and `dropped` are as for proposals. */
export type MembershipFailure =
  | Exclude<ProposeFailure, { kind: "too-large" }>
  /** Another change is under way, or this leader has not committed an entry of its own term. */
  | { readonly kind: "conf-pending" }
  /** Invalid for the current configuration, which is joint or would be left without voters. */
  | { readonly kind: "conf-invalid" }
  /** The new voter is too far behind and would delay every commit (P18). */
  | { readonly kind: "learner-behind" }
  /** A leader never demotes or removes itself; it must transfer leadership first. */
  | { readonly kind: "own-seat" };

export type Applied = {
  readonly index: Index;
  readonly term: Term;
  readonly outcomes: readonly Outcome[];
  /** Null for an entry without one. */
  readonly command: Command | null;
};

export type ReplicaStatus = {
  readonly raft: Status;
  readonly role: Role;
  readonly leader: PeerId;
  /** True once the leader's own no-op is applied here and nothing stops apply. */
  readonly ready: boolean;
  /** Why this node stopped applying entries (unknown command, storage failure …). */
  readonly stopped: string;
  /** On the leader: voters whose clocks disagree with a quorum. */
  readonly strayClocks: readonly StrayClock[];
  /** On the leader: no majority of the clocks agrees, so whatever depends on the time must wait. */
  readonly areClocksSplit: boolean;
};

export type RoleEvent = { readonly role: Role; readonly term: Term; readonly leader: PeerId };

/** Listeners are called on the replica's own turn, after apply, in index order. */
export type ReplicaListener = {
  /** Called for every applied entry, before `onFacts`. Some entries repeat after a restart. */
  readonly onApplied?: (applied: readonly Applied[]) => void;
  /** Called after every applied batch, even one without facts, for callers waiting for an index. */
  readonly onFacts?: (facts: readonly Fact[], view: ClusterView) => void;
  /**
   * A snapshot has replaced the state. Any row may have changed, no facts are emitted, and earlier
   * views are stale.
   */
  readonly onRestored?: (view: ClusterView) => void;
  readonly onRole?: (event: RoleEvent) => void;
  /** Another configuration of the Raft group is active. */
  readonly onConf?: (conf: ConfState) => void;
  /** The leader's own no-op has been applied, so leader duties may start or restart. */
  readonly onLeading?: (term: Term) => void;
  readonly onStopped?: (reason: string, error: StorageError | null, isRemoved: boolean) => void;
};

/**
 * Drives one Raft node: one inbox for messages, ticks, finished writes and proposals; per turn it
 * steps, takes the effects, persists and sends in parallel, applies, answers.
 */
export interface Replica {
  /** Loads the log and the snapshot it begins with, then joins its peers. */
  start(done: (result: Result<void, StorageError>) => void): void;
  /** Closes the store. With `handOver`, first transfers leadership, waiting at most 1 s. */
  stop(options: { readonly handOver: boolean }, done: () => void): void;

  /** The current view. A snapshot from the leader replaces it, so keep it for one response only. */
  readonly view: ClusterView;
  /** Stamps level, time and principal, proposes, and answers after commit and apply. */
  propose(proposal: Omit<Command, "level" | "at">, done: Done<Applied, ProposeFailure>): void;
  /** On the leader: the cluster time, used to stamp new entries. It never decreases. */
  time(): UnixMillis;
  /** The time by the servers' clocks, for calendars. After a correction it is before `time`. */
  clockTime(): UnixMillis;
  /** How far the cluster time is ahead of all clocks; 0 if that is within the allowed skew. */
  timeAheadMillis(): number;
  /** False when a proposal would be rejected as overloaded. */
  hasCapacity(): boolean;
  /** Calls back once when there is capacity again, for streams that pause instead of failing. */
  whenCapacity(callback: () => void): void;

  /**
   * Linearizable read: completes once everything acknowledged before the call is applied here.
   * Callers that can wait a few hundred milliseconds share the regular heartbeats.
   */
  readBarrier(
    done: Done<Index, "no-leader" | "timed-out" | "stopped">,
    options?: { readonly canWait: boolean },
  ): void;

  /** Candidates to succeed this leader, best first; empty on any other node. */
  successors(): readonly PeerId[];
  transferLeader(to: PeerId, done: Done<Term, TransferOutcome | "not-leader">): void;
  /**
   * Changes the Raft group, through a joint configuration when there is more than one operation.
   * Completes with the index of a later entry once the change is irreversible (contract 18).
   */
  changeMembership(changes: readonly ConfOp[], done: Done<Index, MembershipFailure>): void;
  listen(listener: ReplicaListener): () => void;
  status(): ReplicaStatus;
  /** Latencies over the last one to two minutes. */
  latencies(): LatencyView;
  /** Log entries in [lo, hi) that are still kept. */
  entries(lo: Index, hi: Index, done: Done<readonly Entry[] | "compacted", StorageError>): void;
  /**
   * Returns a local snapshot that covers at least index `atLeast`, creating one if the newest does
   * not. It is not deleted until it is released.
   */
  holdSnapshot(atLeast: Index, done: Done<HeldSnapshot, HoldFailure>): void;
}
