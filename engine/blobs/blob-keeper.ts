import type { BlobId, Holder } from "../model/blobs/blob-id.ts";
import {
  type BlobChanges,
  type BlobOrders,
  type BlobReport,
  REPORTED_MAX,
  type SealedAttempt,
  type StoredBlob,
  type StoreSpace,
} from "../model/blobs/blob-sync.ts";
import type { BlobLocation, BlobSource } from "../model/blobs/manifest.ts";
import type { AttemptId, Index } from "../model/ids.ts";
import { PERSONAL_ADDRESS } from "../model/node/personal-node.ts";
import type { BlobControl, KeptBlobs, ScrubLog } from "../platform/blob-store.ts";
import type { Ports } from "../platform/ports.ts";
import { BlobFetcher, type Failures } from "./blob-fetcher.ts";
import { BlobInventory } from "./blob-inventory.ts";
import { CopyChecker } from "./copy-checker.ts";
import { Scrub } from "./scrub.ts";
import type { BlobSettings } from "./settings.ts";
import { UnreportedChanges } from "./unreported-changes.ts";

/** After a report with this many changes, the next ones are collected this many times as long. */
const BUSY_CHANGES = 16;
const BUSY_FACTOR = 4;

export type BlobKeeperOptions = Omit<Ports, "random"> & {
  readonly holder: Holder;
  readonly store: KeptBlobs;
  readonly control: Pick<BlobControl, "sync">;
  /** False on a worker node. */
  readonly takesCopies: boolean;
  /** On a worker node, the servers. */
  readonly relays: () => readonly BlobSource[];
  readonly isDiskLow: () => boolean;
  /** Absent for object storage, which has no limit. */
  readonly space?: () => StoreSpace;
  /** Absent for object storage, which is listed instead of read. */
  readonly scrubLog?: ScrubLog;
  readonly settings: BlobSettings;
};

/**
 * A holder's half of the data store: reports what the store has, and copies and deletes what the
 * leader orders. One call is in flight at a time, so an order always follows the last report.
 */
export class BlobKeeper {
  readonly inventory: BlobInventory;
  readonly fetcher: BlobFetcher;
  readonly checker: CopyChecker;
  /** Called at the leader's first response. */
  onFirstOrders: () => void = () => {};
  readonly #options: BlobKeeperOptions;
  readonly #scrub: Scrub | null;
  readonly #changes = new UnreportedChanges();
  /** Output that is removed when its excerpt is written, unless this node holds it again by then. */
  readonly #trimming = new Set<BlobId>();
  readonly #busySources = new Set<Holder>();
  #failed: BlobId[] = [];
  #audit: BlobReport["audit"] = "";
  #seenIndex = 0 as Index;
  #ticket = "";
  #hasOrders = false;
  #isRunning = false;
  #isCalling = false;
  #isCopying = false;
  #largeCopy: BlobId | undefined;
  #isBusy = false;
  /** The delay of a report of files. It is 0 unless tasks finish faster than they are reported. */
  #filesMillis = 0;
  #dueAtMillis = Number.POSITIVE_INFINITY;
  #cachesDueAtMillis = 0;
  #auditDueAtMillis = 0;
  #cancelTimer: () => void = () => {};

  constructor(options: BlobKeeperOptions) {
    this.#options = options;
    this.inventory = new BlobInventory(options.store, () => this.syncSoon());
    const onDropped = (id: BlobId): void => this.noteDropped(id);
    const checker = new CopyChecker({
      ...options,
      onDropped,
      onReadable: (id) => this.inventory.check([id]),
      onReport: () => this.syncSoon(),
    });
    this.checker = checker;
    const onProgress = this.noteProgress.bind(this);
    this.fetcher = new BlobFetcher({ ...options, checker, onMissing: onDropped, onProgress });
    const { scrubLog } = options;
    const verify = checker.verify.bind(checker);
    this.#scrub = scrubLog === undefined ? null : new Scrub({ ...options, scrubLog, verify });
  }

  /** Whether a leader has responded since the start. */
  get hasOrders(): boolean {
    return this.#hasOrders;
  }

  get isDiskLow(): boolean {
    return this.#options.isDiskLow();
  }

  start(): void {
    this.#isRunning = true;
    this.#scrub?.start();
    this.#syncWithin(0);
  }

  stop(): void {
    this.#isRunning = false;
    this.#scrub?.stop();
    this.checker.stop();
    this.#cancelTimer();
  }

  /** Call it when the leader may have new orders. */
  syncSoon(): void {
    this.#syncWithin(this.#batchMillis);
  }

