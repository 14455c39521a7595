import { BadCopyError } from "../model/blobs/bad-copy-error.ts";
import type { BlobId } from "../model/blobs/blob-id.ts";
import { LARGE_BYTES, READ_BYTES_MAX } from "../model/blobs/store-limits.ts";
import type { BlobBytes, BlobLink, BlobSlice, Transfer } from "../platform/blob-store.ts";
import type { Clock } from "../platform/clock.ts";
import type { Logger } from "../platform/logger.ts";
import { pipelined } from "../platform/pipelined.ts";

export const CHUNK_BYTES = READ_BYTES_MAX / 2;
/** How long an interrupted download keeps its file, and how many do at a time. */
const SUSPENDED_MILLIS = 5 * 60_000;
const SUSPENDED_MAX = 8;
const PROGRESS_MILLIS = 30_000;
/** 100 MiB/s for a large copy that no job waits for, which shares a thread and a disk with Raft. */
const BACKGROUND_CHUNK_MILLIS = 10;

export type DownloadPorts = {
  readonly bytes: Pick<BlobBytes, "write">;
  readonly requireSpace?: BlobBytes["requireSpace"];
  readonly link: BlobLink;
  readonly clock?: Clock | undefined;
  /** The interrupted downloads, oldest first. Without it, an interruption discards the data. */
  readonly suspended?: Map<BlobId, Download>;
  /** Gets the progress of long downloads. */
  readonly logger?: Logger | undefined;
};

/**
 * Stores one blob. A failed read fails the transfer at once, so that the next source gets its turn,
 * but the write waits. Every holder has the same bytes, so any later transfer can resume it.
 */
export class Download {
  readonly #ports: DownloadPorts;
  readonly #id: BlobId;
  #transfer: Transfer;
  #loggedAt = performance.now();
  #outcome = Promise.withResolvers<unknown>();
  #wake: (isResumed: boolean) => void = () => {};

  constructor(ports: DownloadPorts, id: BlobId, transfer: Transfer) {
    this.#ports = ports;
    this.#id = id;
    this.#transfer = transfer;
  }

  /** Resolves when the blob is stored. Rejects when the transfer has failed. */
  start(first: BlobSlice): Promise<unknown> {
    this.#ports.bytes.write(this.#chunks(first), this.#id).then(
      (blob) => this.#outcome.resolve(blob),
      (error: unknown) => this.#outcome.reject(error),
    );
    return this.#outcome.promise;
  }

  /** Like `start`, for a suspended download. */
  resume(transfer: Transfer): Promise<unknown> {
    this.#transfer = transfer;
    this.#outcome = Promise.withResolvers();
    this.#wake(true);
    return this.#outcome.promise;
  }

  async *#chunks({ data: first, sizeBytes }: BlobSlice): AsyncGenerator<Uint8Array> {
    yield first;
    this.#transfer.onReceived?.(this.#id, first.length);
    for (let offset = first.length; offset < sizeBytes;) {
      for await (const data of pipelined(this.#reads(offset, sizeBytes), this.#ports)) {
        if (data instanceof Error) {
          await this.#suspend(data);
          break;
        }
        this.#ports.requireSpace?.(sizeBytes, offset);
        this.#logProgress(offset, sizeBytes);
        yield data;
        offset += data.length;
        this.#transfer.onReceived?.(this.#id, offset);
        // The reads in flight would leave a gap.
        if (data.length !== CHUNK_BYTES) break;
      }
    }
  }

  async *#reads(from: number, sizeBytes: number): AsyncIterable<() => Promise<Uint8Array | Error>> {
    let dueAt = 0;
    for (let offset = from; offset < sizeBytes; offset += CHUNK_BYTES) {
      const now = performance.now();
      const isPaced = sizeBytes > LARGE_BYTES && this.#transfer.isBackground?.(this.#id);
      dueAt = isPaced ? Math.max(now, dueAt + BACKGROUND_CHUNK_MILLIS) : now;
      if (dueAt > now) await Bun.sleep(dueAt - now);
      yield () => this.#read(offset);
    }
  }

  #logProgress(receivedBytes: number, sizeBytes: number): void {
    if (performance.now() - this.#loggedAt < PROGRESS_MILLIS) return;
    this.#loggedAt = performance.now();
    const { source, attemptId: attempt } = this.#transfer;
    const fields = { blob: this.#id, from: source.nodeId, attempt, receivedBytes, sizeBytes };
    this.#ports.logger?.log("info", "receiving job data", fields);
  }

  async #read(offset: number): Promise<Uint8Array | Error> {
    const ranges = [{ id: this.#id, offset, length: CHUNK_BYTES }];
    const read = await this.#ports.link.read(this.#transfer.source, { ...this.#transfer, ranges });
    if (!read.ok) return new Error(read.error.message);
    const data = read.value[0]?.data;
    return data?.length ? data : new BadCopyError("its copy is truncated");
  }

  /** Resolves when another transfer takes over. Throws the cause if none does. */
  async #suspend(cause: Error): Promise<void> {
    const { suspended } = this.#ports;
    if (suspended === undefined || suspended.has(this.#id)) throw cause;
    const [oldest] = suspended.size >= SUSPENDED_MAX ? suspended.values() : [];
    if (oldest !== undefined) oldest.#wake(false);
    const { promise, resolve } = Promise.withResolvers<boolean>();
    const expiry = setTimeout(() => this.#wake(false), SUSPENDED_MILLIS).unref();
    this.#wake = (isResumed) => {
      clearTimeout(expiry);
      suspended.delete(this.#id);
      resolve(isResumed);
    };
    suspended.set(this.#id, this);
    this.#outcome.reject(cause);
    if (!(await promise)) throw cause;
  }
}
