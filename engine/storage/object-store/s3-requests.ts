import { stringify } from "node:querystring";
import { AwsV4Signer } from "aws4fetch";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { backoffMillis } from "../../lib/time/backoff.ts";
import { describeFetchError } from "../../model/node/describe-fetch-error.ts";
import { isRegionName, type ObjectStoreAccess } from "../../model/node/object-store-settings.ts";
import { bucketAddress, type Environment, type SigningKeys, s3Options } from "./s3-options.ts";
import { xmlText } from "./xml-elements.ts";

export type S3Request = {
  /** Completes "cannot …" in an error. */
  readonly action: string;
  readonly method: "GET" | "PUT" | "POST" | "DELETE";
  /** `s3://bucket/key`. */
  readonly url: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array<ArrayBuffer>;
  /** How long a try may go on without progress. */
  readonly timeoutMillis: number;
  /** No try starts later than this after the first. */
  readonly retryMillis: number;
};

export type S3Response = {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Buffer;
};

/** `status` is 0 without a response. `code` is the service's name for the error, if it has one. */
export class S3Error extends Error {
  readonly status: number;
  readonly code: string;

  constructor(message: string, status: number, code = "") {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** On a slow link, sending a larger body may take longer than any fixed timeout. */
export const SMALL_BODY_BYTES = 32 * 1024;

const BACKOFF = { baseMillis: 100, maxMillis: 5_000 };
/** Above any range or page that is requested. A service that ignores a range sends the object. */
const BODY_BYTES_MAX = 16 * 1024 * 1024;
const EXPLANATION_LENGTH_MAX = 300;

/** Signs and sends requests. It repeats those that may succeed later, or in the bucket's region. */
export class S3Requests {
  readonly #access: ObjectStoreAccess;
  readonly #env: Environment;
  /** By bucket, as the service reported it. A former location may be in another region. */
  readonly #regions = new Map<string, string>();

  constructor(access: ObjectStoreAccess, env: Environment) {
    this.#access = access;
    this.#env = env;
  }

  /** Throws unless the request succeeds. */
  async send(request: S3Request): Promise<S3Response> {
    const lastTryAtMillis = performance.now() + request.retryMillis;
    const [bucket = ""] = pathSegments(request.url);
    for (let attempt = 0, hasChangedRegion = false; ; attempt++) {
      const region = this.#regions.get(bucket);
      try {
        return await this.#sendOnce(request);
      } catch (error) {
        if (!hasChangedRegion && this.#regions.get(bucket) !== region) {
          hasChangedRegion = true;
          continue;
        }
        const delayMillis = backoffMillis({ ...BACKOFF, attempt, fraction: Math.random() });
        if (!isTransient(error) || performance.now() + delayMillis > lastTryAtMillis) throw error;
        await Bun.sleep(delayMillis);
      }
    }
  }

  async #sendOnce(request: S3Request): Promise<S3Response> {
    const { action, method, query = {}, body, timeoutMillis } = request;
    const [bucket = "", ...key] = pathSegments(request.url);
    const options = await s3Options(this.#access, this.#env);
    const { base, region } = bucketAddress(options, bucket, this.#regions.get(bucket));
    const path = key.map(encodeURIComponent).join("/");
    const checksum = body && { "content-md5": Bun.CryptoHasher.hash("md5", body, "base64") };
    const { url, headers } = await new AwsV4Signer({
      ...options,
      service: "s3",
      region,
      method,
      url: `${base}${path}?${stringify(query)}`.replace(/\?$/, ""),
      headers: { ...request.headers, ...checksum },
    }).sign();
    const response = await fetchWhole(url, headers, request).catch(
      (error: { readonly name?: unknown; readonly code?: unknown }) => {
        const why =
          error.name === "TimeoutError"
            ? `no response within ${timeoutMillis / 1000}s`
            : describeFetchError(String(error.code ?? "request failed"));
        throw new S3Error(`cannot ${action}: ${why}`, 0);
      },
    );
    // Completing a multipart upload can fail after the status line was sent.
    const hasFailedLate = method === "POST" && response.body.includes("<Error>");
    if (response.status < 300 && !hasFailedLate) return response;
    const xml = response.body.toString();
    const expected = response.headers.get("x-amz-bucket-region") ?? xmlText(xml, "Region");
    if (expected !== region && isRegionName(expected)) this.#regions.set(bucket, expected);
    const message = `cannot ${action}: ${explain(response.status, xml, options)}`;
    throw new S3Error(message, hasFailedLate ? 500 : response.status, xmlText(xml, "Code"));
  }
}

const pathSegments = (url: string): readonly string[] => url.slice("s3://".length).split("/");

const isTransient = (error: unknown): boolean =>
  error instanceof S3Error &&
  (error.status >= 500 || [0, 408, 429].includes(error.status) || error.code === "RequestTimeout");

/** Only the runtime sees a body being sent, but its idle timeout is too coarse for small requests. */
async function fetchWhole(url: URL, headers: Headers, request: S3Request): Promise<S3Response> {
  const { method, body, timeoutMillis: timeout } = request;
  const silence = new AbortController();
  const giveUp = (): void => silence.abort(new DOMException("", "TimeoutError"));
  const timer = (body?.length ?? 0) > SMALL_BODY_BYTES ? undefined : setTimeout(giveUp, timeout);
  try {
    const options = {
      signal: silence.signal,
      timeout,
      redirect: "manual",
      decompress: false,
    } as const;
    const response = await fetch(url, { ...options, method, headers, body: body ?? null });
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of response.body ?? []) {
      timer?.refresh();
      bytes += chunk.length;
      if (bytes > BODY_BYTES_MAX)
        throw Object.assign(new Error(), { code: "the response is too long" });
      chunks.push(chunk);
    }
    return { status: response.status, headers: response.headers, body: Buffer.concat(chunks) };
  } finally {
    clearTimeout(timer);
  }
}

/** The service's explanation, without the credentials that it may quote. */
function explain(status: number, xml: string, keys: SigningKeys): string {
  const parts = new Set([xmlText(xml, "Code"), xmlText(xml, "Message")]);
  const text = [keys.sessionToken, keys.secretAccessKey, keys.accessKeyId]
    .filter((secret) => secret !== "")
    .reduce((all, secret) => all.replaceAll(secret, "***"), [...parts].filter(Boolean).join(": "))
    .replace(/\b[\da-f]{64}\b/g, "***");
  const explanation = clip(cleanLine(text), EXPLANATION_LENGTH_MAX);
  return explanation === "" ? `HTTP ${status}` : `${explanation} (HTTP ${status})`;
}
