import { type BlobId, type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { type BlobReport, REPORTED_MAX } from "../../model/blobs/blob-sync.ts";
import type { BlobLocation } from "../../model/blobs/manifest.ts";
import { bytesOnDisk } from "../../model/blobs/store-limits.ts";
import type { NodeId } from "../../model/ids.ts";
import { isReachable } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import { failureDomain } from "../../state/blobs/failure-domain.ts";
import { isObjectStoreWritable, OBJECT_STORE_STATE } from "../../state/blobs/object-store.ts";
import type { Fact } from "../../state/fact.ts";
import type { Leadership } from "../leadership.ts";
import { copyLocation, hasBusySource } from "../personal/copy-sources.ts";
import { addsDomain, type CopyNeed, copyNeed, takesCopies } from "./copy-need.ts";
import { keptFilesTest, SpreadQueue } from "./spread-queue.ts";

/** Records examined before other work gets a turn. */
const SCANNED_AT_ONCE = 5_000;
/** An order has at most this many bytes of small blobs, and one large blob. */
const ORDER_BYTES_MAX = 64 * 1024 * 1024;
/** The longest delay after a failed copy, as a multiple of the shortest. */
const BACKOFF_MAX = 64;
/** How long failures do not count while no holder responds, in lost-node timeouts. */
const SOURCE_TIMEOUT = 10;

export type NodeHealth = {
  readonly suspects: () => ReadonlySet<NodeId>;
  readonly lowOnDisk: () => ReadonlySet<NodeId>;
};

type Failures = {
  readonly count: number;
  readonly firstAtMillis: number;
  readonly retryAtMillis: number;
};

/** The blobs that need another copy, and which holder is making each. Local to one term. */
export class RepairQueue {
  readonly #leadership: Leadership;
  readonly #suspects: () => ReadonlySet<NodeId>;
  readonly #lowOnDisk: () => ReadonlySet<NodeId>;
  readonly #queue = new Set<BlobId>();
  readonly #spreading = new SpreadQueue();
  readonly #copying = new Map<BlobId, Holder>();
  readonly #failures = new Map<BlobId, Failures>();
  #scan: Iterator<BlobRecord> | null = null;
  /** The node table as the last scan saw it. */
  #nodes = "";
  #hasObjectStore = false;
  #unresponsive: ReadonlySet<Holder> = new Set();

  constructor(leadership: Leadership, { suspects, lowOnDisk }: NodeHealth) {
    this.#leadership = leadership;
    this.#suspects = suspects;
    this.#lowOnDisk = lowOnDisk;
  }

  /** False while a change of the nodes has not been applied to every blob. */
  get isCurrent(): boolean {
    return this.#scan === null;
  }

  onFacts(facts: readonly Fact[]): void {
    const records = this.#leadership.options.replica.view.records(BLOB);
    if (facts.some(changesHolders)) this.review();
    for (const fact of facts) {
      if (fact.kind !== "record-changed" || fact.recordKind !== BLOB.name) continue;
      this.#consider(fact.id as BlobId, records.get(fact.id as BlobId));
    }
  }

  /** Has the blobs of draining nodes copied if only these holders have them too. */
  discount(unresponsive: ReadonlySet<Holder>): void {
    this.#unresponsive = unresponsive;
    this.review();
  }

  /** Examines every blob again if the nodes or the settings have changed. */
  review(): void {
    const { replica, settings } = this.#leadership.options;
    const nodes = [...replica.view.nodes.values()].map(
      ({ id, liveness, drain, seat }) =>
        `${id} ${liveness} ${drain !== null} ${seat} ${failureDomain(replica.view, id)}`,
    );
    const hasObjectStore = isObjectStoreWritable(replica.view);
    if (hasObjectStore !== this.#hasObjectStore) {
      this.#hasObjectStore = hasObjectStore;
      // What failed with one kind of holder starts afresh with the other.
      this.#failures.clear();
      for (const [id, copier] of this.#copying)
        if (copier === OBJECT_STORE) this.#copying.delete(id);
    }
    const unresponsive = [...this.#unresponsive].sort();
    const summary = [
      settings.copyLimitBytes,
      settings.copiesLargerData,
      hasObjectStore,
      ...nodes,
      ...unresponsive,
    ].join();
    if (summary === this.#nodes) return;
    this.#nodes = summary;
    const isRunning = this.#scan !== null;
    this.#scan = replica.view.records(BLOB).values();
    if (!isRunning) this.#leadership.soon(() => this.#continueScan());
  }

  need(blob: BlobRecord, responding?: Holder): CopyNeed {
    const { replica, settings } = this.#leadership.options;
    const { copyLimitBytes, copiesLargerData } = settings;
    const unresponsive =
      responding !== undefined && this.#unresponsive.has(responding)
        ? this.#unresponsive.difference(new Set([responding]))
        : this.#unresponsive;
    return copyNeed(replica.view, blob, { copyLimitBytes, copiesLargerData, unresponsive });
  }

  failureCount(id: BlobId): number {
    return this.#failures.get(id)?.count ?? 0;
  }

  /** The blobs that lack a second copy or hold up a drain, oldest first. */
  *blobs(): Generator<BlobRecord> {
    const records = this.#leadership.options.replica.view.records(BLOB);
    for (const id of this.#queue) {
      const blob = records.get(id);
      if (blob !== undefined) yield blob;
    }
  }

  /** Only the holder that was ordered to copy can delay a copy, or make a drain give up on it. */
  noteFailed(holder: Holder, ids: readonly BlobId[]): void {
    const { clock, settings } = this.#leadership.options;
    for (const id of ids) {
      if (this.#copying.get(id) !== holder || !this.#isQueued(id)) continue;
      if (this.#queue.delete(id)) this.#queue.add(id);
      const nowMillis = clock.monotonicMillis();
      const firstAtMillis = this.#failures.get(id)?.firstAtMillis ?? nowMillis;
      // A silent source may return. The wait is limited, because its task host can keep it from being lost.
      const isOverdue = nowMillis - firstAtMillis >= SOURCE_TIMEOUT * settings.lostMillis;
      const count = this.failureCount(id) + (isOverdue || this.#hasSource(id) ? 1 : 0);
      const delayMillis = settings.watchMillis * Math.min(BACKOFF_MAX, 2 ** (count - 1));
      this.#failures.set(id, { count, firstAtMillis, retryAtMillis: nowMillis + delayMillis });
    }
  }

  /** The next copies for a holder that has finished its earlier ones. */
  take(report: BlobReport): readonly BlobLocation[] {
    const [{ holder }, { largeCopy }] = [report.changes, report];
    const { view } = this.#leadership.options.replica;
    for (const [id, copier] of this.#copying) {
      const hasEnded =
        copier === holder && !hasBusySource(view, view.records(BLOB).get(id), report.busySources);
      if (hasEnded || !isReachable(view, copier, this.#suspects())) this.#copying.delete(id);
    }
    if (largeCopy !== undefined && this.#isQueued(largeCopy)) this.#copying.set(largeCopy, holder);
    return this.#targets().includes(holder) ? this.#nextOrder(report) : [];
  }

  #nextOrder({
    changes: { holder },
    largeCopy,
    space,
    busySources,
  }: BlobReport): readonly BlobLocation[] {
    const { view } = this.#leadership.options.replica;
    const isLarge = ({ sizeBytes }: BlobRecord): boolean =>
      sizeBytes > this.#leadership.options.settings.largeBytes;
    const order: BlobLocation[] = [];
    let [bytes, hasLarge] = [0, largeCopy !== undefined];
    let spareBytes = space?.spareBytes ?? 0;
    const mayDisplace = this.#displacementTest();
    const fits = (blob: BlobRecord): boolean =>
      !(isLarge(blob) && hasLarge) &&
      (bytesOnDisk(blob.sizeBytes) <= spareBytes || mayDisplace(blob));
    const repairs = this.blobs()
      .filter((blob) => !hasBusySource(view, blob, busySources))
      .filter((blob) => !isLarge(blob) || fits(blob));
    const spreading = this.#spreading.offerTo(view, holder).filter(fits);
    const unhealthy: ReadonlySet<Holder> = this.#suspects().union(this.#lowOnDisk());
    const healthy = this.#targets().filter((target) => !unhealthy.has(target));
    for (const blob of concat(repairs.take(SCANNED_AT_ONCE), spreading)) {
      if (!this.#isDue(blob, holder) || !this.#isWellPlaced(blob, holder, healthy)) continue;
      if (isLarge(blob)) hasLarge = true;
      else bytes += blob.sizeBytes;
      if (order.length === REPORTED_MAX || (order.length > 0 && bytes > ORDER_BYTES_MAX)) break;
      spareBytes -= bytesOnDisk(blob.sizeBytes);
      this.#copying.set(blob.id, holder);
      order.push(copyLocation(view, blob, this.#suspects()));
    }
    return order;
  }

  /** Tests for the blobs that are copied even to a full store. Valid until the state changes. */
  #displacementTest(): (blob: BlobRecord) => boolean {
    const { replica, settings } = this.#leadership.options;
    const isKept = keptFilesTest({ view: replica.view, now: replica.time(), settings });
    return (blob) => {
      const need = this.need(blob);
      if (need !== "spread") return need !== "optional";
      return (
        blob.content === "upload" || (blob.sizeBytes <= settings.copyLimitBytes && isKept(blob))
      );
    };
  }

  /** A second copy stays on the machine of the first only if no other machine can take it. */
  #isWellPlaced(blob: BlobRecord, holder: Holder, healthy: readonly Holder[]): boolean {
    const { view } = this.#leadership.options.replica;
    if (addsDomain(view, blob, holder)) return true;
    const need = this.need(blob);
    if (need === "spread") return false;
    if (need === "evacuate" || this.failureCount(blob.id) > 0) return true;
    return !healthy.some((target) => addsDomain(view, blob, target));
  }

  #isQueued(id: BlobId): boolean {
    return this.#queue.has(id) || this.#spreading.has(id);
  }

  #hasSource(id: BlobId): boolean {
    const { view } = this.#leadership.options.replica;
    const holders = view.records(BLOB).get(id)?.holders ?? [];
    return holders.some((holder) => isReachable(view, holder, this.#suspects()));
  }

  #isDue(blob: BlobRecord, holder: Holder): boolean {
    const { id, holders } = blob;
    if (!this.#isTurnOf(blob, holder)) return false;
    if (holders.includes(holder) || this.#copying.has(id)) return false;
    const retryAtMillis = this.#failures.get(id)?.retryAtMillis ?? Number.NEGATIVE_INFINITY;
    return retryAtMillis <= this.#leadership.options.clock.monotonicMillis();
  }

  /** Object storage takes every copy. When it fails one that a drain waits for, servers try in turn. */
  #isTurnOf(blob: BlobRecord, holder: Holder): boolean {
    if (!this.#hasObjectStore || blob.holders.includes(OBJECT_STORE)) return true;
    const isForServer =
      this.failureCount(blob.id) % 2 === 1 &&
      this.need(blob) === "evacuate" &&
      this.#targets().length > 1;
    return isForServer === (holder !== OBJECT_STORE);
  }

  #continueScan(): void {
    const targets = this.#targets();
    for (let scanned = 0; scanned < SCANNED_AT_ONCE; scanned++) {
      const next = this.#scan?.next();
      if (next === undefined || next.done === true) {
        this.#scan = null;
        return;
      }
      this.#consider(next.value.id, next.value, targets);
    }
    this.#leadership.after(1, () => this.#continueScan());
  }

  #consider(id: BlobId, blob: BlobRecord | undefined, targets?: readonly Holder[]): void {
    const { view } = this.#leadership.options.replica;
    const hasTarget = ({ holders }: BlobRecord): boolean =>
      (targets ?? this.#targets()).some((target) => !holders.includes(target));
    const need = blob === undefined ? null : this.need(blob);
    if (blob === undefined || need === null || !hasTarget(blob)) {
      this.#forget(id);
    } else if (need === "spread") {
      if (this.#queue.has(id)) this.#forget(id);
      this.#spreading.add(view, blob);
    } else {
      // Failures to reach another machine must not make a drain give up on the blob.
      if (this.#spreading.has(id)) this.#forget(id);
      this.#queue.add(id);
    }
  }

  #forget(id: BlobId): void {
    this.#queue.delete(id);
    this.#spreading.delete(id);
    this.#copying.delete(id);
    this.#failures.delete(id);
  }

  #targets(): readonly Holder[] {
    const { view } = this.#leadership.options.replica;
    const servers = view.servers.filter(takesCopies).map(({ id }) => id);
    return isObjectStoreWritable(view) ? [OBJECT_STORE, ...servers] : servers;
  }
}

const changesHolders = (fact: Fact): boolean =>
  fact.kind === "node-changed" ||
  fact.kind === "node-removed" ||
  (fact.kind === "record-changed" && fact.recordKind === OBJECT_STORE_STATE.name);

function* concat<T>(first: Iterable<T>, second: Iterable<T>): Generator<T> {
  yield* first;
  yield* second;
}
