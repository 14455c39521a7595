import { err, ok } from "../../lib/result.ts";
import { type BlobId, hashOf, isBlobId } from "../../model/blobs/blob-id.ts";
import type { StoredBlob } from "../../model/blobs/blob-sync.ts";
import { dataDirectory, objectName } from "../../model/node/object-store-settings.ts";
import type {
  BlobLink,
  KeptBlobs,
  ObjectStorage,
  StoredObject,
} from "../../platform/blob-store.ts";
import { receiveBlobs } from "../receive-blobs.ts";
import { BadObjectError, objectChunks } from "./read-objects.ts";

type Options = {
  readonly storage: ObjectStorage;
  /** The only directory that is written to, or deleted from. */
  readonly location: string;
  readonly link: BlobLink;
  /** The size that the replicated state has for a blob in object storage; null if it has none. */
  readonly recordedSize: (id: BlobId) => number | null;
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
  readonly #removals = new Map<BlobId, Promise<void>>();
  readonly #lanes = Array.from({ length: REQUESTS_MAX }, () => Promise.resolve());
  #listing = this.#sizes.entries();

  constructor(options: Options) {
    this.#options = options;
  }

  /** Call it first. Throws unless every listing is complete. */
  async load(formerLocations: readonly string[]): Promise<void> {
    const { storage, location: own } = this.#options;
    for (const location of [own, ...formerLocations]) {
      for await (const object of storage.list(dataDirectory(location)))
        this.#note(object, location);
    }
  }

  /** Copies the blobs of former locations, and reports each one. Throws if the service fails. */
  async adopt(onDone: (id: BlobId) => void): Promise<void> {
    const { storage, signal } = this.#options;
    const remaining = this.#inherited.entries();
    const copyRemaining = async (): Promise<void> => {
      for (const [id, location] of remaining) {
        const chunks = objectChunks(storage, `${dataDirectory(location)}/${id}`);
        await this.#write(id, chunks, this.sizeOf(id) ?? 0).catch((error: unknown) => {
          if (!(error instanceof BadObjectError)) throw error;
          this.remove(id);
        });
        signal.throwIfAborted();
        onDone(id);
      }
    };
    await Promise.all(Array.from({ length: REQUESTS_MAX }, copyRemaining));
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
    const { link, onError } = this.#options;
    const sizes = new Map(transfer.blobs.map(({ id, sizeBytes }) => [id, sizeBytes]));
    const write = (chunks: AsyncIterable<Uint8Array>, id: string) =>
      this.#write(id as BlobId, chunks, sizes.get(id as BlobId) ?? 0).catch((error: Error) => {
        onError(error.message);
        throw error;
      });
    void receiveBlobs({ bytes: { write }, link }, transfer).then((failure) =>
      done(failure === null ? ok(undefined) : err(failure)),
    );
  }

  /** Objects are hashed when they are written, and by their readers. */
  verify(...[, done]: Args<"verify">): void {
    queueMicrotask(() => done(ok([])));
  }

  excerpt(...[, , done]: Args<"excerpt">): void {
    queueMicrotask(() => done(err("object storage is never trimmed")));
  }

  /** An object of the wrong size counts as missing, so it is copied again. */
  #note({ url, sizeBytes }: StoredObject, location: string): void {
    const id = objectName(url);
    if (!isBlobId(id) || this.#sizes.has(id)) return;
    const isOwn = location === this.#options.location;
    const recorded = this.#options.recordedSize(id);
    if (recorded === null ? !isOwn : recorded !== sizeBytes) return;
    this.#sizes.set(id, sizeBytes);
    if (!isOwn) this.#inherited.set(id, location);
  }

  async #write(id: BlobId, chunks: AsyncIterable<Uint8Array>, size: number): Promise<StoredBlob> {
    const { storage, signal } = this.#options;
    let sizeBytes = 0;
    const verified = async function* () {
      const hasher = new Bun.CryptoHasher("sha256");
      for await (const chunk of chunks) {
        signal.throwIfAborted();
        hasher.update(chunk);
        sizeBytes += chunk.length;
        yield chunk;
      }
      if (hasher.digest("hex") !== hashOf(id)) throw new BadObjectError(`${id} is damaged`);
    };
    await this.#removals.get(id);
    await storage.write(this.#urlOf(id), verified(), size);
    this.#sizes.set(id, sizeBytes);
    this.#inherited.delete(id);
    return { id, sizeBytes };
  }

  #urlOf(id: BlobId): string {
    return `${dataDirectory(this.#options.location)}/${id}`;
  }
}
