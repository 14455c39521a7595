import { mkdir, open, rename, rm, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { ARCHIVES_MAX, unpacksTooLarge, uploadTooLarge } from "../../model/blobs/divided-upload.ts";
import {
  LARGE_BYTES,
  lackOfSpace,
  PATCH_BYTES_MAX,
  PATCH_STEPS_MAX,
} from "../../model/blobs/store-limits.ts";
import { describeWriteError } from "../../model/disk/low-disk-messages.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import {
  UPLOAD_CHUNK_BYTES,
  type UploadChunk,
  type Uploader,
  type UploadStore,
  type UploadTaken,
} from "../../platform/upload-store.ts";
import { noteFailedWrite } from "../disk/failed-writes.ts";
import { syncDirectory } from "../small-files/sync-directory.ts";
import { applyPatch, patchedBytes } from "./apply-patch.ts";
import { ChunkOrder } from "./chunk-order.ts";
import { UnpackedSize, unpackedFileBytes } from "./unpacked-size.ts";
import { chargedBytes, UploadDirectory } from "./upload-directory.ts";
import { WriteBack } from "./write-back.ts";

/** Of one uploader at the same time; the one that began first was most likely abandoned. */
const UNFINISHED_MAX = 32;
/** An unfinished upload that has been idle this long no longer takes up space. */
const ABANDONED_MILLIS = 10 * 60_000;

const SWEEP_MILLIS = 60_000;

/** The oldest is forgotten, and measured again when it is needed. */
const UNPACKED_SIZES_MAX = 8 * ARCHIVES_MAX;

const HASH = /^[0-9a-f]{64}$/;

/** What a restore brings back belongs to no user. */
const THIS_NODE: Uploader = { user: "", limitBytes: Number.POSITIVE_INFINITY };

type Unfinished = {
  readonly key: string;
  readonly hash: string;
  readonly user: string;
  readonly totalBytes: number;
  /** Never reused, so that a writer that was dropped cannot touch the bytes of another. */
  readonly path: string;
  readonly hasher: Bun.CryptoHasher;
  readonly unpacked: UnpackedSize;
  readonly order: ChunkOrder;
  readonly writeBack: WriteBack;
  bytes: number;
  writtenAt: number;
  writing: Promise<unknown>;
};

type Options = {
  /** Of one upload. */
  readonly limitBytes: () => number;
  /** Of the disk. */
  readonly spareBytes: () => number;
  readonly onStored: (hash: string, sizeBytes: number) => void;
  readonly onEvicted: (hash: string) => void;
};

const DEFAULTS: Options = {
  limitBytes: () => Infinity,
  spareBytes: () => Infinity,
  onStored: () => {},
  onEvicted: () => {},
};

type Taking = Promise<Result<UploadTaken, NlError>>;

/** Receives uploads. No user can build on another's, also not on an identical archive. */
export class UploadFiles implements UploadStore {
  readonly #path: string;
  readonly #directory: UploadDirectory;
  readonly #options: Options;
  readonly #unfinished = new Map<string, Unfinished>();
  /** By hash, so that each edit of a divided upload does not open all its archives again. */
  readonly #unpackedBytes = new Map<string, number>();
  #beginning: Promise<unknown> = Promise.resolve();
  #sweepTimer: Timer | undefined;

  /** `needed`: the hashes of the uploads that must not be evicted. */
  constructor(
    directory: string,
    needed: () => ReadonlySet<string> = () => new Set(),
    options: Partial<Options> = {},
  ) {
    this.#options = { ...DEFAULTS, ...options };
    this.#path = directory;
    this.#directory = new UploadDirectory(directory, needed, this.#options.onEvicted);
    this.#sweepLater();
  }

  get limitBytes(): number {
    return this.#options.limitBytes();
  }

