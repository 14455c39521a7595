import { err, ok } from "../../lib/result.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { type BlobId, blobHash, isBlobId } from "../../model/blobs/blob-id.ts";
import type { StoredBlob } from "../../model/blobs/blob-sync.ts";
import { dataDirectory, objectName } from "../../model/node/object-store-settings.ts";
import type {
  BlobLink,
  BlobRange,
  KeptBlobs,
  ObjectStorage,
  StoredObject,
  Verified,
} from "../../platform/blob-store.ts";
import type { Clock } from "../../platform/clock.ts";
import { receiveBlobs } from "../receive-blobs.ts";
import { type Hasher, verifyCopy } from "../verify-copy.ts";
import { objectChunks } from "./read-objects.ts";

type Options = {
  readonly storage: ObjectStorage;
  /** The only directory that is written to, or deleted from. */
  readonly location: string;
  readonly link: BlobLink;
  readonly clock?: Clock;
  /** The size that the replicated state has for a blob; null if it has no record. */
  readonly recordedSize: (id: BlobId) => number | null;
  /** Computes the SHA-256 of a blob that is being written or verified. */
  readonly createHasher: (id: BlobId) => Hasher;
  readonly onError: (message: string) => void;
  /** No request starts after it is aborted, because another leader may have taken over. */
  readonly signal: AbortSignal;
};

type Args<Method extends "list" | "excerpt" | "receive" | "verify"> = Parameters<KeptBlobs[Method]>;

const PAGE_SIZE = 1_000;
/** Concurrent requests for deletions, and for copies from former locations. */
const REQUESTS_MAX = 8;

/** The blobs in object storage. It lists them once, and then tracks its own changes. */
export class ObjectBlobStore implements KeptBlobs {
  readonly excessBytes = 0;
  readonly #options: Options;
  readonly #sizes = new Map<BlobId, number>();
  /** The blobs that are only in a former location so far, with that location. */
  readonly #inherited = new Map<BlobId, string>();
  readonly #damagedUrls = new Set<string>();
  readonly #removals = new Map<BlobId, Promise<void>>();
  readonly #lanes = Array.from({ length: REQUESTS_MAX }, () => Promise.resolve());
  #listing = this.#sizes.entries();

  constructor(options: Options) {
    this.#options = options;
  }

  /** Call it first. Throws unless the listing is complete. */
  async load(): Promise<void> {
    const { storage, location } = this.#options;
    for await (const object of storage.list(dataDirectory(location))) this.#note(object, location);
  }

