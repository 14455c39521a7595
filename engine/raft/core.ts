import { type Index, NOBODY, type PeerId, type Term } from "../model/ids.ts";
import { bootCommit, bootConf, bootHardState, type PendingConf } from "./boot-state.ts";
import { copyPlain } from "./copy-plain.ts";
import { type LogImage, RaftLog } from "./log.ts";
import type { Options } from "./options.ts";
import { ZERO } from "./positions.ts";
import type { Progress } from "./progress.ts";
import type {
  Boot,
  ConfState,
  Effects,
  Entry,
  HardState,
  Message,
  Role,
  RoleChange,
  Seq,
  Session,
  SnapshotMeta,
  TraceName,
} from "./types.ts";

/** A read waiting for the leader's confirmation. `from` is this node for its own clients. */
export type WaitingRead = { readonly from: PeerId; readonly ctx: number };

export type ReadState = {
  /**
   * The latest heartbeat round. It increases across terms for the life of the process, so an old
   * reply can never confirm a read (P4).
   */
  seq: number;
  /** The rounds at the last quorum check and at the one before it. */
  checkedSeq: number;
  oldSeq: number;
  /** Reads requested since the last `take`, or before this term's first commit. */
  queued: WaitingRead[];
  /** Reads waiting for heartbeat round `seq`, to be answered with `index`. */
  rounds: { readonly seq: number; readonly index: Index; readonly reads: readonly WaitingRead[] }[];
  /** On a follower: reads forwarded to the leader, with the tick at which they were sent. */
  forwarded: { readonly ctx: number; readonly tick: number }[];
};

export type TransferState = {
  /** While set, proposals are rejected. NOBODY = no transfer. */
  target: PeerId;
  /** A transfer target whose outcome is still to be reported after this node stepped down. */
  watched: PeerId;
  deadline: number;
};

export type PersistState = {
  seq: Seq;
  /** Last job that must be synced: what a gated message waits for. */
  syncSeq: Seq;
  persisted: Seq;
  /** The next job records that the log is repaired. */
  isRepair: boolean;
  handedOut: HardState;
  /**
   * Outstanding jobs with fsync, oldest first, with the tick at which they were issued. On a leader,
   * `overtakenTick` is the first at which another member had stored what the leader has not.
   */
  underWay: { readonly seq: Seq; readonly tick: number; readonly overtakenTick?: number }[];
  /** Held until the job they depend on is durable (contract 5). */
  gated: { readonly seq: Seq; readonly message: Message }[];
  /** As above, but the job is not built yet. */
  gatedByNext: Message[];
  /** A received snapshot that is being written to the log store. */
  install: { readonly snapshot: SnapshotMeta; seq: Seq | null } | null;
};

export type ApplyState = {
  /** Last entry handed out. */
  handedOut: Index;
  /** If not 0, no entry is handed out until the state machine is restored to this index. */
  restoring: Index;
  fetchId: number;
  fetched: readonly Entry[] | null;
};

/** Set when the log at boot lacked data that the node had made durable (contract 16). */
export type DamageState = {
  /** The first session seen in this leader's term; replies in it carry `lost`. */
  lostTerm: Term;
  lostSession: Session;
  /** The commit index reported in a newer session. The log is repaired once durable up to it. */
  wholeAt: Index;
};

export type Outbox = {
  messages: Message[];
  sendSnapshots: Effects["sendSnapshots"][number][];
  fetches: Effects["fetch"][number][];
  reads: Effects["reads"][number][];
  dropped: Effects["dropped"][number][];
  restore: SnapshotMeta | null;
  transfers: Effects["transfers"][number][];
  conf: ConfState | null;
  truncateLogBefore: Index;
  lastRole: RoleChange;
};

/** Entries this node proposed while leading `term`, not yet known to be committed or lost. */
export type OwnProposals = { readonly term: Term; first: Index; last: Index };

/** The whole state of one Raft node. Mutated in place, by the functions of this directory only. */
export type Core = {
  readonly id: PeerId;
  readonly options: Options;
  readonly log: RaftLog;
  role: Role;
  term: Term;
  votedFor: PeerId;
  leader: PeerId;
  commit: Index;
  applied: Index;
  /** An append in this term has shown that the log matches the leader's up to this index. */
  verified: Index;

  /** Active since the commit of its entry. */
  conf: ConfState;
  /** The index of that entry, if this node saw it commit. */
  confIndex: Index;
  /** Configuration entries of the log that are not committed. */
  pendingConfs: PendingConf[];
  ownProposals: OwnProposals[];

  tickCount: number;
  electionElapsed: number;
  heartbeatElapsed: number;
  /** Drawn lazily; null until first needed. */
  electionJitter: number | null;

  /** On a node that never campaigns: a candidate that it rejected for having a shorter log. */
  standsFor: PeerId;

  votes: Map<PeerId, boolean>;
  /** A candidate leads only once its own vote is on its disk (contract 4). */
  ownVoteDurable: boolean;

  progress: Map<PeerId, Progress>;
  lastSession: Session;
  /** Last index before this leader's own first entry. */
  electionIndex: Index;
  uncommittedBytes: number;
  heartbeatDue: boolean;
  lastFetchId: number;

  readonly reads: ReadState;
  readonly transfer: TransferState;
  readonly persist: PersistState;
  readonly apply: ApplyState;
  damage: DamageState | null;
  /** The newest snapshot this node can send. */
  snapshot: SnapshotMeta | null;
  readonly out: Outbox;

  /** Created once: the commit rule runs on every acknowledgement. */
  readonly matchOf: (id: PeerId) => number;
  readonly readAckOf: (id: PeerId) => number;
};

