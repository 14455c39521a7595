import { createReadStream, mkdirSync, renameSync, rmSync, statSync } from "node:fs";
import { type FileHandle, link, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { joinBytes } from "../../lib/bytes/as-buffer.ts";
import { ignoreMissing } from "../../lib/files/missing-file.ts";
import { orNull } from "../../lib/result.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { type BlobId, isBlobId, isUpload, packBlob } from "../../model/blobs/blob-id.ts";
import type { StoredBlob, StoreSpace } from "../../model/blobs/blob-sync.ts";
import { BUNDLED_BYTES_MAX, bytesOnDisk, lackOfSpace } from "../../model/blobs/store-limits.ts";
import { blobPath, STORE_DIRECTORY, UPLOADS_DIRECTORY } from "../../model/node/host-directories.ts";
import type { BlobFile } from "../../platform/artifact-reader.ts";
import type { BlobBytes, BlobPage, BlobRange, BlobSlice } from "../../platform/blob-store.ts";
import { enoughBytes } from "../disk/assess-disk.ts";
import { noteFailedWrite, notingFailure, withReserve } from "../disk/failed-writes.ts";
import { refreshQuota } from "../disk/quota.ts";
import { syncDirectory } from "../small-files/sync-directory.ts";
import { BlobBundles, type BundleOptions, bundlesDirectory } from "./blob-bundles.ts";
import { LimitFile } from "./limit-file.ts";
import { WriteBack } from "./write-back.ts";

const SHARDS = 256;
/** A store with less than this has too few files for bundles to save anything. */
const BUNDLING_FROM_BYTES = 256 * 1024;
/** Small writes are combined up to this size. */
const WRITE_BYTES = 256 * 1024;

type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
type Expected = Parameters<BlobBytes["write"]>[1];

type Options = Omit<BundleOptions, "directory"> & {
  /** The node's directory. */
  readonly directory: string;
  /** The setting `store-limit`. */
  readonly limitBytes: () => number | null;
  /** Of the disk; absent = unlimited, null = unknown. */
  readonly spareBytes?: () => number | null;
  readonly lackingInodes?: () => number;
  readonly onFreed?: (sizeBytes: number) => void;
  readonly minFreeBytes?: () => number;
  /** Forgets who sent an upload. False if it is too new to remove. */
  readonly releaseUpload: (id: BlobId) => boolean;
};

/**
 * Blobs as files: `uploads/HASH.tar`, where every version has kept them, `store/HA/HASH.pack`, and
 * `store/bundles/N.bundle` for many small packs.
 */
export class BlobFiles implements BlobBytes {
  readonly #options: Options;
  /** For files that are being written or deleted. Emptied at startup. */
  readonly #scratch: string;
  readonly #bundles: BlobBundles;
  readonly #limit: LimitFile;
  readonly #created = new Set<string>();
  /** The bytes in each directory: counted by each listing, and adjusted in between. */
  readonly #usedBytes = new Map<string, number>();
  /** Their sum. */
  #fileBytes = 0;
  /** Of the blobs that have left the store, but not yet the disk. */
  #deletingBytes = 0;
  /** Until the first listing has ended, the store seems smaller than it is. */
  #isCounted = false;

  constructor(options: Options) {
    this.#options = options;
    this.#limit = new LimitFile(options.directory);
    this.#scratch = join(options.directory, STORE_DIRECTORY, "tmp");
    const directory = bundlesDirectory(options.directory);
    this.#bundles = new BlobBundles({ ...options, directory });
    try {
      rmSync(this.#scratch, { recursive: true, force: true });
      this.#ensure(join(options.directory, UPLOADS_DIRECTORY));
    } catch {
      // A node with a full disk still starts. Each write reports its own error.
    }
  }

  stop(): void {
    this.#bundles.stop();
  }

  /** Measures the disk. Null while the limit is unknown, or if there is none. */
  limitBytes(): number | null {
    const setBytes = this.#options.limitBytes();
    const spareBytes = this.#spareBytes();
    if (!this.#isCounted || spareBytes === Infinity) return setBytes;
    if (spareBytes === null) return this.#limit.bytes ?? setBytes;
    const minFreeBytes = this.#options.minFreeBytes?.() ?? 0;
    // The disk reports what is free beyond the end of a shortage, which is above `min-free`.
    const marginBytes = enoughBytes(minFreeBytes) - minFreeBytes;
    return this.#limit.update({
      setBytes,
      storedBytes: this.#storedBytes,
      spareBytes: spareBytes + marginBytes + this.#deletingBytes,
      minFreeBytes,
    });
  }

  get excessBytes(): number {
    return Math.max(0, this.#storedBytes - (this.limitBytes() ?? Infinity));
  }

  /** If the disk cannot be queried, nothing is deleted for it or moved to it. */
  space(): StoreSpace {
    const limitBytes = this.limitBytes();
    const spareDiskBytes = this.#spareBytes() ?? 0;
    const belowLimitBytes = (limitBytes ?? Number.MAX_SAFE_INTEGER) - this.#storedBytes;
    return {
      usedBytes: this.#storedBytes + this.#deletingBytes + this.#bundles.removedBytes,
      spareBytes: Math.max(0, Math.min(belowLimitBytes, spareDiskBytes)),
      lackingDiskBytes: Math.max(0, -spareDiskBytes),
      lackingInodes: this.#options.lackingInodes?.(),
      limitBytes: limitBytes ?? undefined,
      followsDisk: limitBytes !== this.#options.limitBytes(),
    };
  }

  sizeOf(id: BlobId): number | null {
    return this.#bundles.sizeOf(id) ?? this.#fileSize(id);
  }

  /** Counts an upload that was written by `UploadFiles`. */
  count(id: BlobId, sizeBytes: number, by: 1 | -1 = 1): void {
    const directory = dirname(this.#path(id));
    const bytes = (this.#usedBytes.get(directory) ?? 0) + by * bytesOnDisk(sizeBytes);
    this.#setUsedBytes(directory, Math.max(0, bytes));
  }

  remove(id: BlobId): boolean {
    const sizeBytes = this.sizeOf(id);
    if (sizeBytes === null) return true;
    if (isUpload(id) && !this.#options.releaseUpload(id)) return false;
    this.discard(id);
    return true;
  }

  /** Removes a blob whoever needs it, because it is damaged. */
  discard(id: BlobId): void {
    this.#options.onFreed?.(this.#bundles.sizeOf(id) ?? 0);
    this.#bundles.remove(id);
    const sizeBytes = this.#fileSize(id);
    if (sizeBytes === null) return;
    try {
      // Deleting a large file blocks for long, and renaming it does not.
      const deleted = sizeBytes > WRITE_BYTES ? this.#moveAside(id) : null;
      if (deleted === null) rmSync(this.#path(id));
      else void this.#delete(deleted, sizeBytes);
      this.#options.onFreed?.(sizeBytes);
      this.count(id, sizeBytes, -1);
    } catch {
      // The next listing finds it again.
    }
  }

  async read({ id, offset, length }: BlobRange): Promise<BlobSlice | null> {
    if (this.#bundles.sizeOf(id) !== null) return this.#bundles.read({ id, offset, length });
    await using file = await openIfPresent(this.#path(id));
    if (file === null) {
      if (isUpload(id) || this.#bundles.isIndexComplete) return null;
      throw new Error("it may be in a bundle that cannot be read");
    }
    const { size: sizeBytes } = await file.stat();
    const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(length, sizeBytes - offset)));
    const { bytesRead } = await file.read(buffer, 0, buffer.length, offset);
    return { sizeBytes, data: buffer.subarray(0, bytesRead) };
  }

  async write(
    ...[chunks, expected, bundling]: Parameters<BlobBytes["write"]>
  ): Promise<StoredBlob> {
    const mayBundle = this.#storedBytes >= BUNDLING_FROM_BYTES;
    if (bundling === undefined || !mayBundle || !expected.endsWith("pack"))
      return this.#writeFile(chunks, expected);
    const data = await readIfSmall(chunks);
    if (!Buffer.isBuffer(data)) return this.#writeFile(data, expected);
    const id = packBlob(Bun.CryptoHasher.hash("sha256", data, "hex"));
    requireExpected(id, expected);
    // A task host may be reading the file.
    if (this.#fileSize(id) !== null) return this.#writeFile([data], id);
    await this.#bundles.add({ id, data }, bundling === "now").catch(notingFailure(this.#scratch));
    return { id, sizeBytes: data.length };
  }

  requireSpace(sizeBytes: number, writtenBytes: number): void {
    const lack = lackOfSpace(sizeBytes, writtenBytes, () => this.#spareBytes() ?? 0);
    if (lack !== null) throw new Error(lack);
  }

  async unbundle(id: BlobId): Promise<void> {
    const bundled = await this.#bundles.read({ id, offset: 0, length: BUNDLED_BYTES_MAX });
    if (bundled !== null) await this.#writeFile([bundled.data], id);
  }

  async #writeFile(chunks: Chunks, expected: Expected): Promise<StoredBlob> {
    const scratch = this.#scratchFile();
    try {
      const { hash, sizeBytes } = await writeDurably(scratch, chunks);
      const id = `${hash}.${expected.split(".").at(-1)}` as BlobId;
      requireExpected(id, expected);
      const path = this.#path(id);
      if (this.#fileSize(id) === null) this.count(id, sizeBytes);
      await rename(scratch, join(this.#ensure(dirname(path)), id));
      // Once the blob is reported, the task or the copy that it came from may be deleted.
      await syncDirectory(dirname(path));
      this.#bundles.remove(id);
      return { id, sizeBytes };
    } catch (error) {
      noteFailedWrite(scratch, error);
      this.#created.clear();
      await rm(scratch, { force: true }).catch(() => undefined);
      throw error;
    }
  }

  async link({ path, id, sizeBytes }: BlobFile, onProgress?: () => void): Promise<StoredBlob> {
    const [scratch, target] = [this.#scratchFile(), this.#path(id)];
    const isNew = this.#fileSize(id) === null;
    try {
      await link(path, scratch);
      await rename(scratch, join(this.#ensure(dirname(target)), id));
    } catch {
      // The store may be on another file system, or on one without hard links.
      return await this.write(readChunks(path, onProgress), id);
    } finally {
      // Renaming a link to another link of the same file keeps both.
      await rm(scratch, { force: true });
    }
    if (isNew) this.count(id, sizeBytes);
    await syncDirectory(dirname(target));
    this.#bundles.remove(id);
    return { id, sizeBytes };
  }

  /** One directory per page, skipping empty ones, and then one bundle per page. */
  async page(cursor: string): Promise<BlobPage> {
    const first = cursor === "" ? -1 : Number(cursor);
    for (let shard = first; shard < SHARDS; shard++) {
      const name = shard < 0 ? UPLOADS_DIRECTORY : join(STORE_DIRECTORY, hex(shard));
      const blobs = await this.#list(join(this.#options.directory, name));
      if (blobs.length > 0) return { blobs, next: `${shard + 1}` };
    }
    const page = this.#bundles.page(Math.max(0, first - SHARDS));
    this.#isCounted ||= page === null;
    return page === null ? { blobs: [], next: null } : { ...page, next: `${SHARDS + page.next}` };
  }

  async #list(directory: string): Promise<readonly StoredBlob[]> {
    const names: readonly string[] = await readdir(directory).catch(() => []);
    const ids = names.filter(isBlobId);
    const sized = async (id: BlobId) => {
      const found = await stat(join(directory, id)).catch(() => null);
      return found === null ? [] : { id, sizeBytes: found.size };
    };
    const blobs = (await Promise.all(ids.map(sized))).flat();
    const usedBytes = blobs.reduce((sum, { sizeBytes }) => sum + bytesOnDisk(sizeBytes), 0);
    this.#setUsedBytes(directory, usedBytes);
    return blobs;
  }

  #spareBytes(): number | null {
    return this.#options.spareBytes === undefined ? Infinity : this.#options.spareBytes();
  }

  get #storedBytes(): number {
    return this.#fileBytes + this.#bundles.usedBytes;
  }

  #setUsedBytes(directory: string, bytes: number): void {
    this.#fileBytes += bytes - (this.#usedBytes.get(directory) ?? 0);
    this.#usedBytes.set(directory, bytes);
  }

  #fileSize(id: BlobId): number | null {
    return orNull(() => statSync(this.#path(id), { throwIfNoEntry: false }))?.size ?? null;
  }

  /** Null if that fails, as it can on a full disk. */
  #moveAside(id: BlobId): string | null {
    return orNull(() => {
      const path = this.#scratchFile();
      renameSync(this.#path(id), path);
      return path;
    });
  }

  async #delete(path: string, sizeBytes: number): Promise<void> {
    this.#deletingBytes += sizeBytes;
    await rm(path, { force: true }).catch(() => undefined);
    refreshQuota(this.#options.directory);
    this.#deletingBytes -= sizeBytes;
  }

  #scratchFile(): string {
    return join(this.#ensure(this.#scratch), `${crypto.randomUUID()}.part`);
  }

  #ensure(directory: string): string {
    if (!this.#created.has(directory))
      withReserve(directory, () => mkdirSync(directory, { recursive: true, mode: 0o700 }));
    this.#created.add(directory);
    return directory;
  }

  #path(id: BlobId): string {
    return blobPath(this.#options.directory, id);
  }
}

async function openIfPresent(path: string): Promise<FileHandle | null> {
  // Every fetch begins by reading a blob that is absent, and a failed `open` costs ten times this.
  if (statSync(path, { throwIfNoEntry: false }) === undefined) return null;
  return open(path, "r").catch(ignoreMissing);
}

/** Returns all the bytes if they fit in a bundle, and otherwise the same chunks. */
async function readIfSmall(
  chunks: AsyncIterable<Uint8Array>,
): Promise<Buffer | AsyncIterable<Uint8Array>> {
  const iterator = chunks[Symbol.asyncIterator]();
  const head: Uint8Array[] = [];
  for (let sizeBytes = 0; sizeBytes <= BUNDLED_BYTES_MAX;) {
    const next = await iterator.next();
    if (next.done) return Buffer.concat(head);
    head.push(next.value);
    sizeBytes += next.value.length;
  }
  return (async function* () {
    try {
      yield* head;
      yield* { [Symbol.asyncIterator]: () => iterator };
    } finally {
      await iterator.return?.();
    }
  })();
}

function requireExpected(id: BlobId, expected: Expected): void {
  if (isBlobId(expected) && id !== expected)
    throw new BadCopyError("the data does not match its hash");
}

/** Opens the file on the first read: the error of a stream that has no reader yet ends the process. */
async function* readChunks(path: string, onProgress?: () => void): AsyncGenerator<Uint8Array> {
  for await (const chunk of createReadStream(path)) {
    yield chunk;
    onProgress?.();
  }
}

async function writeDurably(path: string, chunks: Chunks) {
  const hasher = new Bun.CryptoHasher("sha256");
  await using file = await open(path, "wx", 0o600);
  let [sizeBytes, writtenBytes] = [0, 0];
  const writeBack = new WriteBack(path);
  const unwritten: Uint8Array[] = [];
  const flush = async (): Promise<void> => {
    await file.appendFile(joinBytes(unwritten.splice(0)));
    writtenBytes = sizeBytes;
    await writeBack.onWritten(sizeBytes);
  };
  for await (const chunk of chunks) {
    hasher.update(chunk);
    unwritten.push(chunk);
    sizeBytes += chunk.length;
    if (sizeBytes - writtenBytes >= WRITE_BYTES) await flush();
  }
  await flush();
  await writeBack.settled();
  await file.datasync();
  return { hash: hasher.digest("hex"), sizeBytes };
}

const hex = (shard: number): string => shard.toString(16).padStart(2, "0");
