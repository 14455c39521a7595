import { following, type Index, NOBODY, type PeerId, type Term } from "../../engine/model/ids.ts";
import { advanceCommit } from "../../engine/raft/commit.ts";
import { allVoters, EMPTY_CONF, isMember, isVoter } from "../../engine/raft/conf.ts";
import { confAfter } from "../../engine/raft/conf-after.ts";
import { encodeConfChange } from "../../engine/raft/conf-codec.ts";
import type { Core, CoreImage } from "../../engine/raft/core.ts";
import { onVoteReply } from "../../engine/raft/election.ts";
import { activate, dismiss } from "../../engine/raft/membership.ts";
import { createRaft, type ImagedRaft, restoreRaft } from "../../engine/raft/raft.ts";
import type {
  ConfChange,
  ConfState,
  Effects,
  Entry,
  Message,
  PersistJob,
  ProgressView,
  ProposeResult,
  Raft,
  RaftConfig,
  Seq,
  Session,
  SnapshotMeta,
  Status,
} from "../../engine/raft/types.ts";
import { ApplyQueue } from "./apply-queue.ts";
import { elapsedBeforeTick, onlyCounts } from "./election-timer.ts";
import { NOBODY_AT_ALL } from "./etcd-text.ts";
import { KnownLog, type Proof } from "./known-log.ts";
import { byUrgency, isAnswer, type Proposal } from "./mail.ts";
import {
  hearFirst,
  isNewMatch,
  isRejectionOfOldAppend,
  isVoteForLeader,
} from "./message-semantics.ts";
import {
  hearOnce,
  operate,
  probe,
  probeLagging,
  trustSnapshot,
  withLastAsConf,
} from "./operate.ts";
import { IDLE, isIdle, mergeReady, type Ready } from "./ready.ts";

export type CoreOptions = {
  readonly config: Omit<RaftConfig, "rng">;
  /** Null: the node is empty until it receives a snapshot. */
  readonly conf: ConfState | null;
  readonly index: Index;
  readonly async: boolean;
  readonly maxCommittedBytes: number;
  readonly validatesConf: boolean;
  readonly readsByLease: boolean;
  /** Reads entries of the log on disk, from `lo` to before `hi`. */
  readonly read: (lo: Index, hi: Index) => readonly Entry[];
};

const NEVER = Number.MAX_SAFE_INTEGER as Index;
const LEAVE: ConfChange = { changes: [], transition: "auto", context: new Uint8Array(0) };

/**
 * Our core, adapted to act when etcd's would. What ours does earlier, later or better is delayed,
 * anticipated or rejected here, each with its reason.
 */
export class EtcdCore {
  readonly id: PeerId;
  readonly committed: ApplyQueue;
  readonly #options: CoreOptions;
  readonly #config: RaftConfig;
  #raft: ImagedRaft;
  #ready: Ready = IDLE;
  readonly #log: KnownLog;
  #persisted: Seq = 0;
  #applied: SnapshotMeta;
  /**
   * The snapshot that it sends: built from the entries it applied, without any snapshot it
   * received.
   */
  #history: SnapshotMeta;
  /** Before this leader's own first entry: until this is applied it changes no membership. */
  #ledFrom = 0 as Index;
  #timeout: number | null = null;
  #ticksSinceLeader = 0;
  /**
   * Members to probe when there is something to send: unreachable ones that the core does not know
   * about yet, new members of a non-voting leader, and those that got an empty probe.
   */
  readonly #unreachable = new Set<PeerId>();
  /**
   * Members that acknowledged something since the last send. They get more even if their window is
   * full.
   */
  readonly #heard = new Set<PeerId>();

