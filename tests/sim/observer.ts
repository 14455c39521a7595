import type { AttemptId, Index, JobId, NodeId, PeerId, Term } from "../../engine/model/ids.ts";
import { LIMITS } from "../../engine/model/limits.ts";
import type { Message, SnapshotMeta, Status } from "../../engine/raft/types.ts";
import type { Applied } from "../../engine/replica/replica.ts";
import type { Plan } from "../../engine/scheduler/plan.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import type {
  Attempt,
  AttemptState,
  ClusterView,
  Job,
  JobState,
  NodeRecord,
} from "../../engine/state/cluster-state.ts";
import type { Fact } from "../../engine/state/fact.ts";
import { isElement } from "../../engine/state/jobs/job-kinds.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { firingsOf } from "../../engine/state/testing/test-schedule.ts";
import {
  type Acked,
  broadcast,
  type Checker,
  isNewLeader,
  type Member,
  type Membership,
  type TaskEvent,
} from "./checker.ts";
import { noCoverage } from "./coverage.ts";
import { describeConf, describeMessage } from "./describe-message.ts";
import type { Fault } from "./fault.ts";
import { countAhead } from "./node/queue-coverage.ts";
import { isSameStatus } from "./same-status.ts";
import { type DiskProfile, SimDisk } from "./world/disk.ts";
import type { DiskBacking } from "./world/disk-backing.ts";
import { BOOTSTRAP_CHAIN, type SnapshotChains } from "./world/log-image.ts";
import { mixInto, SimRandom } from "./world/sim-random.ts";
import type { VirtualTime } from "./world/virtual-time.ts";

type Watched = { -readonly [K in keyof Member]: Member[K] };

/**
 * Observes Raft at the ports of every node, calls the checkers, and computes the hash that shows
 * whether two runs were identical.
 */
export class Observer {
  readonly members: Membership;
  readonly coverage = noCoverage();
  readonly strikes: { readonly n: number; readonly fault: Fault }[] = [];
  readonly #watched: Watched[] = [];
  readonly #seed: number;
  readonly #disk: DiskProfile;
  readonly #backingOf: (peer: PeerId) => DiskBacking | null;
  readonly #chains: SnapshotChains;
  readonly #time: VirtualTime;
  readonly #trace: ((line: string) => void) | null;
  #hash = 0;
  #ackedIndex = 0 as Index;
  /** For each deleted job, the number of deletions up to its own. */
  readonly #deletions = new Map<JobId, number>();
  readonly #running = new Map<AttemptId, TaskEvent>();
  #factsSeenTo = 0 as Index;
  #checkers: readonly Checker[] = [];
  #call: Calls = callsOf([]);

  constructor(options: {
    readonly seed: number;
    readonly time: VirtualTime;
    readonly nodeCount: number;
    readonly disk: DiskProfile;
    readonly bootstrap: SnapshotMeta;
    readonly backingOf?: (peer: PeerId) => DiskBacking | null;
    readonly trace: ((line: string) => void) | null;
  }) {
    this.#time = options.time;
    this.#trace = options.trace;
    this.#seed = options.seed;
    this.#disk = options.disk;
    this.#backingOf = options.backingOf ?? (() => null);
    this.#chains = new Map([[options.bootstrap.id, BOOTSTRAP_CHAIN]]);
    this.members = this.#watched;
    for (let i = 0; i < options.nodeCount; i++) this.addMember(options.bootstrap);
  }

