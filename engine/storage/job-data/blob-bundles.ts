import { readdirSync, statSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isMissing } from "../../lib/files/missing-file.ts";
import { orNull } from "../../lib/result.ts";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import type { StoredBlob } from "../../model/blobs/blob-sync.ts";
import { bytesOnDisk } from "../../model/blobs/store-limits.ts";
import { STORE_DIRECTORY } from "../../model/node/host-directories.ts";
import type { BlobRange, BlobSlice } from "../../platform/blob-store.ts";
import type { Logger } from "../../platform/logger.ts";
import type { Timers } from "../../platform/timers.ts";
import { syncDirectory } from "../small-files/sync-directory.ts";
import {
  appendEntries,
  type BundleEntry,
  ENTRIES_MAX,
  eraseEntries,
  readBytes,
  readTable,
  TABLE_BYTES,
} from "./bundle-file.ts";

/** Limits what the removal of one blob rewrites. */
const BUNDLE_BYTES_MAX = 2 * 1024 * 1024;
/** A write waits this long for others to share its sync, unless this many are waiting. */
const BATCH_MILLIS = 300;
const BATCH_BLOBS = 64;
/** Removals are collected for this long before their bundles are rewritten. */
const COMPACT_MILLIS = 2_000;
/** The delay before a bundle that could not be loaded is tried again. */
const RELOAD_MILLIS = 20_000;
const NAME = /^(\d+)\.bundle$/;

export type BundleOptions = {
  readonly directory: string;
  readonly timers: Timers;
  readonly logger: Logger;
};

type Bundle = {
  readonly number: number;
  /** Also those of removed blobs. */
  entries: Located[];
  fileBytes: number;
  /** What its removed blobs counted against the limit. */
  removedBytes: number;
  hasWarned?: boolean;
};

type Located = BundleEntry & { readonly bundle: Bundle };
type Content = { readonly id: BlobId; readonly data: Buffer };
type Batch = {
  readonly blobs: Content[];
  readonly stored: PromiseWithResolvers<void>;
  isQueued?: boolean;
};

export const bundlesDirectory = (nodeDirectory: string): string =>
  join(nodeDirectory, STORE_DIRECTORY, "bundles");

export const bundlePath = (directory: string, number: number): string =>
  join(directory, `${number}.bundle`);

/** In ascending order. */
export const bundleNumbers = (fileNames: readonly string[]): readonly number[] =>
  fileNames
    .flatMap((name) => NAME.exec(name)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b);

/**
 * Small packs in shared files, with an index in memory (ADR-0065). Blobs are appended to the newest
 * bundle. One that contains anything but stored blobs is compacted: they are appended again, and the
 * file is deleted.
 */
export class BlobBundles {
  readonly #options: BundleOptions;
  readonly #index = new Map<BlobId, Located>();
  readonly #bundles = new Map<number, Bundle>();
  /** The bundles to compact. */
  readonly #stale = new Set<Bundle>();
  #usedBytes = 0;
  #lastNumber = 0;
  #batch: Batch | null = null;
  /** The end of the queue of changes to the files, which run one at a time. */
  #lastChange: Promise<unknown> = Promise.resolve();
  #isCompactionDue = false;
  #cancelReload: (() => void) | null = null;
  #isStopped = false;

  constructor(options: BundleOptions) {
    this.#options = options;
    this.#load();
  }

  /** Each blob counts as much as a file would, because the leader assumes that. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Of the blobs that have left the store, but not yet the disk. */
  get removedBytes(): number {
    return this.#stale.values().reduce((sum, { removedBytes }) => sum + removedBytes, 0);
  }

  /** False while a bundle cannot be loaded, which may have any blob that the index lacks. */
  get isIndexComplete(): boolean {
    return this.#cancelReload === null;
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelReload?.();
  }

  sizeOf(id: BlobId): number | null {
    return this.#index.get(id)?.sizeBytes ?? null;
  }

