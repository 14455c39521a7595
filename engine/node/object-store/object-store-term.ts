import { setTimeout as sleep } from "node:timers/promises";
import type { Api } from "../../api/pipeline/api.ts";
import { BlobKeeper } from "../../blobs/blob-keeper.ts";
import { ObjectBlobStore } from "../../blobs/object-store/object-blob-store.ts";
import { BLOB_DEFAULTS } from "../../blobs/settings.ts";
import { type BlobId, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { type ObjectStoreSettings, objectName } from "../../model/node/object-store-settings.ts";
import type { BlobControl, BlobLink, ObjectStorage } from "../../platform/blob-store.ts";
import type { Clock } from "../../platform/clock.ts";
import type { Logger } from "../../platform/logger.ts";
import type { Random } from "../../platform/random.ts";
import type { Timers } from "../../platform/timers.ts";
import type { Replica } from "../../replica/replica.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import {
  type ObjectStoreState,
  objectStoreOf,
  UNUSED_OBJECT_STORE,
} from "../../state/blobs/object-store.ts";
import { randomText } from "../random-text.ts";
import { saveTimedBackup } from "./save-timed-backup.ts";

export type TermOptions = {
  readonly nodeId: string;
  readonly directory: string;
  readonly replica: Replica;
  readonly api: Pick<Api, "saveTimedBackup">;
  readonly control: Pick<BlobControl, "sync">;
  /** Reads from every node, this one included. */
  readonly link: BlobLink;
  /** Null: the node has no store setting. */
  readonly store: (ObjectStoreSettings & { readonly storage: ObjectStorage }) | "off" | null;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
};

type Store = Exclude<TermOptions["store"], "off" | null>;

const TICK_MILLIS = 250;
/** The delay after an error doubles between these. */
const RETRY_MILLIS = { min: 1_000, max: 30_000 };
/** How often a store that shows no errors is checked. */
const CHECK_MILLIS = 30_000;
const BACKUP_RETRY_MILLIS = 60_000;
const ERROR_LENGTH_MAX = 1_000;

/** What the leader does for object storage during one term: copies, deletions and backups. */
export class ObjectStoreTerm {
  readonly #options: TermOptions;
  readonly #ended = new AbortController();
  #keeper: BlobKeeper | null = null;
  #hasError = false;
  #updates: Promise<unknown> = Promise.resolve();

  constructor(options: TermOptions) {
    this.#options = options;
  }

  start(): void {
    const { store } = this.#options;
    if (store === null || store === "off") {
      void this.#repeat(() => this.#disable());
      return;
    }
    void this.#repeat(() => this.#serve(store));
    void this.#repeat(() => this.#backUp(store));
  }

  stop(): void {
    this.#ended.abort();
    this.#keeper?.stop();
  }

  syncSoon(): void {
    this.#keeper?.syncSoon();
  }

  /** Has the service checked soon. */
  noteError(): void {
    this.#hasError = true;
  }

