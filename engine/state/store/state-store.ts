import { assert } from "../../lib/assert.ts";
import type { AttemptId, Index, JobId, NodeId, PeerId, UnixMillis } from "../../model/ids.ts";
import { attemptId, following } from "../../model/ids.ts";
import { BLOB } from "../blobs/blob.ts";
import { BlobIndex } from "../blobs/blob-index.ts";
import { FORMER_NODE } from "../cluster/former-node.ts";
import { JOIN_TOKEN } from "../cluster/join-token.ts";
import type {
  Attempt,
  ClusterView,
  FormerNode,
  Job,
  JobCounts,
  JoinToken,
  NodeRecord,
  Submission,
} from "../cluster-state.ts";
import { hashAttempt, hashExpired, hashJob, hashScalars } from "../hash/record-hash.ts";
import { StateHash } from "../hash/state-hash.ts";
import { type StateMark, StateMarks } from "../hash/state-marks.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { JobRelations } from "../jobs/job-relations.ts";
import { JobWaits } from "../jobs/job-waits.ts";
import { NODE } from "../nodes/node.ts";
import type { StateStart } from "../state-start.ts";
import type { UpwardCalls } from "../upward-calls.ts";
import { demandOfJob } from "./demand.ts";
import { type ExpiredJob, ExpiredJobs } from "./expired-jobs.ts";
import { FinishedJobs } from "./finished-jobs.ts";
import { JobOwners } from "./job-owners.ts";
import { JobTally } from "./job-tally.ts";
import { countRecords, KindTable } from "./kind-table.ts";
import { type Held, LiveAttempts } from "./live-attempts.ts";
import { newestBelow } from "./newest-below.ts";
import { firstOrdinalOf, ordinalOf, PendingQueue, type ReadyKinds } from "./pending-queue.ts";
import { PrefixIndex } from "./prefix-index.ts";
import { RECORD_COSTS } from "./record-costs.ts";
import type { IndexedKind, RecordKind, SmallRecord } from "./record-kind.ts";
import { RecordTable } from "./record-table.ts";
import type { SnapshotEnd } from "./record-walk.ts";
import { RecordWalk } from "./record-walk.ts";
import { SharedWords } from "./shared-words.ts";
import { SlotQueues } from "./slot-queues.ts";
import { type InternedSpec, SpecTable } from "./spec-table.ts";
import { storedJob } from "./stored-job.ts";

/** A stored job. Its queue key is computed once, at submission. */
export type StoredJob = NewJob & { readonly queueKey: number };

/** A job to add. Its spec is interned, so its hash is already known. */
export type NewJob = Job & { readonly spec: InternedSpec };

const NO_ATTEMPTS: readonly Attempt[] = [];

/**
 * The replicated state, writable. Only `apply` and `createState` hold it as such. Jobs and attempts
 * change through methods that keep the indexes, counts and hash; other records through `table`.
 */
export class StateStore implements ClusterView {
  readonly clusterId: string;
  readonly clusterName: string;
  readonly upward: UpwardCalls;
  readonly #tables: ReadonlyMap<RecordKind, KindTable<SmallRecord>>;
  #nextPeerId = 1 as PeerId;
  readonly #attempts: RecordTable<AttemptId, Attempt>;
  readonly #live = new LiveAttempts();
  /** In submission order. */
  readonly #jobs: RecordTable<JobId, StoredJob>;
  /** Jobs are numbered in the same order on all nodes. Numbers are never reused. */
  #nextOrdinal = 0;
  readonly finishedJobs: FinishedJobs<StoredJob>;
  readonly #expired: ExpiredJobs;
  readonly #prefixes = new PrefixIndex((slot) => this.#jobs.at(slot).id);
  readonly relations = new JobRelations();
  readonly hasJobOfFlow = this.relations.hasJobOfFlow.bind(this.relations);
  readonly scheduledJobs = this.relations.scheduled.of.bind(this.relations.scheduled);
  readonly #queue = new PendingQueue<StoredJob>(demandOfJob);
  readonly owners = new JobOwners();
  readonly slotQueues = new SlotQueues();
  readonly waits = new JobWaits();
  readonly blobs = new BlobIndex((id, is) => this.relations.scheduled.noteFiles(this, id, is));
  readonly #specs = new SpecTable();
  readonly #words = new SharedWords();
  readonly #hash = new StateHash();
  readonly #marks = new StateMarks();
  readonly tally = new JobTally();
  /** The active walk, which is notified before a record changes. */
  #walk: RecordWalk | null = null;
  #featureLevel: number;
  #appliedIndex: Index;
  #appliedAt: UnixMillis;

