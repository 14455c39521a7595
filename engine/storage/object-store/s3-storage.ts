import type { ObjectStoreAccess } from "../../model/node/object-store-settings.ts";
import type { BlobSlice, ObjectStorage, StoredObject } from "../../platform/blob-store.ts";
import type { Environment } from "./s3-options.ts";
import {
  S3Error,
  type S3Request,
  S3Requests,
  type S3Response,
  SMALL_BODY_BYTES,
} from "./s3-requests.ts";
import { xmlElements, xmlText } from "./xml-elements.ts";

const MIB = 1024 * 1024;
/** A write holds a few parts in memory. */
const PART_BYTES = 8 * MIB;
/** S3 allows 10,000 parts. */
const PARTS_MAX = 9_000;

/** With its retries, a read ends before the call of the worker node that it may be relayed for. */
const LIMITS = {
  requestMillis: 15_000,
  retryMillis: 2_000,
  partMillis: 120_000,
  partRetryMillis: 15_000,
  pageSize: 1_000,
};

type Request = Omit<S3Request, "timeoutMillis" | "retryMillis">;
type Part = Buffer<ArrayBuffer>;

/** The port `ObjectStorage` on the S3 API. Every write carries a checksum. */
export class S3Storage implements ObjectStorage {
  readonly #requests: S3Requests;
  readonly #limits: typeof LIMITS;

  constructor(access: ObjectStoreAccess, env: Environment, limits: Partial<typeof LIMITS> = {}) {
    this.#requests = new S3Requests(access, env);
    this.#limits = { ...LIMITS, ...limits };
  }

  async read(
    ...[url, { offset, length }]: Parameters<ObjectStorage["read"]>
  ): Promise<BlobSlice | null> {
    const action = `read ${url}`;
    const headers = { range: `bytes=${offset}-${offset + Math.max(1, length) - 1}` };
    const response = await this.#send({ action, method: "GET", url, headers }).catch(nullIfAbsent);
    if (response === null) return null;
    const { status, body } = response;
    const data = new Uint8Array(body.buffer, body.byteOffset, Math.min(body.length, length));
    // The header decides, because some services send a range with the status 200.
    const range = response.headers.get("content-range");
    const [, start, size] = /^(?:bytes[ =])?(\d+)-\d+\/(\d+)$/i.exec(range ?? "") ?? [];
    if (Number(start) === offset) return { sizeBytes: Number(size), data };
    // A service may answer a range that covers the whole object with the object.
    if (status === 200 && range === null && offset === 0) return { sizeBytes: body.length, data };
    throw new S3Error(`cannot ${action}: the service ignores ranges`, status);
  }

  async write(url: string, chunks: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void> {
    const request = { action: `write ${url}`, url };
    if (sizeBytes <= PART_BYTES) {
      const body = Buffer.concat(await Array.fromAsync(chunks));
      await this.#send({ ...request, method: "PUT", body });
      return;
    }
    const started = await this.#send({ ...request, method: "POST", query: { uploads: "" } });
    const upload = { ...request, query: { uploadId: xmlText(`${started.body}`, "UploadId") } };
    try {
      const partBytes = Math.max(PART_BYTES, Math.ceil(sizeBytes / PARTS_MAX));
      const list = await this.#writeParts(upload, splitIntoParts(chunks, partBytes));
      const body = Buffer.from(`<CompleteMultipartUpload>${list}</CompleteMultipartUpload>`);
      const headers = { "content-type": "application/xml" };
      await this.#send({ ...upload, method: "POST", headers, body });
    } catch (error) {
      await this.#send({ ...upload, method: "DELETE" }).catch(() => {});
      throw error;
    }
  }

  async remove(url: string): Promise<void> {
    await this.#send({ action: `delete ${url}`, method: "DELETE", url }).catch(nullIfAbsent);
  }

  async *list(directory: string): AsyncGenerator<StoredObject> {
    const action = `list ${directory}`;
    const url = directory.split("/", 3).join("/");
    const prefix = `${directory}/`.slice(url.length + 1);
    const all = {
      "list-type": "2",
      prefix,
      delimiter: "/",
      "max-keys": `${this.#limits.pageSize}`,
    };
    for (let from = {}; ;) {
      const query = { ...all, ...from };
      const { status, body } = await this.#send({ action, method: "GET", url, query });
      const xml = body.toString();
      const token = xmlText(xml, "NextContinuationToken");
      const isTruncated = xmlText(xml, "IsTruncated") === "true";
      // A partial listing would pass for the loss of the other objects.
      if (!/<\/ListBucket\w*>\s*$/.test(xml) || (isTruncated && token === "")) {
        throw new S3Error(`cannot ${action}: the response is not a complete listing`, status);
      }
      for (const object of xmlElements(xml, "Contents")) {
        const sizeBytes = Number(xmlText(object, "Size"));
        yield { url: `${url}/${xmlText(object, "Key")}`, sizeBytes };
      }
      for (const child of xmlElements(xml, "CommonPrefixes")) {
        yield { url: `${url}/${xmlText(child, "Prefix")}`, sizeBytes: 0 };
      }
      if (!isTruncated) return;
      from = { "continuation-token": token };
    }
  }

  /** Reads the next part while one is sent. Returns the list of parts, as XML. */
  async #writeParts(upload: Omit<Request, "method">, parts: AsyncIterator<Part>): Promise<string> {
    let list = "";
    for (let number = 1, part = await parts.next(); part.done !== true; number++) {
      const query = { ...upload.query, partNumber: `${number}` };
      const sending = this.#send({ ...upload, method: "PUT", query, body: part.value });
      const [{ headers }, next] = await Promise.all([sending, parts.next()]);
      list += `<Part><PartNumber>${number}</PartNumber><ETag>${headers.get("etag")}</ETag></Part>`;
      part = next;
    }
    return list;
  }

  #send(request: Request): Promise<S3Response> {
    const { requestMillis, partMillis, retryMillis, partRetryMillis } = this.#limits;
    const { method, body } = request;
    const isSlow = body !== undefined && (method === "POST" || body.length >= MIB);
    // The end of a body waits in the kernel, where its progress cannot be seen.
    const isQueued = (body?.length ?? 0) > SMALL_BODY_BYTES;
    return this.#requests.send({
      ...request,
      timeoutMillis: isSlow || isQueued ? partMillis : requestMillis,
      retryMillis: isSlow ? partRetryMillis : retryMillis,
    });
  }
}

/** A bucket that does not exist is an error, because its name may be wrong. */
function nullIfAbsent(error: unknown): null {
  const isAbsent = error instanceof S3Error && [404, 416].includes(error.status);
  if (isAbsent && error.code !== "NoSuchBucket") return null;
  throw error;
}

/** All parts but the last have the same size, which some services require. */
async function* splitIntoParts(
  chunks: AsyncIterable<Uint8Array>,
  partBytes: number,
): AsyncGenerator<Part> {
  let part = Buffer.allocUnsafe(partBytes);
  let filled = 0;
  for await (const chunk of chunks) {
    for (let offset = 0; offset < chunk.length;) {
      const taken = chunk.subarray(offset, offset + partBytes - filled);
      part.set(taken, filled);
      offset += taken.length;
      filled += taken.length;
      if (filled < partBytes) continue;
      yield part;
      [part, filled] = [Buffer.allocUnsafe(partBytes), 0];
    }
  }
  if (filled > 0) yield part.subarray(0, filled);
}