const NO_TERM = 0 as Term;

export function createCore(options: Options, boot: Boot): Core {
  const log = RaftLog.fromBoot(boot);
  const hardState = bootHardState(boot, log.lastTerm);
  const commit = bootCommit(boot, log.lastIndex);
  return withLookups({
    id: options.id,
    options,
    log,
    role: "follower",
    term: hardState.term,
    votedFor: hardState.votedFor,
    leader: NOBODY,
    commit,
    applied: boot.applied,
    verified: commit,
    ...bootConf(boot, commit),
    confIndex: ZERO,
    ownProposals: [],
    tickCount: 0,
    electionElapsed: 0,
    heartbeatElapsed: 0,
    electionJitter: null,
    standsFor: NOBODY,
    votes: new Map(),
    ownVoteDurable: false,
    progress: new Map(),
    lastSession: 0,
    electionIndex: ZERO,
    uncommittedBytes: 0,
    heartbeatDue: false,
    lastFetchId: 0,
    reads: { seq: 0, checkedSeq: 0, oldSeq: 0, queued: [], rounds: [], forwarded: [] },
    transfer: { target: NOBODY, watched: NOBODY, deadline: 0 },
    persist: createPersistState(boot.hardState ?? { ...hardState, commit }),
    apply: { handedOut: boot.applied, restoring: ZERO, fetchId: 0, fetched: null },
    damage: boot.damaged ? { lostTerm: NO_TERM, lostSession: 0, wholeAt: ZERO } : null,
    snapshot: boot.snapshot,
    out: createOutbox({ role: "follower", term: hardState.term, leader: NOBODY }),
  });
}

/** A node's complete state except its options, as plain data that shares nothing with the node. */
export type CoreImage = Omit<Core, "options" | "log" | "matchOf" | "readAckOf"> & {
  readonly log: LogImage;
};

export function imageOf({ options, log, matchOf, readAckOf, ...fields }: Core): CoreImage {
  return { ...copyPlain(fields), log: log.image() };
}

/** Recreates a node that behaves identically given the same inputs. */
export function coreFromImage(options: Options, image: CoreImage): Core {
  const { log, ...fields } = image;
  return withLookups({ ...copyPlain(fields), options, log: RaftLog.fromImage(log) });
}

function withLookups(fields: Omit<Core, "matchOf" | "readAckOf">): Core {
  const core: Core = {
    ...fields,
    matchOf: (id) => (id === core.id ? core.log.durable : (core.progress.get(id)?.match ?? 0)),
    readAckOf: (id) => (id === core.id ? core.reads.seq : (core.progress.get(id)?.readAck ?? 0)),
  };
  return core;
}

const createPersistState = (handedOut: HardState): PersistState => ({
  seq: 0,
  syncSeq: 0,
  persisted: 0,
  isRepair: false,
  handedOut,
  underWay: [],
  gated: [],
  gatedByNext: [],
  install: null,
});

const createOutbox = (lastRole: RoleChange): Outbox => ({
  messages: [],
  sendSnapshots: [],
  fetches: [],
  reads: [],
  dropped: [],
  restore: null,
  transfers: [],
  conf: null,
  truncateLogBefore: ZERO,
  lastRole,
});

/** Sends at once: the message promises nothing that is not on disk. */
export function send(core: Core, message: Message): void {
  core.out.messages.push(message);
}

/** Sends once all state that the message depends on is durable (contract 5). */
export function sendWhenDurable(core: Core, message: Message): void {
  const held = core.persist.gatedByNext;
  const last = held.at(-1);
  // Of several acknowledgements waiting for one job, only the highest is needed.
  if (
    last?.kind === "append-reply" &&
    message.kind === "append-reply" &&
    last.to === message.to &&
    last.session === message.session &&
    last.index <= message.index
  ) {
    held.pop();
  }
  held.push(message);
}

export function trace(core: Core, name: TraceName, message: Message | null = null): void {
  core.options.trace?.({
    name,
    id: core.id,
    term: core.term,
    votedFor: core.votedFor,
    commit: core.commit,
    durable: core.log.durable,
    lastIndex: core.log.lastIndex,
    role: core.role,
    message,
  });
}