  async read({ id, offset, length }: BlobRange): Promise<BlobSlice | null> {
    const entry = this.#index.get(id);
    if (entry === undefined) return null;
    const { bundle, position, sizeBytes } = entry;
    const wanted = Math.max(0, Math.min(length, sizeBytes - offset));
    try {
      const isCached = bundle.number === this.#lastNumber;
      const range = { position: position + offset, length: wanted, isCached };
      const data = await readBytes(this.#path(bundle.number), range);
      // A bundle that was truncated has a shorter blob, which is damage and not a read error.
      return { sizeBytes: data.length < wanted ? offset + data.length : sizeBytes, data };
    } catch (error) {
      if (!isMissing(error)) throw error;
      this.#forget(bundle);
      return null;
    }
  }

  /** Resolves when the blob is durable. It replaces an earlier copy. */
  add(blob: Content, isUrgent: boolean): Promise<void> {
    const { timers } = this.#options;
    const batch = this.#batch ?? { blobs: [], stored: Promise.withResolvers<void>() };
    this.#batch = batch;
    const count = batch.blobs.push(blob);
    if (isUrgent || count === BATCH_BLOBS) timers.soon(() => this.#commit(batch));
    else if (count === 1) timers.after(BATCH_MILLIS, () => this.#commit(batch));
    return batch.stored.promise;
  }

  /** A removal that a crash undoes is found by the audit at the next start. */
  remove(id: BlobId): void {
    const entry = this.#index.get(id);
    if (entry === undefined) return;
    this.#index.delete(id);
    this.#usedBytes -= bytesOnDisk(entry.sizeBytes);
    entry.bundle.removedBytes += bytesOnDisk(entry.sizeBytes);
    this.#compactLater(entry.bundle);
  }

  /** The blobs of the first bundle with this number or a higher one. Compaction moves them only up. */
  page(from: number): { readonly blobs: readonly StoredBlob[]; readonly next: number } | null {
    if (from === 0) this.#load();
    const numbers = this.#bundles.keys().filter((number) => number >= from);
    const bundle = this.#bundles.get(numbers.reduce((a, b) => Math.min(a, b), Infinity));
    if (bundle === undefined) return null;
    // One without entries may have no file yet.
    if (bundle.entries.length > 0 && this.#isDeleted(bundle)) this.#forget(bundle);
    const blobs = this.#stored(bundle).map(({ id, sizeBytes }) => ({ id, sizeBytes }));
    return { blobs, next: bundle.number + 1 };
  }

  /** A bundle that cannot be read is left alone, and tried again later and by each listing. */
  #load(): void {
    const { directory, logger, timers } = this.#options;
    this.#cancelReload?.();
    this.#cancelReload = null;
    const orWarn = (path: string, load: () => void): void => {
      try {
        load();
      } catch (error) {
        if (isMissing(error)) return;
        logger.log("warn", "cannot read job data", { path, why: `${error}` });
        this.#cancelReload ??= timers.after(RELOAD_MILLIS, () => this.#load());
      }
    };
    orWarn(directory, () => {
      for (const number of bundleNumbers(readdirSync(directory))) {
        this.#lastNumber = Math.max(this.#lastNumber, number);
        if (!this.#bundles.has(number)) orWarn(this.#path(number), () => this.#loadBundle(number));
      }
    });
  }

  #loadBundle(number: number): void {
    const { entries, fileBytes } = readTable(this.#path(number));
    const bundle: Bundle = { number, entries: [], fileBytes, removedBytes: 0 };
    this.#bundles.set(number, bundle);
    for (const entry of entries) {
      const located = { ...entry, bundle };
      bundle.entries.push(located);
      this.#publish(located);
    }
    const listedBytes = entries.reduce((sum, { sizeBytes }) => sum + sizeBytes, TABLE_BYTES);
    if (listedBytes === fileBytes) return;
    const fields = { path: this.#path(number), bytes: Math.max(0, fileBytes - listedBytes) };
    this.#options.logger.log("warn", "dropping interrupted or damaged writes of job data", fields);
    this.#compactLater(bundle);
  }

  #publish(entry: Located): void {
    this.remove(entry.id);
    this.#index.set(entry.id, entry);
    this.#usedBytes += bytesOnDisk(entry.sizeBytes);
  }

  /** A batch stays open until its turn, so blobs that arrive during a sync share the next one. */
  #commit(batch: Batch): void {
    if (batch.isQueued) return;
    batch.isQueued = true;
    const storing = this.#inTurn(() => {
      this.#batch = null;
      return this.#append(batch.blobs, (entry) => this.#publish(entry));
    });
    storing.then(batch.stored.resolve, batch.stored.reject);
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const changing = this.#lastChange.then(() => {
      if (this.#isStopped) throw new Error("the node is stopping");
      return change();
    });
    this.#lastChange = changing.catch(() => undefined);
    return changing;
  }

