import type { BlobId } from "../model/blobs/blob-id.ts";
import type { StoredBlob } from "../model/blobs/blob-sync.ts";
import type { BlobPage, KeptBlobs, ScrubLog, ScrubPosition } from "../platform/blob-store.ts";
import type { Clock } from "../platform/clock.ts";
import type { Timers } from "../platform/timers.ts";
import type { BlobSettings } from "./settings.ts";

type Options = {
  readonly store: Pick<KeptBlobs, "list">;
  readonly verify: (ids: readonly BlobId[], done: () => void) => void;
  readonly scrubLog: ScrubLog;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly settings: BlobSettings;
};

/** A pass reads 4 MiB/s, or up to 128 MiB/s if it would otherwise be late. */
const BYTES_PER_MILLI = { min: 4 * 1024, max: 128 * 1024 };
/** What opening a file costs, as bytes read. */
const FILE_BYTES = 64 * 1024;
/** A pass pauses and saves its position after this much, or after one larger blob. */
const STEP_BYTES = 4 * 1024 * 1024;

/**
 * Hashes every local copy, so that damage is repaired before the other copy is needed. A pass
 * starts every `scrubMillis` and is paced to end within that time, so two checks of a copy are at
 * most twice that far apart. It continues after a restart.
 */
export class Scrub {
  readonly #options: Options;
  /** The cost of what the pass has not checked yet. */
  #remainingBytes = 0;
  #isStopped = false;
  #cancelTimer: () => void = () => {};

  constructor(options: Options) {
    this.#options = options;
  }

  start(): void {
    this.#after(this.#options.settings.scrubPollMillis, () => this.#resumeIfDue());
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer();
  }

  #resumeIfDue(): void {
    const { scrubLog, clock, settings } = this.#options;
    const saved = scrubLog.load();
    const now = clock.now();
    if (saved !== null && saved.cursor !== null) {
      // A clock that was set back must not slow the pass down.
      this.#measure(saved.startedAt > now ? { ...saved, startedAt: now } : saved);
    } else if (saved === null || Math.abs(now - saved.startedAt) >= settings.scrubMillis) {
      this.#measure({ startedAt: now, cursor: "", lastId: "" });
    } else this.start();
  }

  #measure(position: ScrubPosition, cursor = position.cursor, bytes = 0): void {
    if (cursor === null) {
      this.#remainingBytes = bytes;
      this.#checkPage(position);
      return;
    }
    this.#list(cursor, ({ blobs, next }) => this.#measure(position, next, bytes + cost(blobs)));
  }

  #checkPage(position: ScrubPosition): void {
    if (position.cursor === null) {
      this.#options.scrubLog.save(position);
      this.start();
      return;
    }
    this.#list(position.cursor, (page) => {
      const sorted = page.blobs.toSorted((a, b) => (a.id < b.id ? -1 : 1));
      // If that blob was removed, the cursor may now yield another page, so nothing is skipped.
      const checked = sorted.findIndex(({ id }) => id === position.lastId) + 1;
      this.#step(position, { next: page.next, unchecked: sorted.slice(checked).reverse() });
    });
  }

  #step(position: ScrubPosition, page: Pick<BlobPage, "next"> & { unchecked: StoredBlob[] }): void {
    const ids: BlobId[] = [];
    let bytes = 0;
    while (bytes < STEP_BYTES) {
      const blob = page.unchecked.pop();
      if (blob === undefined) break;
      ids.push(blob.id);
      bytes += cost([blob]);
    }
    const lastId = ids.at(-1);
    if (lastId === undefined) {
      this.#checkPage({ ...position, cursor: page.next, lastId: "" });
      return;
    }
    this.#options.verify(ids, () => {
      if (this.#isStopped) return;
      this.#options.scrubLog.save({ ...position, lastId });
      this.#after(bytes / this.#bytesPerMilli(position), () => this.#step(position, page));
      this.#remainingBytes -= bytes;
    });
  }

  /** Aims for half the period, which leaves the rest for the reads themselves and for downtime. */
  #bytesPerMilli({ startedAt }: ScrubPosition): number {
    const { clock, settings } = this.#options;
    const remainingMillis = Math.max(1, startedAt + settings.scrubMillis / 2 - clock.now());
    const needed = this.#remainingBytes / remainingMillis;
    return Math.min(BYTES_PER_MILLI.max, Math.max(BYTES_PER_MILLI.min, needed));
  }

  #list(cursor: string, done: (page: BlobPage) => void): void {
    this.#options.store.list(cursor, (page) => {
      if (this.#isStopped) return;
      if (page.ok) done(page.value);
      else this.start();
    });
  }

  #after(millis: number, callback: () => void): void {
    this.#cancelTimer = this.#options.timers.after(millis, callback);
  }
}

const cost = (blobs: readonly StoredBlob[]): number =>
  blobs.reduce((sum, { sizeBytes }) => sum + sizeBytes + FILE_BYTES, 0);
