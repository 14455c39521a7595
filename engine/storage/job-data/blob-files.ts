import { createReadStream, mkdirSync, renameSync, rmSync, statSync } from "node:fs";
import { link, open, readdir, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { type BlobId, isBlobId, isUpload } from "../../model/blobs/blob-id.ts";
import type { StoredBlob, StoreSpace } from "../../model/blobs/blob-sync.ts";
import { bytesOnDisk } from "../../model/blobs/store-limits.ts";
import { blobPath, STORE_DIRECTORY, UPLOADS_DIRECTORY } from "../../model/node/host-directories.ts";
import type { BlobFile } from "../../platform/artifact-reader.ts";
import type { BlobBytes, BlobPage, BlobRange, BlobSlice } from "../../platform/blob-store.ts";

const SHARDS = 256;
/** Small writes are combined up to this size. */
const WRITE_BYTES = 256 * 1024;

type Options = {
  /** The node's directory. */
  readonly directory: string;
  readonly limitBytes: () => number;
  /** Forgets who sent an upload. False if it is too new to remove. */
  readonly releaseUpload: (id: BlobId) => boolean;
};

/** Blobs as files: `uploads/HASH.tar`, where every version has kept them, and `store/HA/HASH.pack`. */
export class BlobFiles implements BlobBytes {
  readonly #options: Options;
  /** For files that are being written or deleted. Emptied at startup. */
  readonly #scratch: string;
  readonly #created = new Set<string>();
  /** The bytes in each directory: counted by each listing, and adjusted in between. */
  readonly #usedBytes = new Map<string, number>();
  /** Of the blobs that have left the store, but not yet the disk. */
  #deletingBytes = 0;

  constructor(options: Options) {
    this.#options = options;
    this.#scratch = join(options.directory, STORE_DIRECTORY, "tmp");
    try {
      rmSync(this.#scratch, { recursive: true, force: true });
      this.#ensure(join(options.directory, UPLOADS_DIRECTORY));
    } catch {
      // A node with a full disk still starts. Each write reports its own error.
    }
  }

  get excessBytes(): number {
    return Math.max(0, this.#storedBytes - this.#options.limitBytes());
  }

  /** `spareDiskBytes` is negative if the disk lacks space. */
  space(spareDiskBytes: number): StoreSpace {
    const belowLimitBytes = this.#options.limitBytes() - this.#storedBytes;
    return {
      usedBytes: this.#storedBytes + this.#deletingBytes,
      spareBytes: Math.max(0, Math.min(belowLimitBytes, spareDiskBytes)),
      lackingDiskBytes: Math.max(0, -spareDiskBytes),
    };
  }

  sizeOf(id: BlobId): number | null {
    try {
      return statSync(this.#path(id), { throwIfNoEntry: false })?.size ?? null;
    } catch {
      return null;
    }
  }

  /** Counts an upload that was written by `UploadFiles`. */
  count(id: BlobId, sizeBytes: number, by: 1 | -1 = 1): void {
    const directory = dirname(this.#path(id));
    const bytes = (this.#usedBytes.get(directory) ?? 0) + by * bytesOnDisk(sizeBytes);
    this.#usedBytes.set(directory, Math.max(0, bytes));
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
    const sizeBytes = this.sizeOf(id);
    if (sizeBytes === null) return;
    try {
      // Deleting a large file blocks for long, and renaming it does not.
      const deleted = sizeBytes > WRITE_BYTES ? this.#scratchFile() : null;
      if (deleted === null) rmSync(this.#path(id));
      else renameSync(this.#path(id), deleted);
      if (deleted !== null) void this.#delete(deleted, sizeBytes);
      this.count(id, sizeBytes, -1);
    } catch {
      // The next listing finds it again.
    }
  }

  async read({ id, offset, length }: BlobRange): Promise<BlobSlice | null> {
    const file = await open(this.#path(id), "r").catch((error: NodeJS.ErrnoException) => {
      if (error.code === "ENOENT") return null;
      throw error;
    });
    if (file === null) return null;
    try {
      const { size: sizeBytes } = await file.stat();
      const buffer = Buffer.allocUnsafe(Math.max(0, Math.min(length, sizeBytes - offset)));
      const { bytesRead } = await file.read(buffer, 0, buffer.length, offset);
      return { sizeBytes, data: buffer.subarray(0, bytesRead) };
    } finally {
      await file.close();
    }
  }

  async write(...[chunks, expected]: Parameters<BlobBytes["write"]>): Promise<StoredBlob> {
    const scratch = this.#scratchFile();
    try {
      const { hash, sizeBytes } = await writeDurably(scratch, chunks);
      const id = `${hash}.${expected.split(".").at(-1)}` as BlobId;
      if (isBlobId(expected) && id !== expected)
        throw new BadCopyError("the data does not match its hash");
      const path = this.#path(id);
      if (this.sizeOf(id) === null) this.count(id, sizeBytes);
      // A rename that a power failure undoes is found by the audit at the next start.
      await rename(scratch, join(this.#ensure(dirname(path)), id));
      return { id, sizeBytes };
    } catch (error) {
      this.#created.clear();
      await rm(scratch, { force: true }).catch(() => undefined);
      throw error;
    }
  }

  async link({ path, id, sizeBytes }: BlobFile): Promise<StoredBlob> {
    const [scratch, target] = [this.#scratchFile(), this.#path(id)];
    const isNew = this.sizeOf(id) === null;
    try {
      await link(path, scratch);
      await rename(scratch, join(this.#ensure(dirname(target)), id));
    } catch {
      // The store may be on another file system, or on one without hard links.
      return await this.write(createReadStream(path), id);
    } finally {
      // Renaming a link to another link of the same file keeps both.
      await rm(scratch, { force: true });
    }
    if (isNew) this.count(id, sizeBytes);
    return { id, sizeBytes };
  }

  /** One directory per page, skipping empty ones. */
  async page(cursor: string): Promise<BlobPage> {
    for (let shard = cursor === "" ? -1 : Number(cursor); shard < SHARDS; shard++) {
      const name = shard < 0 ? UPLOADS_DIRECTORY : join(STORE_DIRECTORY, hex(shard));
      const blobs = await this.#list(join(this.#options.directory, name));
      if (blobs.length > 0) return { blobs, next: `${shard + 1}` };
    }
    return { blobs: [], next: null };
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
    this.#usedBytes.set(directory, usedBytes);
    return blobs;
  }

  get #storedBytes(): number {
    return this.#usedBytes.values().reduce((sum, bytes) => sum + bytes, 0);
  }

  async #delete(path: string, sizeBytes: number): Promise<void> {
    this.#deletingBytes += sizeBytes;
    await rm(path, { force: true }).catch(() => undefined);
    this.#deletingBytes -= sizeBytes;
  }

  #scratchFile(): string {
    return join(this.#ensure(this.#scratch), `${crypto.randomUUID()}.part`);
  }

  #ensure(directory: string): string {
    if (!this.#created.has(directory)) mkdirSync(directory, { recursive: true, mode: 0o700 });
    this.#created.add(directory);
    return directory;
  }

  #path(id: BlobId): string {
    return blobPath(this.#options.directory, id);
  }
}

async function writeDurably(path: string, chunks: AsyncIterable<Uint8Array>) {
  const hasher = new Bun.CryptoHasher("sha256");
  const file = await open(path, "wx", 0o600);
  try {
    let [sizeBytes, writtenBytes] = [0, 0];
    const unwritten: Uint8Array[] = [];
    const flush = async (): Promise<void> => {
      await file.appendFile(Buffer.concat(unwritten.splice(0)));
      writtenBytes = sizeBytes;
    };
    for await (const chunk of chunks) {
      hasher.update(chunk);
      unwritten.push(chunk);
      sizeBytes += chunk.length;
      if (sizeBytes - writtenBytes >= WRITE_BYTES) await flush();
    }
    await flush();
    await file.datasync();
    return { hash: hasher.digest("hex"), sizeBytes };
  } finally {
    await file.close();
  }
}

const hex = (shard: number): string => shard.toString(16).padStart(2, "0");