  constructor(start: StateStart) {
    this.clusterId = start.clusterId;
    this.clusterName = start.clusterName;
    this.upward = start.upward;
    const { kinds } = start;
    this.#tables = new Map(
      kinds.map((kind) => [kind, new KindTable(kind, this.#hash, () => this.#featureLevel)]),
    );
    if (kinds.includes(BLOB)) this.table(BLOB).index = this.blobs;
    this.#attempts = new RecordTable(start.lookupSeed);
    this.#jobs = new RecordTable(start.lookupSeed);
    this.finishedJobs = new FinishedJobs(this.#jobs);
    this.#expired = new ExpiredJobs(start.lookupSeed);
    this.#featureLevel = start.featureLevel;
    this.#appliedIndex = start.appliedIndex;
    this.#appliedAt = start.appliedAt;
  }

  /** Every kind but jobs and attempts. */
  get kinds(): readonly RecordKind[] {
    return [...this.#tables.keys()];
  }

  get jobs(): ReadonlyMap<JobId, StoredJob> {
    return this.#jobs;
  }

  get nodes(): ReadonlyMap<NodeId, NodeRecord> {
    return this.table(NODE).records;
  }

  get servers(): readonly NodeRecord[] {
    return this.index(NODE).servers;
  }

  get commonNodes(): ReadonlyMap<NodeId, NodeRecord> {
    return this.index(NODE).commonNodes;
  }

  get joinTokens(): ReadonlyMap<string, JoinToken> {
    return this.table(JOIN_TOKEN).records;
  }

  get formerNodes(): ReadonlyMap<NodeId, FormerNode> {
    return this.table(FORMER_NODE).records;
  }

  /** The writable table of a kind. */
  table<R extends SmallRecord>(kind: RecordKind<R>): KindTable<R> {
    const table = this.#tables.get(kind);
    assert(table !== undefined, "every kind is in RECORD_KINDS");
    // The constructor created this table for this kind.
    return table as KindTable<R>;
  }

  records<R extends SmallRecord>(kind: RecordKind<R>): ReadonlyMap<R["id"], R> {
    return this.table(kind).records;
  }

  index<R extends SmallRecord, I>(kind: IndexedKind<R, I>): I {
    return this.table<R>(kind).index as I;
  }

  get nextPeerId(): PeerId {
    return this.#nextPeerId;
  }

  get featureLevel(): number {
    return this.#featureLevel;
  }

  get appliedIndex(): Index {
    return this.#appliedIndex;
  }

  get appliedAt(): UnixMillis {
    return this.#appliedAt;
  }

  get counts(): JobCounts {
    return this.tally.all;
  }

  get elementCounts(): JobCounts {
    return this.tally.elements;
  }

  stateHash(): string {
    return this.#hash.hexWith(hashScalars(this));
  }

  get changeCount(): number {
    return this.#hash.changes;
  }

  get newReruns(): readonly JobId[] {
    return this.relations.reruns.added;
  }

  get newestMark(): StateMark {
    return this.#marks.newest;
  }

  hashAt(index: Index): string | undefined {
    return this.#marks.hashAt(index);
  }

  attempt(id: AttemptId): Attempt | undefined {
    return this.#attempts.get(id);
  }

  attemptsOf(jobId: JobId): readonly Attempt[] {
    const newest = this.#jobs.get(jobId)?.run?.attempt ?? 0;
    const attempts: Attempt[] = [];
    for (let number = 1; number <= newest; number++) {
      const attempt = this.#attempts.get(attemptId(jobId, number));
      if (attempt !== undefined) attempts.push(attempt);
    }
    return attempts;
  }

  get storedBytes(): number {
    const { pending, assigned, running } = this.tally.all;
    let records = 0;
    for (const table of this.#tables.values()) records += table.size;
    return (
      this.#hash.valueBytes +
      this.#specs.bytes +
      RECORD_COSTS.job * this.#jobs.size +
      RECORD_COSTS.firstRun * (pending + assigned + running) +
      RECORD_COSTS.attempt * this.#attempts.size +
      RECORD_COSTS.record * records +
      RECORD_COSTS.worker * (this.nodes.size - this.servers.length) +
      RECORD_COSTS.tombstone * this.#expired.size
    );
  }

  expired(id: JobId): ExpiredJob | undefined {
    return this.#expired.size === 0 ? undefined : this.#expired.get(id);
  }

  /** All current tombstones, oldest first, unaffected by later changes. */
  allExpired(): Generator<ExpiredJob> {
    return this.#expired.frozen();
  }

  *finished(): IterableIterator<StoredJob> {
    for (const { source } of this.finishedJobs.groups()) yield* this.finishedJobs.of(source);
  }

  liveAttempts(nodeId: NodeId): readonly Attempt[] {
    return this.#live.on(nodeId);
  }

  heldOn(nodeId: NodeId): Held {
    return this.#live.heldOn(nodeId);
  }

  pending(): IterableIterator<StoredJob> {
    return this.#queue.all();
  }

  ready(now: UnixMillis): IterableIterator<StoredJob> {
    return this.#queue.ready(now);
  }

  readyKinds(now: UnixMillis, only?: "oversubscribed"): ReadyKinds<StoredJob> {
    return this.#queue.kinds(now, only);
  }

  countReady(now: UnixMillis): number {
    return this.#queue.countReady(now);
  }

  countAhead(id: JobId, now: UnixMillis): number {
    return this.#queue.countAhead(this.#known(id), now);
  }

  nextDueAt(now: UnixMillis): UnixMillis | null {
    return this.#queue.nextDueAt(now);
  }

  newestFirst(olderThan?: Submission): IterableIterator<Job> {
    if (olderThan === undefined) return this.#jobs.newestFirst(this.#jobs.newest);
    const slot = this.#jobs.slotOf(olderThan.id);
    if (slot !== null) return this.#jobs.newestFirst(this.#jobs.olderThan(slot));
    const forgotten = firstOrdinalOf(following(olderThan.submittedIndex));
    return this.#jobs.newestFirst(
      newestBelow(this.#jobs, this.expired(olderThan.id)?.ordinal ?? forgotten),
    );
  }

  orderOf(id: JobId): number {
    return ordinalOf(this.#known(id).queueKey);
  }

  keyHolder(key: string): JobId | null {
    return this.relations.holderOf(key);
  }

  neededBy(job: Job, except?: ReadonlySet<JobId>): JobId | null {
    return this.upward.neededBy(this, job, except);
  }

  dependentsOf(id: JobId): readonly Job[] {
    return this.relations.blockedBy(id, this.jobs);
  }

  element(array: JobId, index: number): Job | undefined {
    return this.relations.displaced.find(this.jobs, array, index);
  }

  rerunIds(id: JobId): readonly JobId[] {
    return this.relations.reruns.of(id, this.#expired);
  }

  findByPrefix(prefix: string, limit: number): readonly Job[] {
    return this.#prefixes.findByPrefix(prefix, limit).map((id) => this.#known(id));
  }

  /** Starts a consistent read of all records while they change. One walk at a time. */
  walk(): RecordWalk {
    assert(this.#walk === null, "one walk at a time");
    const { featureLevel, clusterId, clusterName, appliedIndex, appliedAt, nextPeerId } = this;
    const walk = new RecordWalk(
      {
        head: { featureLevel, clusterId, clusterName, appliedIndex, appliedAt, nextPeerId },
        kinds: [...this.#tables.values()].map(({ kind, records }) => ({
          kind,
          records: [...records.values()],
        })),
        end: this.contents(),
        expired: this.allExpired(),
      },
      {
        jobs: this.#jobs,
        nextOrdinal: this.#nextOrdinal,
        attemptsOf: (job) => (job.run === null ? NO_ATTEMPTS : this.attemptsOf(job.id)),
        onEnd: () => {
          this.#walk = null;
        },
      },
    );
    this.#walk = walk;
    return walk;
  }

  /** The values that a snapshot's trailer must match. */
  contents(): SnapshotEnd {
    const { firstKinds, others } = countRecords([...this.#tables.values()]);
    return {
      firstKinds,
      jobs: this.#jobs.size,
      attempts: this.#attempts.size,
      stateHash: this.stateHash(),
      others: others + this.#expired.size,
    };
  }

  /** The shared record for these bytes. */
  internSpec(bytes: Uint8Array): InternedSpec {
    return this.#specs.intern(bytes);
  }

  /** Moves replicated time, which never goes back. */
  advanceTime(at: UnixMillis): void {
    if (at <= this.#appliedAt) return;
    this.#appliedAt = at;
    this.#queue.advance(at);
  }

  advanceIndex(index: Index): void {
    assert(index === following(this.#appliedIndex), "entries are applied once, in order");
    this.#marks.pass(index, () => this.stateHash());
    this.#appliedIndex = index;
  }

  /** Moves the applied index forward without applying entries, for a restore. */
  skipTo(index: Index): void {
    assert(index > this.#appliedIndex, "the applied index never decreases");
    this.#appliedIndex = index;
  }

  raiseFeatureLevel(level: number): void {
    assert(level > this.#featureLevel, "the feature level only rises");
    this.#featureLevel = level;
  }

  addJob(job: NewJob): StoredJob {
    assert(!this.#jobs.has(job.id), "a submitted job is new");
    const ordinal = Math.max(this.#nextOrdinal, firstOrdinalOf(job.submittedIndex));
    const stored = storedJob(job, this.#words.shared(job.principal), ordinal);
    this.#nextOrdinal = ordinal + 1;
    this.#specs.count(job.spec, 1);
    this.#prefixes.add(job.id, this.#writeJob(null, stored));
    this.relations.add(stored, this.#jobs);
    return stored;
  }

  /** Sets the next job's ordinal, skipping those of deleted jobs. */
  skipToOrdinal(ordinal: number): void {
    this.#nextOrdinal = ordinal;
  }

  putJob(job: StoredJob): void {
    const before = this.#known(job.id);
    if (this.#walk !== null) this.#walk.beforeChange(before);
    assert(before.queueKey === job.queueKey, "a job keeps its queue key");
    assert(!isJobFinished(before), "a finished job does not change");
    this.#hash.subtract(hashJob(before));
    this.tally.count(before, -1);
    this.#specs.count(job.spec, 1);
    this.#specs.count(before.spec, -1);
    if (before.state === "pending") this.#queue.remove(before);
    this.#writeJob(before, job);
  }

  putAttempt(attempt: Attempt): void {
    const job = this.#known(attempt.jobId);
    if (this.#walk !== null) this.#walk.beforeChange(job);
    const before = this.#attempts.get(attempt.id);
    if (before !== undefined) this.#hash.subtract(hashAttempt(before));
    this.#hash.add(hashAttempt(attempt));
    this.#attempts.set(attempt);
    this.slotQueues.note(before, attempt, job);
    this.owners.noteAttempt(before, attempt, job);
    this.#live.put(attempt, () => job.spec.demandOf(job.principal));
  }

  /** Deletes a finished job with its attempts and index entries. */
  removeJob(id: JobId): void {
    const job = this.#known(id);
    assert(isJobFinished(job), "only a finished job is removed");
    if (this.#walk !== null) this.#walk.beforeRemoval(job);
    for (const attempt of this.attemptsOf(id)) {
      this.#hash.subtract(hashAttempt(attempt));
      this.#attempts.remove(attempt.id);
    }
    this.#hash.subtract(hashJob(job));
    this.tally.count(job, -1);
    this.#specs.count(job.spec, -1);
    const slot = this.#jobs.remove(id);
    this.finishedJobs.remove(job, slot);
    this.#prefixes.remove(id, slot);
    this.relations.remove(job);
    this.blobs.noteJob(job, null);
  }

  /** Adds a tombstone for a deleted job. See `lineage/evict-tombstones.ts` for the limit. */
  rememberExpired(job: ExpiredJob): void {
    this.#hash.add(hashExpired(job));
    this.#expired.add(job);
    this.relations.reruns.noteTombstone(job.link?.earlier, this.#jobs);
  }

  get expiredCount(): number {
    return this.#expired.size;
  }

  forgetOldestExpired(): void {
    this.relations.reruns.noteTombstone(undefined, this.#jobs);
    this.#hash.subtract(hashExpired(this.#expired.removeOldest()));
  }

  removeNode(id: NodeId): void {
    assert(this.liveAttempts(id).length === 0, "a removed node has no live attempt");
    assert(this.table(NODE).remove(id), "a removed node exists");
    this.#live.forget(id);
  }

  setNextPeerId(next: PeerId): void {
    assert(next >= this.#nextPeerId, "a peer id is never reused");
    this.#nextPeerId = next;
  }

  /** Returns the job's slot. */
  #writeJob(before: StoredJob | null, job: StoredJob): number {
    const slot = this.#jobs.set(job);
    this.#hash.add(hashJob(job));
    this.tally.count(job, 1);
    if (job.state === "pending") this.#queue.add(job, this.#appliedAt);
    else if (isJobFinished(job)) this.finishedJobs.add(job, slot);
    if (job.spec.relates) this.relations.note(before, job);
    this.owners.note(before, job);
    this.waits.note(before, job);
    this.blobs.noteJob(before, job);
    this.relations.scheduled.note(job);
    return slot;
  }

  #known(id: JobId): StoredJob {
    const job = this.#jobs.get(id);
    assert(job !== undefined, "an indexed job has a record");
    return job;
  }
}
