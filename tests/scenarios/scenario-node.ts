import type { Index } from "../../engine/model/ids.ts";
import type { Entry, Message, PersistJob, RoleChange } from "../../engine/raft/types.ts";
import { logAfter } from "./disk-log.ts";
import { type CoreOptions, EtcdCore } from "./etcd-core.ts";
import { entryText, hardStateText, roleText } from "./etcd-text.ts";
import type { Proof } from "./known-log.ts";
import { letter, type Mail, type Notification } from "./mail.ts";
import type { EntryText, HardStateText, SoftState } from "./scenario.ts";

/** What a node did during one command, in etcd's format. */
export type Observed = {
  soft: SoftState | null;
  hs: HardStateText | null;
  readonly entries: EntryText[];
  readonly committed: EntryText[];
};

/** The result of a thread's work: messages sent now, and notifications for the node itself. */
export type Done = {
  readonly replies: readonly Message[];
  readonly notifications: readonly Notification[];
};

type AppendWork = {
  readonly job: PersistJob | null;
  readonly replies: readonly Message[];
  readonly proof: Proof | null;
  /** The node's response to itself. */
  readonly own: "MsgAppResp" | "MsgVoteResp" | "MsgPreVoteResp";
};

/**
 * A core with a disk and a state machine that act only on a scenario's command. In synchronous mode
 * `process-ready` runs both, and sends the replies that waited for the disk.
 */
export class ScenarioNode {
  readonly core: EtcdCore;
  readonly #async: boolean;
  #log: readonly Entry[] = [];
  #appendWork: AppendWork[] = [];
  #applyWork: (readonly Entry[])[] = [];
  /** Proposals for the leader: they leave with the next `process-ready`, in turn. */
  #forwarded: { readonly mail: Mail; readonly position: number }[] = [];
  #soft: SoftState = { lead: 0, role: "StateFollower" };
  observed: Observed = nothing();

  constructor(options: Omit<CoreOptions, "read">) {
    const read = (lo: Index, hi: Index): readonly Entry[] =>
      this.#log.filter(({ index }) => index >= lo && index < hi);
    this.core = new EtcdCore({ ...options, read });
    this.#async = options.async;
  }

  get log(): readonly EntryText[] {
    return this.#log.map(entryText);
  }

  get hasAppendWork(): boolean {
    return this.#appendWork.length > 0;
  }

  get hasApplyWork(): boolean {
    return this.#applyWork.length > 0;
  }

  forgetObserved(): void {
    this.observed = nothing();
  }

  forward(mail: Mail): void {
    this.#forwarded.push({ mail, position: this.core.messageCount });
  }

  hasReady(): boolean {
    return this.#forwarded.length > 0 || this.core.hasReady();
  }

  /** What leaves the node. */
  processReady(): readonly Mail[] {
    const isLeader = this.core.status.role === "leader";
    const { role, job, messages, hasOwnPreVote } = this.core.takeReady();
    const own = hasOwnPreVote ? "MsgPreVoteResp" : isLeader ? "MsgAppResp" : "MsgVoteResp";
    if (role !== null) this.#noteRole(role);
    if (job !== null) this.#noteJob(job);
    const replies = messages.filter(isReply);
    const leaving = this.#inTurn(messages);
    const isIdle = job === null && replies.length === 0 && !hasOwnPreVote;
    if (!isIdle) this.#appendWork.push({ job, replies, proof: this.core.proof, own });
    this.#handOut();
    return this.#async ? leaving : [...leaving, ...this.#finish().map(letter)];
  }

  /**
   * Replies leave with the write. The node itself learns of it when the notification is delivered.
   */
  processAppendThread(): Done | null {
    const work = this.#appendWork.shift();
    if (work === undefined) return null;
    const { job, replies, proof, own } = work;
    if (job !== null) this.#log = logAfter(this.#log, job);
    const answer = (): void => {
      if (job !== null) this.core.persisted(job);
      if (own === "MsgPreVoteResp") this.core.countOwnPreVote();
    };
    const notifications = [{ type: own, notify: answer }];
    if (proof === null) return { replies, notifications };
    const prove = { type: "MsgStorageAppendResp", notify: () => this.core.noteStable(proof) };
    return { replies, notifications: [...notifications, prove] };
  }

  processApplyThread(): Done | null {
    const batch = this.#applyWork.shift();
    if (batch === undefined) return null;
    for (const entry of batch) this.core.noteApplied(entry);
    const notify = (): void => this.core.reportApplied(batch);
    return { replies: [], notifications: [{ type: "MsgStorageApplyResp", notify }] };
  }

  /** Drops the log up to and including `index`. */
  compact(index: Index): void {
    this.#log = this.#log.filter((entry) => entry.index > index);
    this.core.compact(index);
  }

  /** Runs the disk and the state machine, then notifies the node. */
  #finish(): readonly Message[] {
    const written = this.processAppendThread();
    const applied = this.processApplyThread();
    for (const { notify } of [...(written?.notifications ?? []), ...(applied?.notifications ?? [])])
      notify();
    return written?.replies ?? [];
  }

  /** Messages that need not wait for the disk, including proposals for the leader. */
  #inTurn(messages: readonly Message[]): readonly Mail[] {
    const forwarded = this.#forwarded;
    this.#forwarded = [];
    const before = (end: number): readonly Mail[] =>
      forwarded.filter(({ position }) => position === end).map(({ mail }) => mail);
    const sent = messages.flatMap((message, position) =>
      isReply(message) ? before(position) : [...before(position), letter(message)],
    );
    return [...sent, ...before(messages.length)];
  }

  #handOut(): void {
    const entries = this.core.committed.next(this.core.applicable);
    if (entries.length === 0) return;
    this.observed.committed.push(...entries.map(entryText));
    this.#applyWork.push(entries);
  }

  #noteRole({ role, leader }: RoleChange): void {
    const soft = { lead: Number(leader), role: roleText(role) };
    if (soft.lead === this.#soft.lead && soft.role === this.#soft.role) return;
    this.#soft = soft;
    this.observed.soft = soft;
  }

  #noteJob(job: PersistJob): void {
    if (job.hardState !== null) this.observed.hs = hardStateText(job.hardState);
    this.observed.entries.push(...job.entries.map(entryText));
  }
}

const isReply = ({ kind }: Message): boolean => kind === "append-reply" || kind === "vote-reply";

const nothing = (): Observed => ({ soft: null, hs: null, entries: [], committed: [] });