  /** Notes and reports the recorded blobs in a location that the store lacks. Throws if it fails. */
  async search(location: string, onFound: (id: BlobId) => void): Promise<void> {
    const { storage, recordedSize, signal } = this.#options;
    for await (const object of storage.list(dataDirectory(location))) {
      signal.throwIfAborted();
      const id = objectName(object.url);
      if (!isBlobId(id) || recordedSize(id) === null || this.#removals.has(id)) continue;
      if (this.#note(object, location)) onFound(id);
    }
  }

  /**
   * Copies the blobs that were found in former locations, and reports each one. Stops if the
   * service fails, and returns its error, or null.
   */
  async adopt(onCopied: (id: BlobId) => void): Promise<unknown> {
    const remaining = this.#inherited.entries();
    const errors: unknown[] = [];
    const copyRemaining = async (): Promise<void> => {
      for (const [id, location] of remaining) if (await this.#copy(id, location)) onCopied(id);
    };
    const copying = () => copyRemaining().catch((error: unknown) => errors.push(error));
    await Promise.all(Array.from({ length: REQUESTS_MAX }, copying));
    return errors[0] ?? null;
  }

  /** Whether the blob is in the cluster's own directory. */
  isStored(id: BlobId): boolean {
    return this.#sizes.has(id) && !this.#inherited.has(id);
  }

  /** Whether its object was found and was wrong, which no setting explains. */
  isDamaged(id: BlobId): boolean {
    return this.#damagedUrls.has(this.#urlOf(id));
  }

  sizeOf(id: BlobId): number | null {
    return this.#sizes.get(id) ?? null;
  }

  /** An object whose deletion fails is found again by the next `load`. */
  remove(id: BlobId): boolean {
    const { storage, signal, onError } = this.#options;
    if (!this.#sizes.delete(id) || this.#inherited.delete(id)) return true;
    const removal = Promise.resolve(this.#lanes.shift())
      .then(() => (signal.aborted ? undefined : storage.remove(this.#urlOf(id))))
      .catch((error: Error) => onError(error.message))
      .finally(() => this.#removals.delete(id));
    this.#lanes.push(removal);
    this.#removals.set(id, removal);
    return true;
  }

  list(...[cursor, done]: Args<"list">): void {
    if (cursor === "") this.#listing = this.#sizes.entries();
    const blobs = [...this.#listing.take(PAGE_SIZE)].map(([id, sizeBytes]) => ({ id, sizeBytes }));
    queueMicrotask(() => done(ok({ blobs, next: blobs.length < PAGE_SIZE ? null : "next" })));
  }

  receive(...[transfer, done]: Args<"receive">): void {
    const { link, clock, onError } = this.#options;
    const sizes = new Map(transfer.blobs.map(({ id, sizeBytes }) => [id, sizeBytes]));
    const write = (chunks: AsyncIterable<Uint8Array>, id: string) =>
      this.#write(id as BlobId, chunks, sizes.get(id as BlobId) ?? 0).catch((error: Error) => {
        onError(error.message);
        throw error;
      });
    void receiveBlobs({ bytes: { write }, link, clock }, transfer).then((failure) =>
      done(failure === null ? ok(undefined) : err(failure)),
    );
  }

  verify(...[ids, done]: Args<"verify">): void {
    void this.#verifyAll(ids).then((verified) => done(ok(verified)));
  }

  excerpt(...[, , done]: Args<"excerpt">): void {
    queueMicrotask(() => done(err("object storage is never trimmed")));
  }

  /** An error of the service allows no conclusion about one object, so it goes to `onError`. */
  async #verifyAll(ids: readonly BlobId[]): Promise<Verified> {
    const { storage, signal, onError, createHasher } = this.#options;
    const read = (range: BlobRange) => {
      signal.throwIfAborted();
      return storage.read(this.#urlOf(range.id), range);
    };
    const damaged: BlobId[] = [];
    // `adopt` hashes the objects of former locations.
    for (const id of ids.filter((one) => this.isStored(one))) {
      const state = await verifyCopy({ read, createHasher }, id);
      if (state === "unreadable") onError(`cannot read ${id}`);
      if (state === "missing") this.#sizes.delete(id);
      if (state !== "damaged") continue;
      this.#damagedUrls.add(this.#urlOf(id));
      this.remove(id);
      damaged.push(id);
    }
    return { damaged, unreadable: [] };
  }

  /** Returns whether the store gained a blob. An object of the wrong size is copied again. */
  #note({ url, sizeBytes }: StoredObject, location: string): boolean {
    const id = objectName(url);
    if (!isBlobId(id) || this.#sizes.has(id)) return false;
    if ((this.#options.recordedSize(id) ?? sizeBytes) !== sizeBytes) this.#damagedUrls.add(url);
    if (this.#damagedUrls.has(url)) return false;
    this.#sizes.set(id, sizeBytes);
    if (location !== this.#options.location) this.#inherited.set(id, location);
    return true;
  }

  /** Returns false for a damaged object. After a failure, a search may find another copy. */
  async #copy(id: BlobId, location: string): Promise<boolean> {
    const url = `${dataDirectory(location)}/${id}`;
    try {
      await this.#write(id, objectChunks(this.#options.storage, url), this.sizeOf(id) ?? 0);
      return true;
    } catch (error) {
      if (this.#inherited.has(id)) this.remove(id);
      if (!(error instanceof BadCopyError)) throw error;
      this.#damagedUrls.add(url);
      return false;
    }
  }

  async #write(id: BlobId, chunks: AsyncIterable<Uint8Array>, size: number): Promise<StoredBlob> {
    const { storage, signal, createHasher } = this.#options;
    let sizeBytes = 0;
    const verified = async function* () {
      const hasher = createHasher(id);
      for await (const chunk of chunks) {
        signal.throwIfAborted();
        hasher.update(chunk);
        sizeBytes += chunk.length;
        yield chunk;
      }
      if (hasher.digest("hex") !== blobHash(id)) throw new BadCopyError(`${id} is damaged`);
    };
    await this.#removals.get(id);
    await storage.write(this.#urlOf(id), verified(), size);
    this.#sizes.set(id, sizeBytes);
    this.#inherited.delete(id);
    this.#damagedUrls.delete(this.#urlOf(id));
    return { id, sizeBytes };
  }

  #urlOf(id: BlobId): string {
    return `${dataDirectory(this.#options.location)}/${id}`;
  }
}
