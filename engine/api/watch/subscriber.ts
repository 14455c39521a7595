import type { NlError } from "../../model/error-code.ts";
import type { Caller } from "../pipeline/caller.ts";
import { deltaFrames, type RowSource, SharedFrame } from "./frames.ts";
import { PendingChanges, type WatchFilter } from "./pending-changes.ts";
import type { Revision } from "./revision.ts";
import { SnapshotWalk } from "./snapshot.ts";

/** The reader's end of a watch, independent of the transport. */
export interface WatchSink {
  /** False: the reader is behind. Nothing more is sent before `WatchSession.drained`. */
  send(frame: SharedFrame): boolean;
  /** The watch ends from this side. */
  end(error: NlError): void;
}

export type Subscription = {
  readonly caller: Caller;
  readonly filter: WatchFilter;
  readonly wantsStatus: boolean;
  readonly finishedLimit: number;
};

/** One reader: first a snapshot or the changes since its revision, then deltas as it takes them. */
export class Subscriber {
  readonly caller: Caller;
  readonly filter: WatchFilter;
  readonly wantsStatus: boolean;
  readonly #sink: WatchSink;
  readonly #finishedLimit: number;
  readonly #backlog = new PendingChanges();
  #walk: SnapshotWalk | null = null;
  /** A snapshot that has not begun. Its reason is empty for the first one. */
  #dueSnapshot: { readonly reason: string } | null = null;
  /** When the reader stopped reading; null while it keeps up. */
  #blockedAtMillis: number | null = null;

  constructor(options: Subscription & { readonly sink: WatchSink }) {
    this.caller = options.caller;
    this.filter = options.filter;
    this.wantsStatus = options.wantsStatus;
    this.#finishedLimit = options.finishedLimit;
    this.#sink = options.sink;
  }

  /** True if the reader is up to date, so it can be sent the group's shared frames. */
  get isCurrent(): boolean {
    return this.#blockedAtMillis === null && !this.needsOwnFrames;
  }

  get needsOwnFrames(): boolean {
    return this.#walk !== null || this.#dueSnapshot !== null || this.#backlog.revision !== null;
  }

  get blockedAtMillis(): number | null {
    return this.#blockedAtMillis;
  }

  requireSnapshot(): void {
    this.#dueSnapshot = { reason: "" };
  }

  /** The next thing this reader gets is `resync`, then a new snapshot. */
  requireResync(reason: string): void {
    this.forget();
    this.#dueSnapshot = { reason };
  }

  /** Drops everything that has not been sent. */
  forget(): void {
    this.#walk = null;
    this.#backlog.clear();
    this.#dueSnapshot = null;
  }

  /** Keeps changes for later; more than `rowsMax` cost a resync. */
  keep(changes: PendingChanges, rowsMax: number): void {
    if (this.#dueSnapshot !== null) return;
    this.#backlog.merge(changes);
    if (this.#backlog.size > rowsMax) this.requireResync("the reader was too slow");
  }

  /** Sends one frame; `now` is monotonic. */
  send(frame: SharedFrame, now: number): void {
    if (!this.#sink.send(frame)) this.#blockedAtMillis = now;
  }

  drained(): void {
    this.#blockedAtMillis = null;
  }

  end(error: NlError): void {
    this.#sink.end(error);
  }

  /** Sends what is due until the reader is behind or nothing is left. */
  pump(source: RowSource, at: { readonly now: number; readonly revision: Revision }): void {
    const value = this.#dueSnapshot;
    if (value !== null && this.#blockedAtMillis === null) {
      this.#dueSnapshot = null;
      if (value.reason !== "") this.send(new SharedFrame({ $case: "resync", value }), at.now);
      const wanted = { filter: this.filter, finishedLimit: this.#finishedLimit };
      this.#walk = new SnapshotWalk({ ...wanted, view: source.view, revision: at.revision });
    }
    while (this.#walk !== null && this.#blockedAtMillis === null) {
      this.send(this.#walk.next(source), at.now);
      if (this.#walk.isDone) this.#walk = null;
    }
    if (this.#walk !== null || this.#blockedAtMillis !== null) return;
    if (this.#backlog.revision === null) return;
    // All frames of one flush: their number is bounded by the backlog.
    for (const frame of deltaFrames(source, this.#backlog)) this.send(frame, at.now);
    this.#backlog.clear();
  }
}