  async #append(blobs: readonly Content[], onStored: (entry: Located) => void): Promise<void> {
    for (let rest = blobs; rest.length > 0;) {
      const bundle = this.#writable() ?? (await this.#create());
      const entries: Located[] = [];
      let position = bundle.fileBytes;
      for (const { id, data } of rest.slice(0, ENTRIES_MAX - bundle.entries.length)) {
        if (position >= BUNDLE_BYTES_MAX) break;
        const slot = bundle.entries.length + entries.length;
        entries.push({ id, slot, position, sizeBytes: data.length, bundle });
        position += data.length;
      }
      const data = Buffer.concat(rest.slice(0, entries.length).map((blob) => blob.data));
      await appendEntries(this.#path(bundle.number), entries, data).catch((error: unknown) => {
        this.#compactLater(bundle);
        throw error;
      });
      bundle.fileBytes = position;
      bundle.entries.push(...entries);
      for (const entry of entries) onStored(entry);
      rest = rest.slice(entries.length);
    }
  }

  #writable(): Bundle | null {
    const bundle = this.#bundles.get(this.#lastNumber);
    if (bundle === undefined || this.#stale.has(bundle)) return null;
    const hasSpace = bundle.entries.length < ENTRIES_MAX && bundle.fileBytes < BUNDLE_BYTES_MAX;
    return hasSpace ? bundle : null;
  }

  async #create(): Promise<Bundle> {
    const { directory } = this.#options;
    const number = ++this.#lastNumber;
    const bundle: Bundle = { number, entries: [], fileBytes: TABLE_BYTES, removedBytes: 0 };
    const isNew = await mkdir(directory, { recursive: true, mode: 0o700 });
    if (isNew) await syncDirectory(dirname(directory));
    // Known before its file exists, so that no listing loads it.
    this.#bundles.set(number, bundle);
    try {
      await writeFile(this.#path(number), "", { flag: "wx", mode: 0o600 });
      await syncDirectory(directory);
    } catch (error) {
      this.#bundles.delete(number);
      throw error;
    }
    return bundle;
  }

  #compactLater(bundle: Bundle): void {
    this.#stale.add(bundle);
    if (this.#isCompactionDue || this.#isStopped) return;
    this.#isCompactionDue = true;
    this.#options.timers.after(COMPACT_MILLIS, () => void this.#compactAll());
  }

  /** Empty bundles come first, because they free the space that the others need. */
  async #compactAll(): Promise<void> {
    const counted = [...this.#stale].map(
      (bundle) => [bundle, this.#stored(bundle).length] as const,
    );
    for (const [bundle] of counted.sort(([, a], [, b]) => a - b)) {
      // A bundle stays stale until that succeeds.
      await this.#inTurn(() => this.#compact(bundle)).catch((error: unknown) => {
        const fields = { path: this.#path(bundle.number), why: `${error}` };
        if (!bundle.hasWarned && !this.#isStopped)
          this.#options.logger.log("warn", "cannot compact job data", fields);
        bundle.hasWarned = true;
      });
    }
    this.#isCompactionDue = false;
    const [left] = this.#stale;
    if (left !== undefined) this.#compactLater(left);
  }

  async #compact(bundle: Bundle): Promise<void> {
    const path = this.#path(bundle.number);
    try {
      await this.#moveOut(bundle);
    } catch (error) {
      if (this.#isDeleted(bundle)) return this.#forget(bundle);
      // On a full disk, removed data must still disappear.
      const stored = new Set(this.#stored(bundle));
      await eraseEntries(path, [...new Set(bundle.entries).difference(stored)]);
      bundle.entries = [...stored];
      throw error;
    }
    await rm(path, { force: true });
    this.#forget(bundle);
  }

  async #moveOut(bundle: Bundle): Promise<void> {
    const stored = this.#stored(bundle);
    if (stored.length === 0) return;
    const all = { position: 0, length: bundle.fileBytes, isCached: false };
    const read = (): Promise<Buffer> => readBytes(this.#path(bundle.number), all);
    const bytes = await read();
    // The original will be deleted.
    if (!bytes.equals(await read())) throw new Error("two reads of a bundle disagree");
    const blobs = stored.map(({ id, position, sizeBytes }) => ({
      id,
      data: bytes.subarray(position, position + sizeBytes),
    }));
    await this.#append(blobs, (moved) => {
      // It may have been removed meanwhile.
      if (this.#index.has(moved.id)) this.#publish(moved);
      else this.#compactLater(moved.bundle);
    });
  }

  #forget(bundle: Bundle): void {
    for (const { id } of this.#stored(bundle)) this.remove(id);
    this.#bundles.delete(bundle.number);
    this.#stale.delete(bundle);
  }

  /** False on a disk error. */
  #isDeleted({ number }: Bundle): boolean {
    return orNull(() => statSync(this.#path(number), { throwIfNoEntry: false })) === undefined;
  }

  #stored({ entries }: Bundle): readonly Located[] {
    return entries.filter((entry) => this.#index.get(entry.id) === entry);
  }

  #path(number: number): string {
    return bundlePath(this.#options.directory, number);
  }
}