  /** One more node: a founder, or with null one that has an empty disk. */
  addMember(bootstrap: SnapshotMeta | null): Member {
    const peerId = (this.#watched.length + 1) as PeerId;
    const member: Watched = {
      peerId,
      nodeId: `n${peerId}` as NodeId,
      disk: this.#newDisk(peerId, 1, bootstrap),
      store: 1,
      isLost: false,
      life: 0,
      status: null,
    };
    this.#watched.push(member);
    return member;
  }

  /** The machine of a node that is down gets an empty disk; `isLost`: while it was a voter. */
  wiped(peer: PeerId, isLost: boolean): void {
    const member = this.#of(peer);
    member.store += 1;
    member.disk = this.#newDisk(peer, member.store, null);
    member.isLost ||= isLost;
    this.coverage.wiped += 1;
    this.traceLine(() => `${member.nodeId} loses its whole disk`);
  }

  get hash(): number {
    return this.#hash;
  }

  /** The highest index that was acknowledged to a client. */
  get ackedIndex(): Index {
    return this.#ackedIndex;
  }

  use(checkers: readonly Checker[]): void {
    this.#checkers = checkers;
    this.#call = callsOf(checkers);
  }

  add(checker: Checker): void {
    this.use([...this.#checkers, checker]);
  }

  booted(peer: PeerId): void {
    const member = this.#of(peer);
    member.life += 1;
    member.status = null;
    this.traceLine(() => `${member.nodeId} starts, life ${member.life}`);
    this.#call.onBoot(member);
  }

  crashed(peer: PeerId, how: string): void {
    const member = this.#of(peer);
    member.status = null;
    this.coverage.crashes += 1;
    const torn = member.disk.tornCount;
    member.disk.crash();
    if (member.disk.tornCount > torn) this.coverage.torn += 1;
    this.traceLine(
      () => `${member.nodeId} ${how}; its disk keeps ${member.disk.durable.lastIndex}`,
    );
  }

  /** After every event inside a process that runs Raft. */
  turned(peer: PeerId, status: Status): void {
    const member = this.#of(peer);
    const before = member.status;
    member.status = status;
    this.coverage.events += 1;
    this.#fold(peer, status.term, status.commit, status.lastIndex, status.role.length);
    if (before !== null && isSameStatus(before, status)) return;
    if (isNewLeader(status, before)) this.coverage.elections += 1;
    if (this.#trace !== null) this.#traceChange(member, status, before);
    this.#call.onStatus(member, status, before);
  }

  sent(message: Message): void {
    this.coverage.messages += 1;
    if (message.kind === "append-reply" && message.lost) this.coverage.reopenedSessions += 1;
    this.#fold(message.from, message.to, message.term, message.kind.length, 0);
    if (this.#trace !== null && message.kind !== "heartbeat" && message.kind !== "heartbeat-reply")
      this.traceLine(() => describeMessage(message));
    this.#call.onSend(this.#of(message.from), message);
  }

  /** Entries of the written log, from after `from` up to `to`. */
  applied(peer: PeerId, from: Index, to: Index): void {
    const { written } = this.#of(peer).disk;
    for (let index = from + 1; index <= to; index++) {
      this.appliedOne(peer, index as Index, written.chainAt(index) ?? 0);
    }
  }

  /** `chain`: of the log at `index`, when it was handed out to be applied. */
  appliedOne(peer: PeerId, index: Index, chain: number): void {
    this.#call.onApplied(this.#of(peer), index, chain);
  }

  /** A batch of one node, and its view afterwards. */
  commands(entries: readonly Applied[], view: ClusterView): void {
    this.#call.onCommands(entries, view);
  }

  restored(peer: PeerId, snapshot: SnapshotMeta): void {
    this.coverage.restores += 1;
    this.traceLine(() => `n${peer} restores snapshot ${snapshot.id}`);
    this.#call.onRestored(this.#of(peer), snapshot);
  }

  /** The hash of a node's state machine. */
  stateHash(peer: PeerId, index: Index, hash: string): void {
    this.#call.onStateHash(this.#of(peer), index, hash);
  }

  acked(index: Index, what: Acked): void {
    this.coverage.acked += 1;
    if (index > this.#ackedIndex) this.#ackedIndex = index;
    if (what.kind === "held") this.coverage.held += 1;
    this.#call.onAcked(index, what);
  }

  approving(jobId: JobId): void {
    this.#call.onApproving(jobId);
  }

  releasing(jobId: JobId): void {
    this.#call.onReleasing(jobId);
  }

  /**
   * A node has applied a batch. Its facts are reported once, for the first node that applies it.
   */
  facts(peer: PeerId, facts: readonly Fact[], view: ClusterView): void {
    this.stateHash(peer, view.appliedIndex, view.stateHash());
    const seenTo = this.#factsSeenTo;
    if (view.appliedIndex <= seenTo) return;
    this.#factsSeenTo = view.appliedIndex;
    for (const fact of facts) if (fact.index > seenTo) this.#fact(fact, view);
  }

  planned(plan: Plan, view: ClusterView, suspects: ReadonlySet<NodeId>): void {
    this.#call.onPlan(plan, view, suspects);
  }

  taskStarted(task: TaskEvent): void {
    this.traceLine(() => `${task.nodeId} runs ${task.attemptId}, fence ${task.fence}`);
    this.#fold(task.fence, 1, 0, 0, 0);
    this.#running.set(task.attemptId, task);
    this.#call.onTaskStarted(task);
  }

  taskEnded(task: TaskEvent): void {
    this.traceLine(() => `${task.nodeId} has ended ${task.attemptId}`);
    this.#fold(task.fence, 2, 0, 0, 0);
    if (this.#running.delete(task.attemptId)) this.#call.onTaskEnded(task);
  }

  dropped(index: Index, term: Term): void {
    this.coverage.dropped += 1;
    this.#call.onDropped(index, term);
  }

  read(acked: Index, index: Index): void {
    this.coverage.reads += 1;
    this.#call.onRead(acked, index);
  }

  /** The nemesis strikes, for the n-th time. */
  struck(n: number, fault: Fault): void {
    this.strikes.push({ n, fault });
    this.coverage[fault] += 1;
  }

  met(what: "doubled" | "overtaken"): void {
    this.coverage[what] += 1;
  }

  /** One line of the readable trace, built only if tracing is on. */
  traceLine(line: () => string): void {
    this.#trace?.(`${this.#time.now.toFixed(1).padStart(9)} ${line()}`);
  }

  fold(...values: readonly number[]): void {
    for (const value of values) this.#hash = mixInto(this.#hash, value);
  }

  #fact(fact: Fact, view: ClusterView): void {
    switch (fact.kind) {
      case "job-changed":
        this.#jobChanged(fact.jobId, fact.state, view.jobs.get(fact.jobId));
        return;
      case "job-removed":
        this.traceLine(() => `job ${fact.jobId} removed`);
        this.coverage.collected += 1;
        this.#deletions.set(fact.jobId, this.coverage.collected);
        return;
      case "attempt-changed":
        this.traceLine(() => `attempt ${fact.attemptId} on ${fact.nodeId} ${fact.state}`);
        this.#count(view.attempt(fact.attemptId), fact.state, view);
        if (fact.state === "lost" && !view.nodes.has(fact.nodeId)) this.#abandon(fact.attemptId);
        this.#call.onAttemptState(fact.attemptId, fact.state, view);
        return;
      case "attempt-recalled":
        this.traceLine(() => `attempt ${fact.attemptId} is recalled`);
        this.coverage.recalled += 1;
        return;
      case "node-changed":
        this.#nodeChanged(view.nodes.get(fact.nodeId));
        return;
      case "node-removed":
        this.traceLine(() => `node ${fact.nodeId} removed`);
        return;
      case "feature-level-raised":
        this.traceLine(() => `the feature level is ${fact.featureLevel}`);
        this.coverage.levelRises += 1;
        this.#call.onLevelRaised(
          fact.featureLevel,
          [...view.nodes.values()].map(({ featureLevel }) => featureLevel),
        );
        return;
      case "record-changed":
        if (fact.recordKind === SCHEDULE.name) this.#scheduleChanged(fact.id, view);
        return;
      case "members-changed":
      case "join-token-changed":
      case "stale-ignored":
        return;
    }
  }

  #jobChanged(jobId: JobId, state: JobState, job: Job | undefined): void {
    this.traceLine(() => `job ${jobId} ${state} ${job?.reason ?? ""}`);
    if (state === "completed" || state === "failed") this.coverage.finished += 1;
    if (state === "cancelled") this.coverage.cancelled += 1;
    const isGivenUp = job?.reason === "dependency" || job?.reason === "skipped";
    if (state !== "pending" && isGivenUp) this.coverage.givenUp += 1;
    if (state === "assigned" && job !== undefined) {
      if (isElement(job)) this.coverage.elements += 1;
      else if (specOf(job.spec).after.length > 0) this.coverage.followed += 1;
    }
    this.#noteReuse(jobId, job);
    this.#call.onJobState(jobId, state, job);
  }

  #noteReuse(jobId: JobId, job: Job | undefined): void {
    // A schedule must not depend on tombstones to start a run once.
    if (job?.scheduled !== null) return;
    const deletion = this.#deletions.get(jobId);
    if (deletion === undefined || this.coverage.collected - deletion < LIMITS.tombstones) return;
    this.#deletions.delete(jobId);
    this.#call.onIdReused(jobId);
  }

  #scheduleChanged(name: string, view: ClusterView): void {
    const schedule = view.records(SCHEDULE).get(name);
    const history = firingsOf(view, name);
    const last = history.at(-1);
    if (schedule === undefined || last === undefined) return;
    this.traceLine(
      () => `schedule ${name} ${last.outcome} ${last.instant} ${last.jobIds.join(" ")}`,
    );
    if (last.outcome === "started") this.coverage.fired += 1;
    this.#call.onSchedule({ ...schedule, history });
  }

  /** A task that outlives the lease may outlive the removal of its node: the operator vouches for it. */
  #abandon(attemptId: AttemptId): void {
    const task = this.#running.get(attemptId);
    if (task !== undefined) this.taskEnded(task);
  }

  /** The view shows the attempt after the whole batch, so `state` may be an earlier one. */
  #count(attempt: Attempt | undefined, state: AttemptState, view: ClusterView): void {
    if (attempt === undefined) return;
    if (state === "assigned" && attempt.cause === "node-lost") this.coverage.reruns += 1;
    countAhead(this.coverage, { ...attempt, state }, view);
  }

