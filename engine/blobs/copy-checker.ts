import type { BlobId, Holder } from "../model/blobs/blob-id.ts";
import { type BlobReport, REPORTED_MAX, type SuspectCopy } from "../model/blobs/blob-sync.ts";
import type { KeptBlobs } from "../platform/blob-store.ts";
import type { Logger } from "../platform/logger.ts";
import type { Timers } from "../platform/timers.ts";
import type { BlobSettings } from "./settings.ts";

type Options = {
  readonly holder: Holder;
  readonly store: Pick<KeptBlobs, "sizeOf" | "verify" | "partlyReadable">;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly settings: BlobSettings;
  /** Called with a copy that this holder no longer has. */
  readonly onDropped: (id: BlobId) => void;
  /** Called with a copy that was unreadable, and may no longer be recorded. */
  readonly onReadable: (id: BlobId) => void;
  /** Called when `takeReport` has something new. */
  readonly onReport: () => void;
};

type Findings = Pick<BlobReport, "suspects" | "unreadable" | "damaged">;

/** Limit on each queue. Further suspects are ignored; their next reader or the scrub finds them. */
const SUSPECTS_MAX = 10_000;
/** The average rate at which false reports can make a holder read: 32 MiB/s. */
const BYTES_PER_MILLI = 32 * 1024;

/**
 * Follows up on copies that a reader could not use. A report is only a suspicion: the holder hashes
 * its copy and decides, so a false report costs a read and never a copy.
 */
export class CopyChecker {
  readonly #options: Options;
  readonly #unchecked = new Set<BlobId>();
  /** Copies of other holders, which the leader passes on. */
  readonly #suspects = new Map<string, SuspectCopy>();
  /** The copies whose last read failed. They are kept, and read again at growing intervals. */
  readonly #rechecks = new Map<BlobId, () => void>();
  /** Those that have failed repeatedly, until the leader knows. */
  readonly #unreadable = new Set<BlobId>();
  #isChecking = false;
  #isStopped = false;
  #cancelPause: () => void = () => {};

  constructor(options: Options) {
    this.#options = options;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelPause();
    for (const cancel of this.#rechecks.values()) cancel();
  }

  /** Whether the copy is here without being usable. The leader decides if it stays recorded. */
  isUnreadable(id: BlobId): boolean {
    return this.#rechecks.has(id) || this.#isPartlyReadable(id);
  }

  /** Has the holder check its copy soon. */
  suspect(id: BlobId, holder = this.#options.holder): void {
    if (holder === this.#options.holder) {
      if (this.#isPartlyReadable(id)) return;
      if (this.#unchecked.size < SUSPECTS_MAX) this.#unchecked.add(id);
      this.#checkNext();
    } else if (this.#suspects.size < SUSPECTS_MAX) {
      this.#suspects.set(`${holder} ${id}`, { id, holder });
      this.#options.onReport();
    }
  }

  /** Checks the local copies now. Afterwards, the store has a size only for those that are intact. */
  verify(ids: readonly BlobId[], done: () => void): void {
    const { store, holder, logger, onDropped } = this.#options;
    store.verify(ids, (verified) => {
      const { damaged = [], unreadable = [] } = verified.ok ? verified.value : {};
      const failed = new Set(unreadable);
      for (const id of ids) {
        if (failed.has(id)) this.#noteUnreadable(id);
        else this.#forgetUnreadable(id);
        if (!this.#isPartlyReadable(id)) continue;
        logger.log("warn", "a copy of job data is partly damaged", { holder, blob: id });
        this.#options.onReport();
      }
      for (const id of damaged) {
        logger.log("warn", "removed a damaged copy of job data", { holder, blob: id });
        onDropped(id);
      }
      done();
    });
  }

  /** What to report, and the function to call when the leader has received it. */
  takeReport(): [Findings, () => void] {
    const suspects = [...this.#suspects.entries().take(REPORTED_MAX)];
    const unreadable = [...this.#unreadable.values().take(REPORTED_MAX)];
    // Repeated in each report, because another holder may return, or a job may need the data.
    const damaged = [...(this.#options.store.partlyReadable?.values().take(REPORTED_MAX) ?? [])];
    const confirm = (): void => {
      for (const [key] of suspects) this.#suspects.delete(key);
      for (const id of unreadable) this.#unreadable.delete(id);
    };
    return [{ suspects: suspects.map(([, copy]) => copy), unreadable, damaged }, confirm];
  }

  #isPartlyReadable(id: BlobId): boolean {
    return this.#options.store.partlyReadable?.has(id) ?? false;
  }

  #checkNext(): void {
    const { store, timers, onDropped } = this.#options;
    const [id] = this.#unchecked;
    if (id === undefined || this.#isChecking || this.#isStopped) return;
    this.#unchecked.delete(id);
    this.#isChecking = true;
    this.verify([id], () => {
      const sizeBytes = store.sizeOf(id);
      if (sizeBytes === null && !this.isUnreadable(id)) onDropped(id);
      if (this.#isStopped) return;
      this.#cancelPause = timers.after((sizeBytes ?? 0) / BYTES_PER_MILLI, () => {
        this.#isChecking = false;
        this.#checkNext();
      });
    });
  }

  #noteUnreadable(id: BlobId): void {
    const { holder, logger, settings } = this.#options;
    if (this.#rechecks.has(id)) return;
    logger.log("warn", "cannot read a copy of job data", { holder, blob: id });
    this.#recheckLater(id, settings.recheckMillis);
  }

  #recheckLater(id: BlobId, delayMillis: number): void {
    const { store, timers, settings, onDropped, onReport } = this.#options;
    if (this.#isStopped) return;
    const conclude = (): void => {
      if (this.#rechecks.has(id)) {
        this.#unreadable.add(id);
        this.#recheckLater(id, Math.min(2 * delayMillis, settings.auditMillis));
        onReport();
      } else if (store.sizeOf(id) === null) onDropped(id);
    };
    this.#rechecks.get(id)?.();
    const cancel = timers.after(delayMillis, () => this.verify([id], conclude));
    this.#rechecks.set(id, cancel);
  }

  #forgetUnreadable(id: BlobId): void {
    const cancel = this.#rechecks.get(id);
    if (cancel === undefined) return;
    cancel();
    this.#rechecks.delete(id);
    this.#unreadable.delete(id);
    this.#options.onReadable(id);
  }
}
