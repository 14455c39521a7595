import type { AttemptId, Index, JobId, NodeId, PeerId, Term } from "../../engine/model/ids.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import type { ConfState, Message, SnapshotMeta, Status } from "../../engine/raft/types.ts";
import type { Applied } from "../../engine/replica/replica.ts";
import type { Plan } from "../../engine/scheduler/plan.ts";
import type { Schedule } from "../../engine/schedules/state/schedule.ts";
import type {
  AttemptState,
  ClusterView,
  Job,
  JobState,
  NodeRecord,
} from "../../engine/state/cluster-state.ts";
import type { SimDisk } from "./world/disk.ts";
import type { ChainedJob } from "./world/log-image.ts";

/** One node as the checkers see it: across crashes, with its disk. */
export type Member = {
  readonly peerId: PeerId;
  readonly nodeId: NodeId;
  /** Another one after the machine lost it whole. */
  readonly disk: SimDisk;
  /** The store id, as presented in a handshake. */
  readonly store: number;
  /** Its disk was lost while it voted: it must be removed, and its id never comes back. */
  readonly isLost: boolean;
  /** Counts the starts of its process. */
  readonly life: number;
  /** Raft's status after the last event in this life; null while the process is down. */
  readonly status: Status | null;
};

/** A task as the machine that runs it knows it. */
export type TaskEvent = {
  readonly nodeId: NodeId;
  readonly attemptId: AttemptId;
  readonly fence: number;
  readonly jobId: JobId;
  /** The spec that the task was started with. */
  readonly spec: JobSpec;
};

/**
 * A Raft property or job guarantee, as hooks that are called during the run. A hook throws
 * `PropertyViolated`, and costs O(1) unless noted otherwise.
 */
export type Checker = {
  readonly name: string;
  /** After every event that changed Raft's status, inside the process that runs it. */
  readonly onStatus?: (member: Member, status: Status, before: Status | null) => void;
  /** A persist job is about to change `member.disk.written`. */
  readonly onWrite?: (member: Member, job: ChainedJob) => void;
  /** `member.disk.durable` has changed. */
  readonly onDurable?: (member: Member) => void;
  readonly onSend?: (member: Member, message: Message) => void;
  readonly onBoot?: (member: Member) => void;
  readonly onApplied?: (member: Member, index: Index, chain: number) => void;
  /** A batch that some node has applied, and its view afterwards. */
  readonly onCommands?: (entries: readonly Applied[], view: ClusterView) => void;
  /** The state machine was swapped for the one of a snapshot. */
  readonly onRestored?: (member: Member, snapshot: SnapshotMeta) => void;
  readonly onStateHash?: (member: Member, index: Index, hash: string) => void;
  /** Called for every change in log order. `job` is the current record, unless it was deleted. */
  readonly onJobState?: (jobId: JobId, state: JobState, job: Job | undefined) => void;
  /** A client has submitted an id again, after as many later deletions as there are tombstones. */
  readonly onIdReused?: (jobId: JobId) => void;
  readonly onAttemptState?: (attemptId: AttemptId, state: AttemptState, view: ClusterView) => void;
  readonly onNodeChanged?: (node: NodeRecord) => void;
  /** The cluster's feature level has risen. `understood` is the level that each node registered. */
  readonly onLevelRaised?: (level: number, understood: readonly number[]) => void;
  /** A leader has made this plan from this view. `suspects` have been silent for too long. */
  readonly onPlan?: (plan: Plan, view: ClusterView, suspects: ReadonlySet<NodeId>) => void;
  /** A schedule as it is after a change, with its run records in `history`. */
  readonly onSchedule?: (schedule: Schedule) => void;
  readonly onTaskStarted?: (task: TaskEvent) => void;
  /** The task has exited, or its node was removed from the cluster and no promise covers it. */
  readonly onTaskEnded?: (task: TaskEvent) => void;
  /** A client received an acknowledgement that its proposal is committed at `index`. */
  readonly onAcked?: (index: Index, what: Acked) => void;
  /** A client is about to release a job that it holds. */
  readonly onReleasing?: (jobId: JobId) => void;
  /** A client is about to approve a job. */
  readonly onApproving?: (jobId: JobId) => void;
  /** The node that proposed this entry reports that another entry was committed at its index. */
  readonly onDropped?: (index: Index, term: Term) => void;
  /** A linearizable read that began at `begun` acked was answered as of `index`. */
  readonly onRead?: (acked: Index, index: Index) => void;
};

export type Acked =
  | { readonly kind: "entry" }
  | { readonly kind: "submitted"; readonly jobId: JobId }
  | { readonly kind: "cancelled"; readonly jobId: JobId }
  | { readonly kind: "approved" | "rejected"; readonly jobId: JobId }
  | { readonly kind: "held"; readonly jobId: JobId };

type Hook = Exclude<keyof Checker, "name">;

export class PropertyViolated extends Error {
  readonly property: string;

  constructor(property: string, detail: string) {
    super(`${property}: ${detail}`);
    this.property = property;
  }
}

/** Throws `PropertyViolated` unless `condition` holds. The detail is only built on failure. */
export function must(
  condition: boolean,
  property: string,
  detail: () => string,
): asserts condition {
  if (!condition) throw new PropertyViolated(property, detail());
}

/** Calls one hook of all checkers that have it, in their order. No hook takes more than three. */
export function broadcast<K extends Hook>(checkers: readonly Checker[], hook: K) {
  type Call = NonNullable<Checker[K]>;
  const calls = checkers.flatMap((checker) => {
    const call = checker[hook];
    return call === undefined ? [] : [call as (a: unknown, b: unknown, c: unknown) => void];
  });
  // Spelt out: this is called for every event, and spreading would cost more than most checkers.
  const all = (a: unknown, b: unknown, c: unknown): void => {
    for (const call of calls) call(a, b, c);
  };
  return all as (...args: Parameters<Call>) => void;
}

/** Every member so far, by peer id from 1. The list grows during the run. */
export type Membership = readonly Member[];

/** A disk that is known to be lost or damaged is a loss that a quorum can bear: it does not lead. */
function holds(members: Membership, peer: PeerId, index: Index, chain: number | null): boolean {
  const member = members[peer - 1];
  if (member === undefined) return false;
  const { isLost, disk } = member;
  return isLost || disk.mayHaveLost(index) || disk.durable.holds(index, chain);
}

const halvesOf = ({ voters, votersOutgoing }: ConfState): readonly (readonly PeerId[])[] =>
  votersOutgoing.length === 0 ? [voters] : [voters, votersOutgoing];

/** The log that ends in `chain` at `index` is durable on a quorum of each half. O(nodes) */
export const isOnQuorum = (
  members: Membership,
  conf: ConfState,
  entry: { readonly index: Index; readonly chain: number | null },
): boolean =>
  halvesOf(conf).every((half) => {
    const copies = half.filter((peer) => holds(members, peer, entry.index, entry.chain)).length;
    return copies * 2 > half.length;
  });

/** Whether the members that lack the entry durably could elect a leader on their own. O(nodes) */
export const canElectWithout = (
  members: Membership,
  conf: ConfState,
  entry: { readonly index: Index; readonly chain: number | null },
): boolean =>
  halvesOf(conf).every((half) => {
    const copies = half.filter((peer) => holds(members, peer, entry.index, entry.chain)).length;
    return (half.length - copies) * 2 > half.length;
  });

export const isNewLeader = (status: Status, before: Status | null): boolean =>
  status.role === "leader" && (before?.role !== "leader" || before.term !== status.term);

export const describeAt = (term: Term, index: Index): string => `index ${index} of term ${term}`;
