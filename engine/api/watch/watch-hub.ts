import { WatchService } from "../../../proto/gen/nl/v1/watch.ts";
import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId, NodeId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import { statusMessage } from "../cluster/status.ts";
import { changedJobId } from "../jobs/job-changes.ts";
import { maySeeItems } from "../jobs/redact-job.ts";
import { whyWaiting } from "../jobs/why-waiting.ts";
import { nodeMessages } from "../nodes/node-message.ts";
import { reauthorize } from "../pipeline/admit-caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { draining } from "../pipeline/errors.ts";
import { type Change, ChangeRing } from "./change-ring.ts";
import { deltaFrames, type RowSource, SharedFrame } from "./frames.ts";
import { PendingChanges, type WatchFilter } from "./pending-changes.ts";
import { isAfter, lastRevisionAt, type Revision } from "./revision.ts";
import { SentStatuses } from "./sent-statuses.ts";
import type { Subscription } from "./subscriber.ts";
import { Subscriber, type WatchSink } from "./subscriber.ts";
import { WatchedRuns } from "./watched-runs.ts";

/** The number of changes kept for readers that reconnect. */
const RING_CAPACITY = 10_000;
/** The ring is compacted once this many jobs have been removed, and then none for this long. */
const COMPACT_REMOVALS = 1_000;
const COMPACT_AFTER_MILLIS = 2_000;
const SUBSCRIBERS_MAX = 1_000;
/** Maximum rows queued for a slow reader; beyond this it gets a new snapshot. */
const BACKLOG_MAX = 10_000;
/** The server's memory for each row that is queued for any reader. */
const BYTES_PER_QUEUED_ROW = 2_048;
/** Changes within this window form one frame, with the latest state of each row. */
const WINDOW_MILLIS = 100;
const BEAT_MILLIS = 1_000;
/** A follower's digest is up to a second old, and a screen shows a new status within two. */
const STATUS_CHECKS_PER_BEAT = 2;
/** A reader that is blocked for this long gets a new snapshot, and is later disconnected. */
const RESYNC_AFTER_MILLIS = 10_000;
const END_AFTER_MILLIS = 60_000;

export type WatchSession = {
  /** The reader has resumed reading. */
  readonly drained: () => void;
  readonly close: () => void;
};

/** Readers with the same filter and rights: each frame is built and encoded once for all of them. */
type Group = {
  readonly filter: WatchFilter;
  readonly subscribers: Set<Subscriber>;
  readonly window: PendingChanges;
  isFlushDue: boolean;
};

/** Sends the changes applied on this node to all its watchers. */
export class WatchHub {
  readonly #context: ApiContext;
  readonly #groups = new Map<string, Group>();
  /** Groups that watch a single job; they are notified immediately. */
  readonly #byJob = new Map<JobId, Set<Group>>();
  readonly #ring: ChangeRing;
  readonly #sent = new SentStatuses();
  #count = 0;
  #cancelBeat: (() => void) | null = null;
  #removals = 0;
  #cancelCompaction: (() => void) | null = null;

  constructor(context: ApiContext) {
    this.#context = context;
    this.#ring = new ChangeRing(RING_CAPACITY, lastRevisionAt(context.replica.view.appliedIndex));
  }

  /** The revision that has seen everything applied here. */
  get revision(): Revision {
    return this.#ring.newest;
  }

