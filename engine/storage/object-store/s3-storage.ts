import type { S3Client } from "bun";
import type { ObjectStoreAccess } from "../../model/node/object-store-settings.ts";
import type { BlobSlice, ObjectStorage, StoredObject } from "../../platform/blob-store.ts";
import { type Environment, s3Options } from "./s3-options.ts";

const MIB = 1024 * 1024;
/** A write holds a few parts in memory. */
const PART_BYTES = 8 * MIB;
/** S3 allows 10,000 parts. */
const PARTS_MAX = 9_000;

/** A read ends before the call of the worker node that it may be relayed for. */
const LIMITS = { requestMillis: 15_000, partMillis: 120_000, pageSize: 1_000 };

/** `code` is S3's or the runtime's name for the error. */
class RequestError extends Error {
  readonly code: string;

  constructor(what: string, code: string) {
    super(`cannot ${what}: ${code}`);
    this.code = code;
  }
}

/** The port `ObjectStorage` on Bun's S3 client. */
export class S3Storage implements ObjectStorage {
  readonly #access: ObjectStoreAccess;
  readonly #env: Environment;
  readonly #limits: typeof LIMITS;

  constructor(access: ObjectStoreAccess, env: Environment, limits: Partial<typeof LIMITS> = {}) {
    this.#access = access;
    this.#env = env;
    this.#limits = { ...LIMITS, ...limits };
  }

  /** Uses a signed URL, because the client neither cancels a read nor reports the object's size. */
  async read(...[url, { offset, length }]: Parameters<ObjectStorage["read"]>) {
    const { client, key } = await this.#open(url);
    return this.#request(`read ${url}`, async (signal): Promise<BlobSlice | null> => {
      const headers = { range: `bytes=${offset}-${offset + Math.max(1, length) - 1}` };
      const options = { headers, signal, redirect: "manual", decompress: false } as const;
      const response = await fetch(client.presign(key), options);
      const sizeBytes = Number(response.headers.get("content-range")?.split("/")[1]);
      if (response.status === 206 && sizeBytes > 0) {
        return { sizeBytes, data: (await response.bytes()).subarray(0, length) };
      }
      // A service may answer a range that covers the whole object with the object.
      if (response.ok && offset === 0 && Number(response.headers.get("content-length")) <= length) {
        const data = await response.bytes();
        return { sizeBytes: data.length, data };
      }
      await response.body?.cancel();
      if (response.status === 404 || response.status === 416) return null;
      throw new RequestError(`read ${url}`, `HTTP ${response.status}`);
    });
  }

  /** Uses a stream, whose error aborts the upload. The client's `writer()` would complete it. */
  async write(url: string, chunks: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void> {
    const { client, key } = await this.#open(url);
    const what = `write ${url}`;
    const { partMillis, requestMillis } = this.#limits;
    if (sizeBytes <= PART_BYTES) {
      const data = Buffer.concat(await Array.fromAsync(chunks));
      const millis = data.length < MIB ? requestMillis : partMillis;
      await this.#request(what, () => client.write(key, data, { retry: 1 }), millis);
      return;
    }
    const partSize = Math.max(PART_BYTES, Math.ceil(sizeBytes / PARTS_MAX));
    const source = chunks[Symbol.asyncIterator]();
    let sourceError: unknown = null;
    const send = (signal: AbortSignal, extendDeadline: () => void) => {
      const pull = async (stream: ReadableStreamDefaultController<Uint8Array>): Promise<void> => {
        const next = await source.next().catch((error: unknown) => {
          sourceError = error;
          throw error;
        });
        signal.throwIfAborted();
        extendDeadline();
        if (next.done === true) stream.close();
        else stream.enqueue(next.value);
      };
      const body = new Response(new ReadableStream({ pull }));
      return client.write(key, body, { partSize, queueSize: 2, retry: 1 });
    };
    await this.#request(what, send, partMillis).catch((error: unknown) => {
      throw sourceError ?? error;
    });
  }

  async remove(url: string): Promise<void> {
    const { client, key } = await this.#open(url);
    await this.#request(`delete ${url}`, () => client.delete(key));
  }

  /** A bucket that does not exist is empty. */
  async *list(directory: string): AsyncGenerator<StoredObject> {
    const { client, bucket, key: prefix } = await this.#open(`${directory}/`);
    const query = { prefix, delimiter: "/", maxKeys: this.#limits.pageSize };
    for (let from = {}; ; ) {
      const listing = this.#request(`list ${directory}`, () => client.list({ ...query, ...from }));
      const page = await listing.catch((error: RequestError) => {
        if (error.code !== "NoSuchBucket") throw error;
      });
      if (page === undefined) return;
      const directories = (page.commonPrefixes ?? []).map((one) => ({ key: one.prefix, size: 0 }));
      for (const { key, size = 0 } of [...(page.contents ?? []), ...directories]) {
        yield { url: `s3://${bucket}/${key}`, sizeBytes: size };
      }
      if (page.isTruncated !== true) return;
      const continuationToken = page.nextContinuationToken;
      // A partial listing would pass for the loss of the other objects.
      if (!continuationToken) throw new RequestError(`list ${directory}`, "no continuation token");
      from = { continuationToken };
    }
  }

  async #open(url: string): Promise<{ client: S3Client; bucket: string; key: string }> {
    const [bucket = "", ...path] = url.slice("s3://".length).split("/");
    const client = new Bun.S3Client({ ...(await s3Options(this.#access, this.#env)), bucket });
    return { client, bucket, key: path.join("/") };
  }

  /** Reports only the code of an error, because its message may quote a signed request. */
  async #request<T>(
    what: string,
    send: (signal: AbortSignal, extendDeadline: () => void) => Promise<T>,
    millis = this.#limits.requestMillis,
  ): Promise<T> {
    const controller = new AbortController();
    const timeout = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      timeout.reject(new RequestError(what, `no response within ${millis / 1000}s`));
      controller.abort();
    }, millis);
    try {
      return await Promise.race([send(controller.signal, () => timer.refresh()), timeout.promise]);
    } catch (error) {
      if (error instanceof RequestError) throw error;
      throw new RequestError(what, String((error as { code?: unknown }).code ?? "request failed"));
    } finally {
      clearTimeout(timer);
    }
  }
}
