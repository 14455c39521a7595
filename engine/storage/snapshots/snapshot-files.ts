import { type FileHandle, open, readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { assert } from "../../lib/assert.ts";
import type { Done } from "../../platform/completion.ts";
import type { StorageError } from "../../platform/log-store.ts";
import type { SnapshotStore, SnapshotWriter } from "../../platform/snapshot-store.ts";
import type { SnapshotMeta } from "../../raft/types.ts";
import { FULL_BYTES } from "../disk/assess-disk.ts";
import { notingFailure } from "../disk/failed-writes.ts";
import { measureFreeBytes } from "../disk/free-space.ts";
import { FILE_MODE } from "../node-files.ts";
import { syncDirectory } from "../small-files/sync-directory.ts";
import { writeAll } from "../small-files/write-all.ts";
import { attemptAsync, StorageException } from "../storage-exception.ts";
import {
  Digest,
  digestFile,
  findMismatch,
  idOfFile,
  isPlainId,
  PARTIAL,
  readChunk,
  snapshotPaths,
} from "./snapshot-bytes.ts";

/**
 * Sync after this many bytes, because an fsync of the log waits for pending snapshot writes. At 4
 * MiB the log's fsync is no slower than usual; at 16 MiB it takes 50 % longer.
 */
const SYNC_BYTES = 4 * 1024 * 1024;

/**
 * Stores snapshots in a node's `snapshots` directory: `ID` is complete and durable, `ID.part` is a
 * partial transfer, and `ID.tmp` is being created locally. Operations run one at a time, off the
 * event loop. Callers provide back-pressure by waiting for each result.
 */
export class SnapshotFiles implements SnapshotStore {
  readonly #directory: string;
  #queue: Promise<void> = Promise.resolve();
  #writer: FileWriter | null = null;
  /** Hash state of partial transfers, so that a process never hashes a byte twice. */
  readonly #partials = new Map<string, Digest>();
  /** By ID: the digest of each complete file when this process last hashed it. */
  readonly #verified = new Map<string, Written>();

  constructor(directory: string) {
    this.#directory = directory;
  }

  create(id: string): SnapshotWriter {
    assert(isPlainId(id), "a node names its own snapshots by plain file names");
    this.#writer?.abandon();
    const { whole, unfinished } = snapshotPaths(this.#directory, id);
    this.#writer = new FileWriter(unfinished, {
      checkSpace: () => checkFreeSpace(this.#directory, id, SYNC_BYTES),
      inOrder: (work, done) => this.#inOrder(`writing snapshot ${id}`, work, done),
      publish: async (written) => {
        await rename(unfinished, whole);
        await syncDirectory(this.#directory);
        this.#verified.set(id, written);
      },
    });
    return this.#writer;
  }

  readChunk(
    snapshot: SnapshotMeta,
    offset: number,
    maxBytes: number,
    done: Done<Uint8Array, StorageError>,
  ): void {
    const work = async (): Promise<Uint8Array> => {
      const mismatch = await this.#findMismatch(snapshot);
      if (mismatch !== null) throw new StorageException(mismatch.kind, mismatch.detail);
      const length = Math.min(maxBytes, Math.max(0, snapshot.bytes - offset));
      const { whole } = snapshotPaths(this.#directory, snapshot.id);
      const chunk = await readChunk(whole, offset, length);
      if (chunk.length === length) return chunk;
      throw new StorageException("corrupt", `snapshot ${snapshot.id} is damaged: it was truncated`);
    };
    this.#inOrder(`reading snapshot ${snapshot.id}`, work, done);
  }

  received(snapshot: SnapshotMeta, done: Done<number, StorageError>): void {
    const work = async (): Promise<number> => {
      await this.#discardOthers(snapshot.id);
      if ((await this.#findMismatch(snapshot)) === null) return snapshot.bytes;
      const { bytes } = await this.#partial(snapshot.id);
      const isUsable = bytes <= snapshot.bytes;
      if (!isUsable) await this.#discard(snapshot.id);
      const resumeAt = isUsable ? bytes : 0;
      await checkFreeSpace(this.#directory, snapshot.id, snapshot.bytes - resumeAt);
      return resumeAt;
    };
    this.#inOrder(`looking for snapshot ${snapshot.id}`, work, done);
  }

  receive(
    snapshot: SnapshotMeta,
    offset: number,
    bytes: Uint8Array,
    done: Done<void, StorageError>,
  ): void {
    const work = async (): Promise<void> => {
      const { id } = snapshot;
      const digest = await this.#partial(id);
      checkFits({ snapshot, offset, length: bytes.length, there: digest.bytes });
      await this.#changePartial(id, async (file) => {
        await writeAll(file, bytes, offset);
        if (crosses(SYNC_BYTES, offset, bytes.length)) await file.datasync();
      });
      digest.update(bytes);
    };
    this.#inOrder(`receiving snapshot ${snapshot.id}`, work, done);
  }

  verify(snapshot: SnapshotMeta, done: Done<void, StorageError>): void {
    const work = async (): Promise<void> => {
      const { id } = snapshot;
      this.#verified.delete(id);
      if ((await this.#findMismatch(snapshot)) === null) return;
      const mismatch = findMismatch(snapshot, await this.#partial(id));
      if (mismatch !== null) {
        await this.#discard(id);
        throw new StorageException(mismatch.kind, mismatch.detail);
      }
      const { partial, whole } = snapshotPaths(this.#directory, id);
      await this.#changePartial(id, (file) => file.sync());
      await rename(partial, whole);
      await syncDirectory(this.#directory);
      this.#partials.delete(id);
      this.#verified.set(id, { bytes: snapshot.bytes, sha256: snapshot.sha256 });
    };
    this.#inOrder(`saving snapshot ${snapshot.id}`, work, done);
  }

  keepOnly(ids: readonly string[]): void {
    const work = async (): Promise<void> => {
      for (const name of await readdir(this.#directory)) {
        const id = idOfFile(name);
        const path = join(this.#directory, name);
        if (ids.includes(id) || path === this.#writer?.path) continue;
        this.#partials.delete(id);
        this.#verified.delete(id);
        await rm(path, { force: true, recursive: true });
      }
    };
    // What could not be removed is tried again next time.
    this.#inOrder("removing old snapshots", work, () => {});
  }

  /** Null when the file is complete and matches `snapshot`. */
  async #findMismatch(snapshot: SnapshotMeta): Promise<StorageError | null> {
    const { id, bytes, sha256 } = snapshot;
    const known = this.#verified.get(id);
    if (known?.bytes === bytes && known.sha256 === sha256) return null;
    const { whole } = snapshotPaths(this.#directory, id);
    const mismatch = findMismatch(snapshot, await digestFile(whole));
    if (mismatch === null) this.#verified.set(id, { bytes, sha256 });
    return mismatch;
  }

  async #partial(id: string): Promise<Digest> {
    const known = this.#partials.get(id);
    if (known !== undefined) return known;
    try {
      const digest = await digestFile(snapshotPaths(this.#directory, id).partial);
      this.#partials.set(id, digest);
      return digest;
    } catch (thrown) {
      // Otherwise the read would fail again after a restart, and no transfer could get past it.
      await this.#discard(id);
      throw thrown;
    }
  }

  /**
   * After a failed sync the kernel marks unwritten pages as clean and serves them from its cache,
   * so the whole file is requested again.
   */
  async #changePartial(id: string, work: (file: FileHandle) => Promise<void>): Promise<void> {
    try {
      await withFile(snapshotPaths(this.#directory, id).partial, "a", work);
    } catch (thrown) {
      await this.#discard(id);
      throw thrown;
    }
  }

  async #discardOthers(id: string): Promise<void> {
    for (const name of await readdir(this.#directory)) {
      const other = idOfFile(name);
      if (!name.endsWith(PARTIAL) || other === id) continue;
      this.#partials.delete(other);
      await rm(join(this.#directory, name), { force: true });
    }
  }

  async #discard(id: string): Promise<void> {
    this.#partials.delete(id);
    await rm(snapshotPaths(this.#directory, id).partial, { force: true });
  }

  /**
   * Answers on a separate turn. Any error other than an I/O error is a bug and stops the process.
   */
  #inOrder<T>(operation: string, work: () => Promise<T>, done: Done<T, StorageError>): void {
    this.#queue = this.#queue.then(async () => {
      const result = await attemptAsync(operation, () =>
        work().catch(notingFailure(this.#directory)),
      );
      setImmediate(() => done(result));
    });
  }
}

type Written = { readonly bytes: number; readonly sha256: string };

type WriterOwner = {
  /** Checks for space for the next `SYNC_BYTES`, and throws a fault if there is none. */
  readonly checkSpace: () => Promise<void>;
  readonly inOrder: <T>(work: () => Promise<T>, done: Done<T, StorageError>) => void;
  /** Renames the file, which is written and synced, to its final name. */
  readonly publish: (written: Written) => Promise<void>;
};

/** Opens its file for each chunk, so that an abandoned writer leaks no handle. */
class FileWriter implements SnapshotWriter {
  readonly path: string;
  readonly #owner: WriterOwner;
  readonly #digest = new Digest();
  #state: "open" | "abandoned" | "finished" = "open";
  /**
   * The first error is final, because later chunks would be written in place of the missing one.
   */
  #failure: unknown = null;

  constructor(path: string, owner: WriterOwner) {
    this.path = path;
    this.#owner = owner;
  }

  append(bytes: Uint8Array, done: Done<void, StorageError>): void {
    this.#whileOpen(async (file) => {
      const offset = this.#digest.bytes;
      await writeAll(file, bytes, offset);
      if (crosses(SYNC_BYTES, offset, bytes.length)) {
        await file.datasync();
        await this.#owner.checkSpace();
      }
      this.#digest.update(bytes);
    }, done);
  }

  finish(done: Done<Written, StorageError>): void {
    this.#whileOpen(async (file) => {
      await file.sync();
      const written = { bytes: this.#digest.bytes, sha256: this.#digest.sha256() };
      await this.#owner.publish(written);
      this.#state = "finished";
      return written;
    }, done);
  }

  abandon(): void {
    if (this.#state !== "open") return;
    this.#state = "abandoned";
    this.#owner.inOrder(
      () => rm(this.path, { force: true }),
      () => {},
    );
  }

  #whileOpen<T>(work: (file: FileHandle) => Promise<T>, done: Done<T, StorageError>): void {
    assert(this.#state !== "finished", "a snapshot is finished once");
    this.#owner.inOrder(async () => {
      if (this.#state !== "open") throw new StorageException("io", "the snapshot was aborted");
      if (this.#failure !== null) throw this.#failure;
      try {
        // The first chunk truncates any file that a crash left under this name.
        return await withFile(this.path, this.#digest.bytes === 0 ? "w" : "r+", work);
      } catch (thrown) {
        this.#failure = thrown;
        throw thrown;
      }
    }, done);
  }
}

/** A snapshot must leave space for the log, because the node cannot work without it. */
async function checkFreeSpace(directory: string, id: string, bytes: number): Promise<void> {
  const missingBytes = bytes + FULL_BYTES - (measureFreeBytes(directory) ?? Infinity);
  if (missingBytes <= 0) return;
  throw new StorageException(
    "full",
    `not enough disk space for snapshot ${id}: free ${Math.ceil(missingBytes / 2 ** 20)} MiB ` +
      `on the disk of ${directory}, and it will be sent again`,
  );
}

function checkFits(chunk: {
  readonly snapshot: SnapshotMeta;
  readonly offset: number;
  readonly length: number;
  readonly there: number;
}): void {
  const { snapshot, offset, length, there } = chunk;
  if (offset === there && offset + length <= snapshot.bytes) return;
  throw new StorageException(
    "corrupt",
    `bytes ${offset} to ${offset + length} do not follow the ${there} of ${snapshot.bytes} ` +
      `bytes received of snapshot ${snapshot.id}: request the resume offset`,
  );
}

async function withFile<T>(
  path: string,
  flags: string,
  work: (file: FileHandle) => Promise<T>,
): Promise<T> {
  await using file = await open(path, flags, FILE_MODE);
  return await work(file);
}

/** Whether the bytes at `offset` cross a multiple of `step`. */
const crosses = (step: number, offset: number, length: number): boolean =>
  Math.floor(offset / step) !== Math.floor((offset + length) / step);