  /** `since` null = from a snapshot. Frames may be sent before this returns. */
  subscribe(
    request: Subscription & { readonly since: Revision | null },
    sink: WatchSink,
  ): Result<WatchSession, NlError> {
    if (this.#count >= SUBSCRIBERS_MAX) return err(tooManyWatchers());
    const subscriber = new Subscriber({ ...request, sink });
    const group = this.#join(subscriber);
    subscriber.send(this.#hello(), this.#now());
    this.#begin(subscriber, request.since);
    this.#pump(subscriber);
    if (subscriber.wantsStatus) subscriber.send(this.#statusFrame(), this.#now());
    let isOpen = true;
    return ok({
      drained: () => {
        if (!isOpen) return;
        subscriber.drained();
        this.#pump(subscriber);
      },
      close: () => {
        if (!isOpen) return;
        isOpen = false;
        this.#leave(subscriber, group);
      },
    });
  }

  /** To be called with every batch of facts, on the replica's turn. */
  onFacts(facts: readonly Fact[], view: ClusterView): void {
    const urgent = new Set<Group>();
    const removalsBefore = this.#removals;
    for (const fact of facts) {
      const change: Change = { fact, at: view.appliedAt as UnixMillis };
      this.#ring.push(change);
      if (fact.kind === "job-removed") this.#removals += 1;
      if (this.#count > 0) this.#note(change, urgent);
    }
    for (const group of urgent) this.#flush(group);
    if (this.#removals > Math.max(removalsBefore, COMPACT_REMOVALS)) this.#compactLater();
  }

  stop(): void {
    this.#cancelCompaction?.();
    this.#cancelBeat?.();
    this.#cancelBeat = null;
    const error = draining(this.#context.nodeId);
    for (const group of [...this.#groups.values()]) {
      for (const subscriber of [...group.subscribers]) {
        this.#leave(subscriber, group);
        subscriber.end(error);
      }
    }
  }

  #compactLater(): void {
    this.#cancelCompaction?.();
    this.#cancelCompaction = this.#context.platform.timers.after(COMPACT_AFTER_MILLIS, () => {
      this.#removals = 0;
      this.#ring.compact();
    });
  }

  #note(change: Change, urgent: Set<Group>): void {
    const jobId = changedJobId(change.fact);
    const byJob = jobId && this.#byJob.get(jobId);
    if (byJob) {
      for (const group of byJob) {
        group.window.add(change, group.filter);
        urgent.add(group);
      }
    }
    for (const group of this.#groups.values()) {
      if (group.filter.jobId !== null) continue;
      group.window.add(change, group.filter);
      if (group.isFlushDue) continue;
      group.isFlushDue = true;
      this.#context.platform.timers.after(WINDOW_MILLIS, () => this.#flush(group));
    }
  }

  /** One set of frames for every reader that keeps up; the others keep what they missed. */
  #flush(group: Group): void {
    group.isFlushDue = false;
    const [first] = group.subscribers;
    if (group.window.revision === null || first === undefined) return;
    const source = this.#source(first);
    const frames = deltaFrames(source, group.window);
    const now = this.#now();
    for (const subscriber of group.subscribers) {
      if (subscriber.isCurrent) {
        for (const frame of frames) subscriber.send(frame, now);
      } else {
        subscriber.keep(group.window, this.#backlogMax());
        this.#pump(subscriber);
      }
    }
    group.window.clear();
  }

  #begin(subscriber: Subscriber, since: Revision | null): void {
    const { view } = this.#context.replica;
    if (since === null) {
      subscriber.requireSnapshot();
      return;
    }
    const isAhead = isAfter(since, this.#ring.newest) && since.index > view.appliedIndex;
    const missed = isAhead ? null : this.#ring.since(since);
    if (missed === null) {
      subscriber.requireResync(
        isAhead ? "this node is behind that revision" : "that revision is too old",
      );
      return;
    }
    const changes = new PendingChanges();
    for (const change of missed) changes.add(change, subscriber.filter);
    changes.addNodes(view.nodes.keys(), subscriber.filter, this.#ring.newest);
    if (changes.revision !== null) subscriber.keep(changes, this.#backlogMax());
  }

  #backlogMax(): number {
    return Math.min(BACKLOG_MAX, this.#context.memoryBytes / BYTES_PER_QUEUED_ROW / this.#count);
  }

  /**
   * Frames for one reader cost a megabyte or more until it has taken them, so it waits for a turn.
   * A reader of one job needs none.
   */
  #pump(subscriber: Subscriber): void {
    const { readers, platform } = this.#context;
    if (subscriber.blockedAtMillis !== null) return;
    if (subscriber.needsOwnFrames) {
      const onTurn = (): void => platform.timers.soon(() => this.#pump(subscriber));
      if (subscriber.filter.jobId === null && !readers.watch.request(subscriber, onTurn)) return;
      subscriber.pump(this.#source(subscriber), { now: this.#now(), revision: this.#ring.newest });
    }
    if (subscriber.isCurrent) readers.watch.release(subscriber);
  }

  #join(subscriber: Subscriber): Group {
    const { filter, caller } = subscriber;
    const rights = [
      caller.principal,
      caller.person,
      caller.credential?.role,
      caller.credential?.maxRole,
    ];
    const key = JSON.stringify([Object.values(filter), filter.jobs && rights]);
    let group = this.#groups.get(key);
    if (group === undefined) {
      const subscribers = new Set<Subscriber>();
      group = { filter, subscribers, window: new PendingChanges(), isFlushDue: false };
      this.#groups.set(key, group);
      if (filter.jobId !== null) addToSet(this.#byJob, filter.jobId, group);
    }
    // What the group has gathered so far is in the snapshot, or among the changes since.
    this.#flush(group);
    group.subscribers.add(subscriber);
    this.#count += 1;
    if (this.#count === 1) this.#scheduleBeat();
    return group;
  }

  #leave(subscriber: Subscriber, group: Group): void {
    if (!group.subscribers.delete(subscriber)) return;
    subscriber.forget();
    this.#context.readers.watch.release(subscriber);
    this.#count -= 1;
    if (this.#count === 0) this.#cancelBeat?.();
    if (group.subscribers.size > 0) return;
    for (const [key, value] of this.#groups) if (value === group) this.#groups.delete(key);
    if (group.filter.jobId !== null) removeFromSet(this.#byJob, group.filter.jobId, group);
  }

  #scheduleBeat(check = 1): void {
    const { timers } = this.#context.platform;
    this.#cancelBeat = timers.after(BEAT_MILLIS / STATUS_CHECKS_PER_BEAT, () => {
      this.#scheduleBeat((check % STATUS_CHECKS_PER_BEAT) + 1);
      this.#sendStatusChanges();
      if (check === STATUS_CHECKS_PER_BEAT) this.#beat();
    });
  }

  #sendStatusChanges(): void {
    const groups = [...this.#groups.values()].filter(({ filter }) => filter.nodes);
    if (groups.length === 0) return;
    const changed = this.#sent.takeChanged(nodeMessages(this.#context));
    if (changed.length === 0) return;
    const nodeIds = changed.map(({ id }) => id as NodeId);
    for (const group of groups) {
      group.window.addNodes(nodeIds, group.filter, this.#ring.newest);
      this.#flush(group);
    }
  }

  /**
   * Once a second: pings every reader, sends the status if requested, and times out slow readers.
   */
  #beat(): void {
    const now = this.#now();
    const sentAt = this.#context.platform.clock.now();
    const ping = new SharedFrame({ $case: "ping", value: { sentAt } });
    const status = this.#statusFrame();
    for (const group of [...this.#groups.values()]) {
      for (const subscriber of [...group.subscribers]) {
        if (subscriber.blockedAtMillis === null) {
          if (subscriber.wantsStatus) subscriber.send(status, now);
          subscriber.send(ping, now);
        } else {
          this.#checkBlocked(subscriber, group, now - subscriber.blockedAtMillis);
        }
      }
    }
  }

  #checkBlocked(subscriber: Subscriber, group: Group, blockedMillis: number): void {
    if (blockedMillis >= END_AFTER_MILLIS) {
      this.#leave(subscriber, group);
      subscriber.end(
        nlError("overloaded", "the client stopped reading the stream", "start a new watch", 1_000),
      );
    } else if (blockedMillis >= RESYNC_AFTER_MILLIS) {
      subscriber.requireResync("the reader was too slow");
      this.#context.readers.watch.release(subscriber);
    }
  }

  /** A snapshot replaced the state: which rows changed is not known. */
  onRestored(view: ClusterView): void {
    this.#ring.reset(lastRevisionAt(view.appliedIndex));
    for (const group of this.#groups.values()) {
      group.window.clear();
      for (const subscriber of group.subscribers) {
        subscriber.requireResync("this node took over a snapshot");
        this.#pump(subscriber);
      }
    }
  }

  #hello(): SharedFrame {
    const { replica, nodeId } = this.#context;
    const addresses: string[] = [];
    for (const node of replica.view.nodes.values()) {
      if (node.roles.includes("server") && node.rpcAddress !== "") addresses.push(node.rpcAddress);
    }
    const { clusterName } = replica.view;
    return new SharedFrame({ $case: "hello", value: { nodeId, clusterName, addresses } });
  }

  #statusFrame(): SharedFrame {
    return new SharedFrame({ $case: "status", value: statusMessage(this.#context) });
  }

  #source({ filter, caller }: Subscriber): RowSource {
    // A watch stays open for days, also if its user gets another role.
    const current = reauthorize(this.#context, caller, WatchService.watch.path);
    const { replica, digests } = this.#context;
    const why = whyWaiting(this.#context);
    return {
      view: replica.view,
      contacts: digests.contacts(),
      sent: this.#sent,
      runs: new WatchedRuns(replica.view, filter),
      isDetailed: filter.jobId !== null,
      maySee: (job) =>
        current.ok && maySeeItems({ caller: current.value, view: replica.view }, job),
      // Omits the queue position, which changes even when the job does not.
      waitingFor: (jobId) => why.of(jobId)?.words ?? "",
    };
  }

  #now(): number {
    return this.#context.platform.clock.monotonicMillis();
  }
}

const tooManyWatchers = (): NlError =>
  nlError(
    "overloaded",
    `this node has reached its limit of ${SUBSCRIBERS_MAX} watchers`,
    "try another node",
    5_000,
  );