  constructor(options: CoreOptions) {
    const { config, conf, index } = options;
    this.id = config.id;
    this.#options = options;
    this.committed = new ApplyQueue(options.maxCommittedBytes);
    const snapshot = conf === null ? null : snapshotMeta(index, conf);
    this.#applied = snapshot ?? snapshotMeta(0 as Index, EMPTY_CONF);
    this.#history = this.#applied;
    this.#log = new KnownLog(index);
    // The longest timeout, unless a scenario asks for another one.
    const ticks = (): number => this.#timeout ?? 2 * config.electionTicks - 1;
    this.#config = { ...config, rng: { below: () => Math.max(0, ticks() - config.electionTicks) } };
    this.#raft = createRaft(this.#config, {
      hardState: null,
      snapshot,
      applied: index,
      termRuns: [],
      confEntries: [],
      tail: [],
      lastIndex: index,
      damaged: false,
    });
  }

  get status(): Status {
    return this.#raft.status();
  }

  /** What a leader knows of its members' logs. */
  get progress(): readonly ProgressView[] {
    return this.status.progress.map((member) =>
      this.#unreachable.has(member.id) ? { ...member, state: "probe" } : member,
    );
  }

  snapshotFor(to: PeerId, session: Session): Message {
    const { term } = this.#raft.status();
    return { kind: "snapshot", from: this.id, to, term, session, snapshot: this.#history };
  }

  /** etcd's configuration is the one that is applied; that of a snapshot counts on arrival. */
  get conf(): ConfState {
    const { conf, firstIndex } = this.#raft.status();
    return firstIndex - 1 > this.#applied.index ? conf : this.#applied.conf;
  }

  /** With storage threads, only entries that the core knows to be on disk may be applied. */
  get applicable(): Index {
    const { commit } = this.#raft.status();
    const { stable } = this.#log;
    return this.#options.async && stable < commit ? stable : commit;
  }

  /** What a write of everything taken so far will prove. */
  get proof(): Proof | null {
    return this.#log.proofIn(this.#raft.status().term);
  }

  /** How many messages wait to be taken. */
  get messageCount(): number {
    return this.#ready.messages.length;
  }

  hasReady(): boolean {
    this.#poll();
    return !isIdle(this.#ready) || this.committed.hasNext(this.applicable);
  }

  takeReady(): Ready {
    this.#poll();
    const ready = this.#ready;
    this.#ready = IDLE;
    return ready;
  }

  /** Campaigns, unless a change of membership is committed and not applied: then etcd does not. */
  campaign(): void {
    if (this.#hasConfToApply()) return;
    const { electionElapsed } = this.#raft.image();
    this.#imagineOthers();
    this.#input((raft) => raft.input({ kind: "campaign" }));
    // A pre-vote does not start the timer anew.
    const isPreCandidate = this.#raft.status().role === "precandidate";
    if (isPreCandidate) this.#patchCore((image) => ({ ...image, electionElapsed }));
  }

  /** With reads by lease etcd ignores this; nl has no such reads. */
  forgetLeader(): void {
    if (this.#options.readsByLease) return;
    this.#input((raft) => raft.input({ kind: "forget-leader" }));
  }

  /** Until the timer is drawn anew: with the next role or term. */
  setElectionTimeout(ticks: number): void {
    this.#timeout = ticks;
    this.#patchCore((image) => ({ ...image, electionJitter: null }));
  }

  /** etcd does not watch its disk: ours forgets before each tick how long it has waited. */
  tick(): void {
    this.#ticksSinceLeader += 1;
    this.#holdMembership(0 as Index);
    const hasConfToApply = this.#hasConfToApply();
    const before = this.#raft.image();
    if (onlyCounts(before, this.conf)) {
      this.#patchCore((image) => ({ ...image, electionElapsed: image.electionElapsed + 1 }));
      return;
    }
    const { electionTicks, checkQuorum = false } = this.#config;
    const timer = { electionTicks, checkQuorum, timeout: this.#timeout, hasConfToApply };
    const electionElapsed = elapsedBeforeTick(before, timer);
    this.#patchCore((image) => ({
      ...image,
      electionElapsed,
      persist: { ...image.persist, underWay: [] },
    }));
    this.#imagineOthers();
    this.#input((raft) => raft.tick());
  }

  /**
   * A sole voter in etcd counts its own pre-vote before it campaigns. Ours campaigns at once,
   * unless it believes that there are other voters.
   */
  #imagineOthers(): void {
    const isPreCandidate = this.#config.preVote && this.#isAlone && this.status.role !== "leader";
    if (!isPreCandidate) return;
    this.#patchCore((image) => {
      const { conf } = image;
      return { ...image, conf: { ...conf, voters: [...conf.voters, NOBODY_AT_ALL] } };
    });
  }

  /**
   * etcd's leader records this and sends nothing until it has a reason to, while ours would probe
   * at once. So our core learns of it when etcd would send.
   */
  reportUnreachable(peer: PeerId): void {
    const member = this.status.progress.find(({ id }) => id === peer);
    if (member?.state === "replicate") this.#unreachable.add(peer);
  }

  /** Proposes to this node's log. Null: there is nothing to report. */
  propose(proposal: Proposal): ProposeResult | null {
    if (proposal.kind === "transfer") return this.#transfer(proposal);
    return this.#input((raft) => {
      if (proposal.kind === "data") return raft.propose([proposal.data]);
      return this.#proposeConf(proposal.change);
    });
  }

  /** A target that is behind is written to at once, and has a whole election timeout. */
  #transfer(transfer: Proposal & { kind: "transfer" }): null {
    const { progress, lastIndex } = this.status;
    const isBehind = progress.some(({ id, match }) => id === transfer.to && match < lastIndex);
    if (isBehind) this.#admitUnreachable([transfer.to]);
    const before = this.#raft.image().transfer.target;
    this.#input((raft) => raft.input(transfer));
    const { target } = this.#raft.image().transfer;
    const isNew = target !== before && target !== NOBODY;
    if (isNew) this.#patchCore((image) => ({ ...image, electionElapsed: 0 }));
    return null;
  }

  step(message: Message): void {
    if (this.#isIgnored(message)) return;
    if (isAnswer(message)) this.#admitUnreachable([message.from]);
    const isLeading = ["append", "heartbeat", "snapshot"].includes(message.kind);
    if (isLeading && message.term >= this.status.term) this.#ticksSinceLeader = 0;
    if (isNewMatch(this.status, message)) this.#heard.add(message.from);
    const heard = this.#withoutNonMember(message);
    this.#input((raft) => {
      const isFirst = heard.kind === "snapshot" && heard.term < heard.snapshot.term;
      if (isFirst) this.#operate((core) => hearFirst(core, heard));
      else raft.step(heard);
    });
  }

  /** etcd's leader counts its own entries one by one, and sends to its peers in between. */
  persisted({ seq, entries, snapshot }: PersistJob): void {
    if (seq > this.#persisted) {
      for (const entry of entries.slice(0, -1)) this.#countOwn(entry);
      this.#persisted = seq;
      this.#input((raft) => raft.persisted(seq));
    }
    if (snapshot !== null) this.#input((raft) => raft.applied(snapshot.index));
  }

  #countOwn({ index, term }: Entry): void {
    const { role, term: now } = this.status;
    if (role !== "leader" || term !== now) return;
    this.#patchCore((image) => ({ ...image, log: { ...image.log, durable: index } }));
    this.#input(() => this.#operate(advanceCommit));
  }

  noteStable(proof: Proof): void {
    this.#log.accept(proof, this.#raft.status().term);
  }

  /** The state machine has applied an entry. `reportApplied` passes that to the core. */
  noteApplied(entry: Entry): void {
    const conf = confAfter(this.#applied.conf, entry);
    this.#applied = { ...snapshotMeta(entry.index, conf), term: entry.term };
    const isNews = entry.kind === "conf";
    this.#history = isNews ? this.#applied : { ...this.#applied, conf: this.#history.conf };
    if (isNews) this.#input(() => this.#operate((core) => this.#enter(core, conf)));
  }

  /**
   * Applies a membership change. A non-voting leader commits nothing because of it, and contacts
   * new members only when it has something to send.
   */
  #enter(core: Core, conf: ConfState): void {
    const known = new Set(core.progress.keys());
    activate(core, conf, core.applied);
    dismiss(core);
    if (isVoter(conf, core.id)) {
      advanceCommit(core);
      probeLagging(core, this.#unreachable);
    } else for (const id of core.progress.keys()) if (!known.has(id)) this.#pauseProbing(core, id);
  }

  #pauseProbing(core: Core, id: PeerId): void {
    const progress = core.progress.get(id);
    if (progress !== undefined) progress.paused = true;
    this.#unreachable.add(id);
  }

  reportApplied(batch: readonly Entry[]): void {
    const last = batch.at(-1);
    if (last === undefined) return;
    this.committed.applied(batch);
    this.#holdMembership(last.index);
    this.#input((raft) => raft.applied(last.index));
  }

  /** Drops the log up to and including `index`, even if members still need it; ours would wait. */
  compact(index: Index): void {
    const { firstIndex, commit } = this.#raft.status();
    if (index < firstIndex || index > commit) return;
    this.#operate((core) => core.log.compactBefore(following(index)));
  }

  countOwnPreVote(): void {
    const { id } = this;
    const { term } = this.#raft.status();
    const reply = { kind: "vote-reply", from: id, to: id, term, pre: true, granted: true } as const;
    this.#input(() => this.#operate((core) => onVoteReply(core, reply)));
  }

  get #isAlone(): boolean {
    const voters = allVoters(this.conf);
    return voters.length === 1 && voters[0] === this.id;
  }

  /** etcd's leader sends one message per input, immediately, instead of at the next take. */
  #input<Result>(action: (raft: Raft) => Result): Result {
    const before = this.#raft.status();
    const result = action(this.#raft);
    const { role, commit, lastIndex } = this.#raft.status();
    const isNews = commit > before.commit || lastIndex > before.lastIndex;
    if (isNews) this.#admitUnreachable();
    if (this.#heard.size > 0) this.#operate((core) => hearOnce(core, this.#heard, isNews));
    this.#noteChange(before);
    const waitsForItself = role !== "follower" && (this.#options.async || this.#isAlone);
    if (role === "leader" || waitsForItself) this.#poll();
    else this.#reportPersistedEarly();
    this.#holdMembership(this.#raft.status().applied);
    return result;
  }

  /**
   * In etcd a membership change takes effect, and allows the next one, when it is applied; in ours,
   * when it is committed. etcd's candidate may also lead before its own vote is on disk.
   */
  #holdMembership(applied: Index): void {
    const { conf } = this;
    const snapshot = this.#applied;
    // A non-member proposes nothing, not even leaving a joint configuration.
    const isNonMember = !isMember(conf, this.id);
    const isHeld =
      isNonMember || applied < this.#ledFrom || this.#log.hasConfWithin(applied, NEVER);
    const pendingConfs = isHeld ? [{ index: NEVER, change: LEAVE }] : [];
    this.#patchCore((image) => ({ ...image, conf, snapshot, pendingConfs, ownVoteDurable: true }));
  }

  #noteChange(before: Status): void {
    const { role, term, lastIndex } = this.#raft.status();
    const isReset = role !== before.role && role !== "precandidate";
    if (isReset || term !== before.term) this.#timeout = null;
    if (role !== "leader") this.#unreachable.clear();
    else if (before.role !== "leader") this.#ledFrom = (lastIndex - 1) as Index;
  }

  /**
   * A follower's replies leave with their write in any case, so the core may learn early that the
   * write is done. Its replies then outlive a change of term, as in etcd.
   */
  #reportPersistedEarly(): void {
    this.#poll();
    const seq = this.#ready.job?.seq ?? 0;
    if (seq <= this.#persisted) return;
    this.#persisted = seq;
    this.#raft.persisted(seq);
    this.#poll();
  }

  #admitUnreachable(peers: Iterable<PeerId> = this.#unreachable): void {
    const probed = [...peers].filter((peer) => this.#unreachable.delete(peer));
    if (probed.length === 0) return;
    this.#operate((core) => {
      for (const peer of probed) probe(core, peer);
    });
  }

  /** Replaces the core with a modified copy, for differences that it has no option for. */
  #patchCore(change: (image: CoreImage) => CoreImage): void {
    this.#raft = restoreRaft(this.#config, change(this.#raft.image()));
  }

  /** Triggers one of the core's own actions at another moment. */
  #operate(action: (core: Core) => void): void {
    this.#patchCore((image) => operate(this.#config, image, action));
  }

  /**
   * etcd replaces a rejected membership change with an empty entry: one proposed before the last
   * was applied, or an invalid one. With validation disabled, it appends them all.
   */
  #proposeConf(change: ConfChange): ProposeResult {
    // A change without operations leaves the joint configuration, whatever the transition.
    const isLeave = this.#options.validatesConf && change.changes.length === 0;
    const result = this.#raft.proposeConf(isLeave ? { ...change, transition: "auto" } : change);
    if (result.ok || !["conf-pending", "conf-invalid"].includes(result.reason)) return result;
    if (this.#options.validatesConf) return this.#raft.propose([new Uint8Array(0)]);
    const appended = this.#raft.propose([encodeConfChange(change)]);
    if (appended.ok) this.#patchCore(withLastAsConf);
    return appended;
  }

  #isIgnored(message: Message): boolean {
    // etcd sends its term to a stale leader only in reply to an append or a heartbeat.
    if (message.kind === "snapshot") return message.term < this.status.term;
    if (message.kind === "timeout-now") {
      return this.status.role !== "follower" || this.#hasConfToApply();
    }
    if (this.#unreachable.has(message.from)) return isRejectionOfOldAppend(this.status, message);
    const hearsLeader = this.#ticksSinceLeader < this.#config.electionTicks;
    const isTied = this.#config.checkQuorum === true && hearsLeader;
    return isTied && isVoteForLeader(this.status, message);
  }

  /** etcd ignores the snapshot of a configuration that the receiver is not in. */
  #withoutNonMember(message: Message): Message {
    if (message.kind !== "snapshot" || isMember(message.snapshot.conf, this.id)) return message;
    return { ...message, snapshot: { ...message.snapshot, index: 0 as Index } };
  }

  #hasConfToApply(): boolean {
    this.#poll();
    const { applied, commit } = this.status;
    return this.#log.hasConfWithin(applied, commit);
  }

  #poll(): void {
    for (let effects = this.#raft.take(); effects !== null; effects = this.#raft.take()) {
      this.#accept(effects);
    }
  }

  #accept(effects: Effects): void {
    const { persist, apply, restore, fetch, role, messages, sendSnapshots } = effects;
    const hasOwnPreVote = messages.some((message) => message.kind === "vote" && message.pre);
    if (hasOwnPreVote) this.#patchCore((image) => ({ ...image, votes: new Map() }));
    for (const { to } of sendSnapshots) this.#operate((core) => trustSnapshot(core, to));
    if (persist !== null) this.#log.write(persist);
    this.committed.add(apply);
    if (restore !== null) this.#restore(restore);
    for (const { id, lo, hi } of fetch) {
      const kept = this.#options.read(lo, hi);
      const result = kept[0]?.index === lo ? kept : "compacted";
      this.#raft.input({ kind: "fetched", id, result });
    }
    const taken = { role, job: persist, messages: this.#outgoing(effects), hasOwnPreVote };
    this.#ready = mergeReady(this.#ready, taken);
  }

  #restore(snapshot: SnapshotMeta): void {
    this.#applied = snapshot;
    this.committed.skipTo(snapshot.index);
  }

  #outgoing({ messages, sendSnapshots }: Effects): readonly Message[] {
    const snapshots = sendSnapshots.map(({ to, session }) => this.snapshotFor(to, session));
    const meant = messages.filter(({ to }) => to !== NOBODY_AT_ALL);
    for (const message of meant) if (message.kind === "append") this.#noteAppend(message);
    return [...meant.map((message) => this.#boasting(message)), ...snapshots].sort(byUrgency);
  }

  /** A probe that carries nothing does not keep etcd's leader from sending the next entries. */
  #noteAppend({ to, entries }: Message & { kind: "append" }): void {
    this.#heard.delete(to);
    const isProbed = this.status.progress.some(({ id, state }) => id === to && state === "probe");
    if (isProbed && entries.length === 0) this.#unreachable.add(to);
  }

  /** etcd's candidate counts its whole log, ours only the part on disk. */
  #boasting(message: Message): Message {
    const { last } = this.#log;
    if (message.kind !== "vote" || last === undefined) return message;
    return { ...message, lastIndex: last.index, lastTerm: last.term };
  }
}

function snapshotMeta(index: Index, conf: ConfState): SnapshotMeta {
  return { index, term: 1 as Term, conf, id: `s${index}`, bytes: 0, sha256: "" };
}