  /** Removes the files of uploads that were abandoned, failed, or were cut off by a restart. */
  async sweep(): Promise<void> {
    // In turn with `#begin`, which creates a file before it records it.
    this.#beginning = this.#beginning
      .then(() => {
        this.#dropIdle();
        return this.#directory.removeParts(this.#partPaths());
      })
      .catch(() => undefined);
    await this.#beginning;
    if (this.#unfinished.size > 0) this.#sweepLater();
  }

  #sweepLater(): void {
    this.#sweepTimer ??= setTimeout(() => {
      this.#sweepTimer = undefined;
      void this.sweep();
    }, SWEEP_MILLIS).unref();
  }

  #partPaths(): ReadonlySet<string> {
    return new Set([...this.#unfinished.values()].map(({ path }) => path));
  }

  async put(chunk: UploadChunk, uploader = THIS_NODE): Taking {
    const { hash, totalBytes, patch } = chunk;
    const problem = chunkError(chunk);
    if (problem !== null) return invalid(problem);
    if (await this.has(hash, uploader.user)) return ok({ offset: totalBytes, complete: true });
    const key = `${uploader.user} ${hash} ${totalBytes}`;
    // The claim is checked first, so another user's base takes the same path as a missing one.
    if (patch !== undefined && !(await this.has(patch.base, uploader.user))) {
      return ok({ offset: this.#unfinished.get(key)?.bytes ?? 0, complete: false });
    }
    try {
      return await this.#take(key, chunk, uploader);
    } catch (error) {
      const message = `cannot write the upload: ${describeWriteError(error)}`;
      if (!noteFailedWrite(this.#path, error)) return this.#abandon(key, invalid(message));
      return this.#abandon(key, err(nlError("low_disk", message, "free disk space on the node")));
    }
  }

  async #take(key: string, chunk: UploadChunk, uploader: Uploader): Taking {
    const { totalBytes, offset } = chunk;
    if (offset === 0 && !this.#unfinished.has(key)) {
      const rejection = await this.#rejection(totalBytes, uploader);
      if (rejection !== null) return err(rejection);
    }
    if (isFirst(chunk) && !this.#unfinished.has(key)) {
      // One at a time, or concurrent uploads would all see the same free space.
      const begun = this.#beginning.then(() => this.#begin(key, chunk, uploader));
      this.#beginning = begun.catch(() => undefined);
      if (!(await begun)) return err(overLimit(uploader));
    }
    const unfinished = this.#unfinished.get(key);
    if (unfinished === undefined) return ok({ offset: 0, complete: false });
    if (chunk.isPipelined) await unfinished.order.turnOf(offset);
    // One after the other: two clients may send the same directory.
    const taken = unfinished.writing.then(() => this.#append(unfinished, chunk));
    unfinished.writing = taken.catch(() => undefined);
    return taken;
  }

  /** Why an upload of this size cannot fit, or null. A client asks before it knows the hash. */
  async #rejection(totalBytes: number, uploader: Uploader): Promise<NlError | null> {
    if (totalBytes > this.limitBytes) return uploadTooLarge(totalBytes, this.limitBytes);
    if (totalBytes <= LARGE_BYTES) return null;
    const { sizes, neededBytes } = await this.#directory.usage(uploader.user);
    const begun = this.#unfinished.values().filter(({ user }) => user === uploader.user);
    const mayBeHere = [...sizes, ...begun.map((one) => one.totalBytes)].includes(totalBytes);
    if (mayBeHere) return null;
    const exceedsLimit = neededBytes + totalBytes > uploader.limitBytes;
    return this.#lowDisk(totalBytes, 0) ?? (exceedsLimit ? overLimit(uploader) : null);
  }

  #lowDisk(totalBytes: number, writtenBytes: number): NlError | null {
    const lack = lackOfSpace(totalBytes, writtenBytes, this.#options.spareBytes);
    return lack === null
      ? null
      : nlError(
          "low_disk",
          lack,
          "free disk space on the node, delete finished jobs with nl rm, or upload less",
        );
  }

  /** Frees the space at once, before a low disk costs other data. */
  async #abandon(key: string, failure: Awaited<Taking>): Taking {
    this.#unfinished.delete(key);
    await this.sweep();
    return failure;
  }

  async has(hash: string, user: string): Promise<boolean> {
    if (!HASH.test(hash)) return false;
    const isOwner = user === THIS_NODE.user || (await touch(this.#directory.claim(hash, user)));
    return isOwner && touch(this.#directory.archive(hash));
  }

  async unpackedBytes(hash: string): Promise<number | null> {
    const known = this.#unpackedBytes.get(hash);
    if (known !== undefined) return known;
    const { limitBytes } = this;
    const bytes = await unpackedFileBytes(this.#directory.archive(hash), limitBytes).catch(
      () => null,
    );
    if (bytes !== null && bytes <= limitBytes) this.#noteUnpacked(hash, bytes);
    return bytes;
  }

  /** Call it before an upload is removed. False if a user has just sent it, or asked for it. */
  release(hash: string): boolean {
    return orNull(() => this.#directory.release(hash)) ?? false;
  }

  async read(hash: string, offset: number): ReturnType<UploadStore["read"]> {
    await using file = await open(this.#directory.archive(hash), "r").catch(() => null);
    if (file === null) return null;
    if (offset === 0) await touch(this.#directory.archive(hash));
    const { size: totalBytes } = await file.stat();
    const { buffer, bytesRead } = await file.read(
      Buffer.allocUnsafe(UPLOAD_CHUNK_BYTES),
      ...[0, UPLOAD_CHUNK_BYTES, offset],
    );
    return { data: buffer.subarray(0, bytesRead), totalBytes };
  }

  /** False: the uploader has no space left for it. */
  async #begin(
    key: string,
    { hash, totalBytes }: UploadChunk,
    uploader: Uploader,
  ): Promise<boolean> {
    if (this.#unfinished.has(key)) return true;
    const { user, limitBytes } = uploader;
    const unfinished = this.#dropAbandoned(user);
    const reserved = unfinished.reduce(
      (sum, one) => sum + chargedBytes(one.totalBytes),
      chargedBytes(totalBytes),
    );
    await mkdir(this.#path, { recursive: true, mode: 0o700 });
    const hasSpace = await this.#directory.evict({
      user,
      keepBytes: limitBytes - reserved,
      parts: this.#partPaths(),
      reserved: new Set(unfinished.map((one) => one.hash)),
    });
    if (!hasSpace) return false;
    const path = join(this.#path, `${crypto.randomUUID()}.part`);
    await writeFile(path, "", { mode: 0o600 });
    this.#sweepLater();
    this.#unfinished.set(key, {
      key,
      hash,
      user,
      totalBytes,
      path,
      hasher: new Bun.CryptoHasher("sha256"),
      unpacked: new UnpackedSize(this.limitBytes),
      order: new ChunkOrder(),
      writeBack: new WriteBack(path),
      bytes: 0,
      writtenAt: Date.now(),
      writing: Promise.resolve(),
    });
    return true;
  }

  #dropIdle(): void {
    for (const { key, writtenAt } of this.#unfinished.values()) {
      if (writtenAt < Date.now() - ABANDONED_MILLIS) this.#unfinished.delete(key);
    }
  }

  /** Returns the unfinished uploads that the user still has. */
  #dropAbandoned(user: string): readonly Unfinished[] {
    this.#dropIdle();
    const own = [...this.#unfinished.values()].filter((one) => one.user === user);
    const oldest = own.length >= UNFINISHED_MAX ? own.shift() : undefined;
    if (oldest !== undefined) this.#unfinished.delete(oldest.key);
    return own;
  }

  async #append(unfinished: Unfinished, chunk: UploadChunk): Taking {
    const { hash, totalBytes, offset, patch } = chunk;
    const { key, user } = unfinished;
    if (this.#unfinished.get(key) !== unfinished) {
      const complete = await this.has(hash, user);
      return ok({ offset: complete ? totalBytes : 0, complete });
    }
    const { bytes } = unfinished;
    const end = offset + (patch ? patchedBytes(patch) : chunk.data.length);
    // The chunks of another client may end inside this one.
    const isNext = offset === bytes || (offset < bytes && bytes < end);
    if (!isNext) return ok({ offset: bytes, complete: false });
    const lowDisk = this.#lowDisk(totalBytes, bytes);
    if (lowDisk !== null) return this.#abandon(key, err(lowDisk));
    const whole = patch ? await applyPatch(this.#directory.archive(patch.base), patch) : chunk.data;
    if (whole === null) return ok({ offset: bytes, complete: false });
    return this.#write(unfinished, whole.subarray(bytes - offset));
  }

  async #write(unfinished: Unfinished, data: Uint8Array): Taking {
    const { key, hash, path, bytes, totalBytes } = unfinished;
    const end = bytes + data.length;
    const file = await open(path, "r+");
    try {
      // Another thread writes while this one hashes.
      const writing = file.write(data, 0, data.length, bytes);
      unfinished.hasher.update(data);
      if ((await writing).bytesWritten < data.length) throw new Error("the disk is full");
      if (!(await this.#isWithinLimit(unfinished, data)))
        return await this.#abandon(key, err(unpacksTooLarge(this.limitBytes)));
      await unfinished.writeBack.onWritten(end);
      unfinished.bytes = end;
      unfinished.order.advance(end);
      unfinished.writtenAt = Date.now();
      if (unfinished.bytes < totalBytes) return ok({ offset: unfinished.bytes, complete: false });
      await unfinished.writeBack.settled();
      await file.sync();
    } catch (error) {
      // The hash includes this chunk, so no queued one may continue.
      this.#unfinished.delete(key);
      throw error;
    } finally {
      await file.close();
    }
    return await this.#finish(unfinished, hash);
  }

  /** What a restore brings back has been accepted before. */
  async #isWithinLimit(unfinished: Unfinished, data: Uint8Array): Promise<boolean> {
    const { unpacked, user, bytes, totalBytes } = unfinished;
    if (user === THIS_NODE.user) return true;
    await unpacked.add(data);
    if (bytes + data.length >= totalBytes) await unpacked.end();
    return !unpacked.exceedsLimit;
  }

  #noteUnpacked(hash: string, bytes: number): void {
    const [oldest = ""] = this.#unpackedBytes.keys();
    if (this.#unpackedBytes.size >= UNPACKED_SIZES_MAX) this.#unpackedBytes.delete(oldest);
    this.#unpackedBytes.set(hash, bytes);
  }

  async #finish(unfinished: Unfinished, hash: string): Taking {
    const { key, user, path, totalBytes } = unfinished;
    const isIntact = unfinished.hasher.digest("hex") === hash;
    // The claim comes first, because it keeps the new archive from being removed.
    if (isIntact && user !== THIS_NODE.user) await writeFile(this.#directory.claim(hash, user), "");
    await (isIntact ? rename(path, this.#directory.archive(hash)) : rm(path, { force: true }));
    await syncDirectory(this.#path);
    if (isIntact && user !== THIS_NODE.user) this.#noteUnpacked(hash, unfinished.unpacked.bytes);
    if (isIntact) this.#options.onStored(hash, totalBytes);
    this.#unfinished.delete(key);
    return isIntact
      ? ok({ offset: totalBytes, complete: true })
      : invalid("the directory changed during the upload");
  }
}

function chunkError({ hash, totalBytes, offset, data, patch }: UploadChunk): string | null {
  if (!HASH.test(hash)) return "an upload must be identified by its SHA-256";
  if (patch === undefined) return null;
  if (data.length > 0) return "a chunk cannot have both data and a patch";
  const fits = patchedBytes(patch) <= Math.min(PATCH_BYTES_MAX, totalBytes - offset);
  return fits && patch.steps.length <= PATCH_STEPS_MAX ? null : "the patch is too large";
}

const isFirst = ({ totalBytes, offset, data, patch }: UploadChunk): boolean =>
  offset === 0 && (data.length > 0 || patch !== undefined || totalBytes === 0);

/** Marks a file as used. False if it does not exist. */
function touch(path: string): Promise<boolean> {
  const now = new Date();
  return utimes(path, now, now).then(
    () => true,
    () => false,
  );
}

const invalid = (sentence: string): Result<never, NlError> =>
  failWith("invalid_argument", sentence, "try again, or upload less");

const overLimit = ({ limitBytes }: Uploader): NlError =>
  nlError(
    "refused",
    `this upload would take you over the limit of ${limitBytes / 1024 ** 3} GiB of uploads per user`,
    "uploads count while they are being sent, or an unfinished job, a schedule or a template uses them: wait, or remove some",
  );
