import { randomUUID } from "node:crypto";
import { NlError } from "./errors.ts";
import { exchange, type Request, TransientError } from "./exchange.ts";
import type { CallOptions, SubmitOptions } from "./index.d.ts";

export type Settings = {
  readonly urls: readonly URL[];
  readonly token: () => string | Promise<string>;
  readonly ca: string | undefined;
  readonly retryMillis: number;
  readonly timeoutMillis: number;
};

const BACKOFF_MILLIS_MIN = 50;
const BACKOFF_MILLIS_MAX = 2_000;

/** Sends requests to the server that responded last, and moves to the next one if it fails. */
export class Servers {
  readonly #settings: Settings;
  #current = 0;
  #hasConnected = false;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  /**
   * Yields what `read` makes of a response. After a transient failure the request is built and sent
   * again, so it must be idempotent. Each item that is read renews the time for retries.
   */
  async *stream<T>(
    build: () => Request,
    read: (body: AsyncIterable<Buffer>) => AsyncIterable<T>,
  ): AsyncGenerator<T> {
    const { urls, token, ca, timeoutMillis } = this.#settings;
    let cause: TransientError | null = null;
    for (let failures = 0, failingSince = 0; ;) {
      const [at, request] = [this.#current, build()];
      const target = { url: urls[at] as URL, token: await token(), ca, timeoutMillis };
      try {
        for await (const item of read(exchange(target, request))) {
          this.#hasConnected = true;
          failures = 0;
          cause = null;
          yield item;
        }
        return;
      } catch (error) {
        if (!(error instanceof TransientError)) throw error;
        this.#moveOn(at, error);
        cause = clearerOf(cause, error);
        if (failures++ === 0) failingSince = performance.now();
        await sleep(this.#backoff(cause, failures, failingSince), request.signal);
      }
    }
  }

  #moveOn(failed: number, error: TransientError): void {
    this.#hasConnected ||= !error.isUnsent;
    // Concurrent calls that fail on the same server move on only once.
    if (this.#current === failed) this.#current = (failed + 1) % this.#settings.urls.length;
  }

  /** The time until the next try. Throws the error if there is none. */
  #backoff(error: TransientError, failures: number, failingSince: number): number {
    const { urls, retryMillis } = this.#settings;
    const leftMillis = failingSince + retryMillis - performance.now();
    const rounds = failures / urls.length;
    // Every server is tried. One that was never reached is more likely misconfigured than down.
    if (rounds >= 1 && (leftMillis <= 0 || !this.#hasConnected)) throw error;
    if (!Number.isInteger(rounds)) return 0;
    const backoff = Math.min(BACKOFF_MILLIS_MIN * 2 ** rounds, BACKOFF_MILLIS_MAX);
    const jittered = backoff * (0.5 + Math.random() / 2);
    return Math.min(Math.max(jittered, error.retryAfterMillis), leftMillis);
  }

  async bytes(request: Request): Promise<Buffer> {
    let whole: Buffer = Buffer.alloc(0);
    for await (const body of this.stream(() => request, concatenated)) whole = body;
    return whole;
  }

  async json<T>(request: Request): Promise<T> {
    const text = (await this.bytes(request)).toString();
    // Every JSON response of nl starts with its API version.
    if (text.startsWith('{"api":')) return JSON.parse(text) as T;
    throw new NlError("refused", `the response to ${request.path} is not from nl`, "check the URL");
  }

  get<T>(path: string, { signal }: CallOptions): Promise<T> {
    return this.json({ method: "GET", path, signal });
  }

  /** Creates a job or flow. All tries have the same idempotency key, so they create it once. */
  async create(path: string, document: object, options: SubmitOptions): Promise<string> {
    const { signal, idempotencyKey = randomUUID() } = options;
    if (!/^[!-~](?:[ -~]*[!-~])?$/.test(idempotencyKey)) {
      const message = "idempotencyKey must be printable ASCII, without leading or trailing spaces";
      throw new NlError("invalid_argument", message, "use encodeURIComponent");
    }
    const headers = { "content-type": "application/json", "idempotency-key": idempotencyKey };
    const body = Buffer.from(JSON.stringify(document));
    try {
      return (await this.json<{ id: string }>({ method: "POST", path, headers, body, signal })).id;
    } catch (error) {
      if (!(error instanceof TransientError) || !this.#hasConnected) throw error;
      const hint = `it may have been submitted; repeat it with idempotencyKey: "${idempotencyKey}"`;
      throw new NlError(error.code, error.message, hint);
    }
  }
}

/** Encodes one part of a path. URL parsers would resolve these three to another route. */
export function segment(text: string): string {
  if (typeof text === "string" && !["", ".", ".."].includes(text)) return encodeURIComponent(text);
  throw new NlError("invalid_argument", `${JSON.stringify(text)} is not an id, a name or a path`);
}

export function sleep(millis: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const finish = (): void => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", finish);
      if (signal?.aborted) reject(signal.reason);
      else resolve();
    };
    const timer = setTimeout(finish, millis);
    signal?.addEventListener("abort", finish);
    if (signal?.aborted) finish();
  });
}

/** A server that is down explains less than one that has responded. */
function clearerOf(earlier: TransientError | null, latest: TransientError): TransientError {
  return earlier !== null && latest.isUnsent ? earlier : latest;
}

async function* concatenated(body: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of body) chunks.push(chunk);
  yield Buffer.concat(chunks);
}