  #nodeChanged(node: NodeRecord | undefined): void {
    if (node === undefined) return;
    const isDraining = node.drain === null ? "" : "draining";
    this.traceLine(() => `node ${node.id} is ${node.liveness} ${isDraining}`);
    if (node.liveness === "lost") this.coverage.lostNodes += 1;
    if (node.drain !== null) this.coverage.drains += 1;
    this.#call.onNodeChanged(node);
  }

  #of(peer: PeerId): Watched {
    const member = this.#watched[peer - 1];
    if (member === undefined) throw new Error(`no member ${peer}`);
    return member;
  }

  #fold(a: number, b: number, c: number, d: number, e: number): void {
    let hash = mixInto(this.#hash, Math.floor(this.#time.now * 1000));
    hash = mixInto(hash, a * 31 + b);
    hash = mixInto(hash, c * 31 + d);
    this.#hash = mixInto(hash, e);
  }

  #newDisk(peer: PeerId, store: number, bootstrap: SnapshotMeta | null): SimDisk {
    return new SimDisk({
      time: this.#time,
      random: new SimRandom(this.#seed, `disk ${peer} store ${store}`),
      profile: this.#disk,
      bootstrap,
      chains: this.#chains,
      backing: bootstrap === null ? null : this.#backingOf(peer),
      listener: {
        onWrite: (job) => this.#call.onWrite(this.#of(peer), job),
        onDurable: () => this.#call.onDurable(this.#of(peer)),
        count: (what) => {
          this.coverage[what] += 1;
        },
      },
    });
  }

  #traceChange(member: Member, status: Status, before: Status | null): void {
    if (before?.role !== status.role || before.term !== status.term) {
      this.traceLine(() => `${member.nodeId} is ${status.role} of term ${status.term}`);
    }
    if (before?.commit !== status.commit) {
      this.traceLine(() => `${member.nodeId} commit ${status.commit} last ${status.lastIndex}`);
    }
    if (before !== null && before.conf !== status.conf) {
      this.traceLine(() => `${member.nodeId} has the members ${describeConf(status.conf)}`);
    }
  }
}