  /** Each report costs a log entry and calls between the holders, however little it contains. */
  get #batchMillis(): number {
    return this.#options.settings.batchMillis * (this.#isBusy ? BUSY_FACTOR : 1);
  }

  /** The blobs must be in the store. */
  noteSealed(sealed: SealedAttempt, onCommitted: () => void): void {
    const unpin = this.inventory.pin(sealed.blobs.map(({ id }) => id));
    this.#changes.add("sealed", sealed, () => {
      unpin();
      onCommitted();
    });
    // Another job may be waiting for the files. A task that left nothing can wait for the next poll.
    if (hasFiles(sealed)) this.#syncWithin(this.#filesMillis);
    else if (sealed.blobs.length > 0) this.syncSoon();
  }

  /** Sent with the next report. Null ends the work, so that a short one costs no log entry. */
  noteProgress(attemptId: AttemptId, detail: string | null): void {
    this.#changes.setProgress(attemptId, detail);
  }

  /** With `isOneOfMany`, it shares a log entry with the archives that follow it. */
  noteUpload(upload: StoredBlob, isOneOfMany = false): void {
    this.#changes.add("uploads", upload);
    if (isOneOfMany) this.syncSoon();
    else this.#syncWithin(0);
  }

  noteDropped(id: BlobId): void {
    if (this.checker.isUnreadable(id)) return;
    this.#changes.add("dropped", id);
    this.syncSoon();
  }

  /** For an upload that was removed to keep its user within the limit. */
  noteEvicted(id: BlobId): void {
    this.#options.logger.log("debug", "deleting an upload over its user's limit", { blob: id });
    this.#changes.add("trimmed", id, () => this.noteDropped(id));
    this.syncSoon();
  }

  #syncWithin(millis: number): void {
    const { clock, timers } = this.#options;
    const dueAtMillis = clock.monotonicMillis() + millis;
    if (!this.#isRunning || dueAtMillis >= this.#dueAtMillis) return;
    this.#dueAtMillis = dueAtMillis;
    this.#cancelTimer();
    if (!this.#isCalling) this.#cancelTimer = timers.after(millis, () => this.#sync());
  }

  #sync(): void {
    const { holder, store, control, takesCopies, isDiskLow } = this.#options;
    this.#isCalling = true;
    this.#dueAtMillis = Number.POSITIVE_INFINITY;
    this.#startPeriodicChecks();
    const [changes, confirm] = this.#changes.take(holder, (id) => store.sizeOf(id) !== null);
    const count = changes.sealed.length + changes.added.length;
    this.#isBusy = count >= BUSY_CHANGES && count < REPORTED_MAX;
    const isBurst = changes.sealed.filter(hasFiles).length > 1;
    this.#filesMillis = isBurst ? this.#options.settings.batchMillis / 2 : 0;
    const [findings, confirmFindings] = this.checker.takeReport();
    const report: BlobReport = {
      ...findings,
      changes,
      checks: this.inventory.takeChecks(),
      failed: this.#failed.splice(0),
      wantsCopies: takesCopies && !this.#isCopying && !isDiskLow(),
      largeCopy: this.#largeCopy,
      busySources: [...this.#busySources],
      audit: this.#audit,
      seenIndex: this.#seenIndex,
      excessBytes: store.excessBytes,
      isDiskLow: isDiskLow(),
      space: this.#options.space?.(),
      ticket: this.#ticket,
    };
    control.sync(report, (response) => {
      if (!this.#isRunning) return;
      const orders = response.ok ? response.value : null;
      this.#ticket = orders?.ticket ?? this.#ticket;
      if (orders?.isRejected === false) {
        confirm();
        confirmFindings();
        for (const id of heldAfter(changes)) this.#trimming.delete(id);
        this.#applyOrders(orders);
      } else {
        this.inventory.check(report.checks.map(({ id }) => id));
      }
      this.#isCalling = false;
      this.#scheduleNext(orders);
    });
  }

  #startPeriodicChecks(): void {
    const { clock, settings } = this.#options;
    const nowMillis = clock.monotonicMillis();
    if (nowMillis >= this.#cachesDueAtMillis) {
      this.#cachesDueAtMillis = nowMillis + settings.cacheMillis;
      this.inventory.checkExtras();
    }
    if (nowMillis >= this.#auditDueAtMillis) {
      this.#auditDueAtMillis = nowMillis + settings.auditMillis;
      this.#audit = "start";
      if (this.#seenIndex > 0) this.inventory.checkAll();
    }
  }

  #scheduleNext(orders: BlobOrders | null): void {
    const { clock, settings } = this.#options;
    const requested = Math.max(0, this.#dueAtMillis - clock.monotonicMillis());
    this.#dueAtMillis = Number.POSITIVE_INFINITY;
    if (orders === null || orders.isRejected) {
      // The leader may have moved on by a page.
      if (this.#audit !== "") this.#audit = "start";
      // A lost response may have ordered removals, which would otherwise wait for the audit.
      if (this.#options.store.excessBytes > 0 || this.#options.isDiskLow())
        this.inventory.checkAll();
      this.#syncWithin(orders === null ? settings.retryMillis : settings.batchMillis);
      return;
    }
    const hasMore =
      !this.#changes.isEmpty ||
      this.inventory.hasUnchecked ||
      this.#audit !== "" ||
      (orders.remove.length > 0 && this.#options.store.excessBytes > 0);
    this.#syncWithin(Math.min(requested, hasMore ? this.#batchMillis : this.#idleMillis(orders)));
  }

  /** A server polls for copies to make, which must not wait longer in a large cluster. */
  #idleMillis({ idleMillis }: BlobOrders): number {
    const { settings, takesCopies } = this.#options;
    return Math.max(settings.pollMillis, takesCopies ? 0 : idleMillis);
  }

  #applyOrders(orders: BlobOrders): void {
    const isFirst = !this.#hasOrders;
    this.#hasOrders = true;
    this.#seenIndex = orders.index;
    for (const id of orders.remove) this.inventory.remove(id);
    this.inventory.checkLater(orders.cached);
    this.inventory.check(orders.deleted);
    if (orders.hasGap || isFirst) this.inventory.checkAll();
    this.#compare(orders);
    for (const id of orders.verify) this.checker.suspect(id);
    for (const output of orders.excerpts) this.#trim(output);
    for (const [worker, blobs] of Map.groupBy(orders.copies, personalSource)) {
      if (worker === undefined) this.#startCopies(blobs);
      else this.#startPersonalCopies(worker, blobs);
    }
    if (isFirst) this.onFirstOrders();
  }

  /** Reports the blobs of an audit page that this holder should have, but does not. */
  #compare({ expected, isAuditComplete }: BlobOrders): void {
    const absent = expected.filter((id) => this.#options.store.sizeOf(id) === null);
    // Only a read distinguishes a missing file from a disk error.
    if (absent.length > 0) {
      this.checker.verify(absent, () => {
        for (const id of absent) this.noteDropped(id);
      });
    }
    if (this.#audit !== "") this.#audit = isAuditComplete ? "" : "continue";
  }

  #trim({ id, attemptId }: BlobOrders["excerpts"][number]): void {
    this.#trimming.add(id);
    this.#options.store.excerpt(id, attemptId, (excerpt) => {
      if (excerpt.ok) this.noteSealed({ attemptId, blobs: [excerpt.value] }, () => {});
      if (this.#trimming.delete(id)) this.inventory.remove(id);
      this.syncSoon();
    });
  }

  /** Small copies do not wait for a large one. */
  #startCopies(ordered: readonly BlobLocation[]): void {
    const large = ordered.find(({ sizeBytes }) => sizeBytes > this.#options.settings.largeBytes);
    const others = ordered.filter(({ id }) => id !== (this.#largeCopy ?? large?.id));
    if (large !== undefined && this.#largeCopy === undefined) {
      this.#largeCopy = large.id;
      this.#copy([large], () => {
        this.#largeCopy = undefined;
      });
    }
    if (others.length === 0) return;
    this.#isCopying = true;
    this.#copy(others, () => {
      this.#isCopying = false;
    });
  }

  /** Its owner decides how slowly it delivers, so only its own copies wait for these. */
  #startPersonalCopies(worker: Holder, blobs: readonly BlobLocation[]): void {
    if (this.#busySources.has(worker)) return;
    this.#busySources.add(worker);
    this.#copy(blobs, () => this.#busySources.delete(worker));
    this.syncSoon();
  }

  #copy(blobs: readonly BlobLocation[], onEnd: () => void): void {
    const unpins = new Map(blobs.map(({ id }) => [id, this.inventory.pin([id])]));
    // A silent source must not keep the other copies unreported and pinned.
    const onStored = (id: BlobId): void => {
      this.#changes.add("added", id, unpins.get(id));
      unpins.delete(id);
    };
    const onFetched = (failures: Failures): void => {
      for (const unpin of unpins.values()) unpin();
      this.#failed.push(...failures.keys());
      const [why] = failures.values();
      if (why !== undefined) {
        this.#options.logger.log("warn", "cannot copy job data", { blobs: failures.size, why });
      }
      onEnd();
      if (suggestsBacklog(blobs) && why === undefined)
        this.#syncWithin(this.#options.settings.batchMillis / 4);
      else this.syncSoon();
    };
    this.fetcher.fetch(blobs, "", onFetched, onStored);
  }
}

const personalSource = ({ sources }: BlobLocation): Holder | undefined =>
  sources.find(({ address }) => address === PERSONAL_ADDRESS)?.nodeId;

const hasFiles = ({ blobs }: SealedAttempt): boolean =>
  blobs.some(({ content }) => content === "files");

/** A few small blobs do not, and an earlier call would only make the next batch smaller. */
const suggestsBacklog = (blobs: readonly BlobLocation[]): boolean =>
  blobs.length === REPORTED_MAX ||
  (blobs.length > 1 && blobs.some(({ sizeBytes }) => sizeBytes > 16 * 1024));

const heldAfter = ({ sealed, added }: BlobChanges): readonly BlobId[] => [
  ...sealed.flatMap(({ blobs }) => blobs.map(({ id }) => id)),
  ...added,
];