  async #repeat(work: () => Promise<void>): Promise<void> {
    const { clock, logger } = this.#options;
    const { signal } = this.#ended;
    for (let delayMillis = 0; !signal.aborted; ) {
      const startedAtMillis = clock.monotonicMillis();
      try {
        await work();
        delayMillis = 0;
      } catch (error) {
        if (signal.aborted) return;
        logger.log("warn", "object storage failed", { why: messageOf(error) });
        if (clock.monotonicMillis() - startedAtMillis > CHECK_MILLIS) delayMillis = 0;
        delayMillis = Math.min(RETRY_MILLIS.max, Math.max(RETRY_MILLIS.min, 2 * delayMillis));
      }
      await this.#sleep(delayMillis || TICK_MILLIS).catch(() => {});
    }
  }

  /** A missing setting may be an oversight on one server, so only `off` gives up the data. */
  async #disable(): Promise<void> {
    const { replica, store, nodeId } = this.#options;
    const error = `the leader, ${nodeId}, has no store setting: set it on every server, or set it to off`;
    if (objectStoreOf(replica.view) !== undefined) {
      await this.#update(store === "off" ? null : { error, isReadable: false });
    }
    this.stop();
  }

  /** Keeps the objects in line with the state until the next audit, which lists them again. */
  async #serve({ url, storage }: Store): Promise<void> {
    const { location, formerLocations } = await this.#claim(url);
    const session = new AbortController();
    const signal = AbortSignal.any([session.signal, this.#ended.signal]);
    const store = new ObjectBlobStore({
      storage,
      location,
      signal,
      link: this.#options.link,
      recordedSize: (id) => this.#recordedSize(id),
      onError: () => this.noteError(),
    });
    try {
      await probe(storage, location);
      await store.load(formerLocations);
      await this.#update({ error: "", isReadable: true });
      const keeper = this.#startKeeper(store);
      await Promise.all([this.#adopt(store, keeper), this.#watch(storage, location, signal)]);
    } catch (error) {
      session.abort();
      this.#keeper?.stop();
      const isReadable = await check(storage, location).then(Boolean, () => false);
      await this.#update({ error: messageOf(error), isReadable });
      throw error;
    } finally {
      session.abort();
      this.#keeper?.stop();
    }
  }

  /** The name is random, because a restored cluster has the id of the one that may still run. */
  async #claim(url: string): Promise<ObjectStoreState> {
    const { replica, random } = this.#options;
    const known = objectStoreOf(replica.view) ?? UNUSED_OBJECT_STORE;
    const name = objectName(known.location) || `${replica.view.clusterId}-${randomText(random, 8)}`;
    const location = `${url}/${name}`;
    if (location === known.location) return known;
    const all = [known.location, ...known.formerLocations];
    const formerLocations = all.filter((one) => one !== "" && one !== location);
    const claimed = { ...UNUSED_OBJECT_STORE, location, formerLocations };
    await this.#update(claimed);
    return claimed;
  }

  #startKeeper(store: ObjectBlobStore): BlobKeeper {
    this.#keeper = new BlobKeeper({
      ...this.#options,
      holder: OBJECT_STORE,
      store,
      takesCopies: true,
      relays: () => [],
      isDiskLow: () => false,
      settings: BLOB_DEFAULTS,
    });
    this.#keeper.start();
    return this.#keeper;
  }

  async #adopt(store: ObjectBlobStore, keeper: BlobKeeper): Promise<void> {
    await store.adopt((id) => {
      if (store.sizeOf(id) === null) keeper.noteDropped(id);
      else keeper.inventory.check([id]);
    });
    await this.#update({ formerLocations: [] });
  }

  /** Returns when an audit is due, and throws when the service fails. */
  async #watch(storage: ObjectStorage, location: string, signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const auditAtMillis = clock.monotonicMillis() + BLOB_DEFAULTS.auditMillis;
    let checkedAtMillis = clock.monotonicMillis();
    while (clock.monotonicMillis() < auditAtMillis) {
      await sleep(TICK_MILLIS, undefined, { signal });
      const test = this.#hasError ? probe : check;
      if (!this.#hasError && clock.monotonicMillis() - checkedAtMillis < CHECK_MILLIS) continue;
      this.#hasError = false;
      await test(storage, location);
      checkedAtMillis = clock.monotonicMillis();
    }
  }

  async #backUp({ url, storage, backups: settings }: Store): Promise<void> {
    const { replica, nodeId } = this.#options;
    const { location, error, backupAt } = objectStoreOf(replica.view) ?? UNUSED_OBJECT_STORE;
    if (location !== `${url}/${objectName(location)}` || error !== "") return;
    if (settings.recipients.length === 0) {
      const backupError = `none are saved, because ${nodeId} has no backup-recipient setting`;
      return this.#update({ backupError });
    }
    const now = replica.time();
    if (Math.abs(now - backupAt) < settings.everyMillis) return;
    const { signal } = this.#ended;
    try {
      const saving = { ...this.#options, storage, location, settings, now, signal };
      await this.#update({ backupAt: now, backupError: await saveTimedBackup(saving) });
    } catch (failure) {
      this.noteError();
      await this.#update({ backupError: `the last one failed: ${messageOf(failure)}` });
      await this.#sleep(Math.min(BACKUP_RETRY_MILLIS, settings.everyMillis));
    }
  }

  /** One change at a time, because each entry has the whole record. Throws if it is not committed. */
  #update(change: Partial<ObjectStoreState> | null): Promise<void> {
    const { replica, nodeId } = this.#options;
    const propose = async (): Promise<void> => {
      this.#ended.signal.throwIfAborted();
      const known = objectStoreOf(replica.view);
      const state = change && { ...(known ?? UNUSED_OBJECT_STORE), ...change };
      if (Bun.deepEquals(state, known)) return;
      const body = { kind: "set-object-store", state } as const;
      const isCommitted = await new Promise<boolean>((resolve) =>
        replica.propose({ principal: `node/${nodeId}`, body }, ({ ok }) => resolve(ok)),
      );
      if (!isCommitted) throw new Error("its state could not be committed");
    };
    const update = this.#updates.then(propose);
    this.#updates = update.catch(() => {});
    return update;
  }

  #recordedSize(id: BlobId): number | null {
    const blob = this.#options.replica.view.records(BLOB).get(id);
    return blob?.holders.includes(OBJECT_STORE) ? blob.sizeBytes : null;
  }

  #sleep(millis: number): Promise<void> {
    return sleep(millis, undefined, { signal: this.#ended.signal });
  }
}

const probeUrl = (location: string): string => `${location}/probe`;

/** Throws unless objects can be written and deleted. */
async function probe(storage: ObjectStorage, location: string): Promise<void> {
  await storage.write(probeUrl(location), new Blob(["nl\n"]).stream(), 0);
  await storage.remove(probeUrl(location));
}

/** Throws unless reads are answered. */
async function check(storage: ObjectStorage, location: string): Promise<true> {
  await storage.read(probeUrl(location), { offset: 0, length: 1 });
  return true;
}

const messageOf = (error: unknown): string =>
  (error instanceof Error ? error.message : String(error))
    .slice(0, ERROR_LENGTH_MAX)
    .toWellFormed();