type Calls = ReturnType<typeof callsOf>;

function callsOf(checkers: readonly Checker[]) {
  return {
    onBoot: broadcast(checkers, "onBoot"),
    onStatus: broadcast(checkers, "onStatus"),
    onWrite: broadcast(checkers, "onWrite"),
    onDurable: broadcast(checkers, "onDurable"),
    onSend: broadcast(checkers, "onSend"),
    onApplied: broadcast(checkers, "onApplied"),
    onCommands: broadcast(checkers, "onCommands"),
    onRestored: broadcast(checkers, "onRestored"),
    onStateHash: broadcast(checkers, "onStateHash"),
    onJobState: broadcast(checkers, "onJobState"),
    onIdReused: broadcast(checkers, "onIdReused"),
    onAttemptState: broadcast(checkers, "onAttemptState"),
    onNodeChanged: broadcast(checkers, "onNodeChanged"),
    onLevelRaised: broadcast(checkers, "onLevelRaised"),
    onPlan: broadcast(checkers, "onPlan"),
    onSchedule: broadcast(checkers, "onSchedule"),
    onTaskStarted: broadcast(checkers, "onTaskStarted"),
    onTaskEnded: broadcast(checkers, "onTaskEnded"),
    onAcked: broadcast(checkers, "onAcked"),
    onApproving: broadcast(checkers, "onApproving"),
    onReleasing: broadcast(checkers, "onReleasing"),
    onDropped: broadcast(checkers, "onDropped"),
    onRead: broadcast(checkers, "onRead"),
  };
}
