import { type ClientRequest, request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import type { Problem } from "../../proto/openapi.js";
import { NlError } from "./errors.ts";
import type { ErrorCode } from "./index.d.ts";

/** One HTTP request to one server. It uses node:http, because Node's `fetch` cannot be given a CA. */

export type Request = {
  readonly method: "GET" | "POST";
  /** Percent-encoded, with the query. */
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: Uint8Array;
  /** How much longer than usual a healthy server may be silent. */
  readonly pausesMillis?: number;
  readonly signal: AbortSignal | undefined;
  /** Called before the body of a successful response is read. */
  readonly onSuccess?: (response: IncomingMessage) => void;
};

export type Target = {
  readonly url: URL;
  readonly token: string;
  readonly ca: string | undefined;
  readonly timeoutMillis: number;
};

/** A failure that another server, or a later try, may not have. */
export class TransientError extends NlError {
  retryAfterMillis = 0;
  /** No connection was made, so the request had no effect. */
  isUnsent = false;
}

const TRANSIENT_CODES: readonly ErrorCode[] = [
  "no_leader",
  "unreachable",
  "indefinite",
  "overloaded",
  "low_disk",
  "draining",
  "timed_out",
  "disk_failed",
];

/** Statuses with which a reverse proxy reports that the server behind it is unavailable. */
const PROXY_STATUSES = [429, 502, 503, 504];

const TOO_LARGE_STATUSES = [413, 414, 431];

/** A longer timer would fire at once. */
const TIMER_MILLIS_MAX = 2 ** 31 - 1;

const UNSENT =
  /^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|E(?:HOST|NET)UNREACH|EPROTO)$|CERT|TLS|SSL|VERIFY/;

/** Yields the body of a successful response. Throws for any other, and for a truncated body. */
export async function* exchange(target: Target, request: Request): AsyncGenerator<Buffer> {
  const { signal, body, pausesMillis = 0 } = request;
  signal?.throwIfAborted();
  const outgoing = open(target, request);
  const within = <T>(step: Promise<T>): Promise<T> =>
    guarded(step, { url: target.url, signal, limitMillis: target.timeoutMillis + pausesMillis });
  let isComplete = false;
  try {
    const response = await within(
      new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on("response", resolve).on("error", reject).end(body);
      }),
    );
    const status = response.statusCode ?? 0;
    const isSuccess = status >= 200 && status < 300;
    if (isSuccess) request.onSuccess?.(response);
    const problem: Buffer[] = [];
    const chunks: AsyncIterator<Buffer> = response[Symbol.asyncIterator]();
    for (let next = await within(chunks.next()); !next.done; next = await within(chunks.next())) {
      if (isSuccess) yield next.value;
      else problem.push(next.value);
    }
    isComplete = response.complete;
    if (!isComplete) throw unreachable(target.url, "the response was truncated");
    if (!isSuccess) throw responseError(target.url, status, Buffer.concat(problem).toString());
  } finally {
    if (!isComplete) outgoing.destroy();
  }
}

function open({ url, token, ca }: Target, { method, path, headers, body }: Request): ClientRequest {
  return (url.protocol === "https:" ? httpsRequest : httpRequest)(url, {
    method,
    path: url.pathname.replace(/\/$/, "") + path,
    headers: {
      ...headers,
      authorization: `Bearer ${token}`,
      ...(method === "POST" && { "content-length": body?.length ?? 0 }),
    },
    ...(ca !== undefined && { ca }),
  });
}

type Guard = Pick<Request, "signal"> & { readonly url: URL; readonly limitMillis: number };

/** The timer runs only while the server is awaited, so a slow reader causes no timeout. */
function guarded<T>(step: Promise<T>, { url, signal, limitMillis }: Guard): Promise<T> {
  let cleanUp = (): void => {};
  return new Promise<T>((resolve, reject) => {
    const onAbort = (): void => reject(signal?.reason);
    const onSilence = (): void => reject(unreachable(url, `no response in ${limitMillis} ms`));
    const timer = setTimeout(onSilence, Math.min(limitMillis, TIMER_MILLIS_MAX));
    signal?.addEventListener("abort", onAbort);
    cleanUp = () => {
      clearTimeout(timer);
      signal?.removeEventListener("abort", onAbort);
    };
    if (signal?.aborted) onAbort();
    step.then(resolve, ({ message, code = "" }: NodeJS.ErrnoException) => {
      reject(Object.assign(unreachable(url, message || code), { isUnsent: UNSENT.test(code) }));
    });
  }).finally(cleanUp);
}

const unreachable = (url: URL, cause: string): TransientError =>
  new TransientError("unreachable", `${url.origin}: ${cause}`, "check the options url and ca");

function responseError(url: URL, status: number, text: string): NlError {
  const problem = parseProblem(text);
  if (problem !== null) return problemError(problem);
  if (TOO_LARGE_STATUSES.includes(status)) {
    return new NlError(
      "too_large",
      `${url.origin}: the request is too large (HTTP status ${status})`,
    );
  }
  return PROXY_STATUSES.includes(status)
    ? unreachable(url, `HTTP status ${status}`)
    : new NlError("refused", `${url.origin}: HTTP status ${status}, not from nl`, "check the URL");
}

function parseProblem(text: string): Problem | null {
  try {
    const problem = JSON.parse(text) as Problem;
    return problem.type.startsWith("urn:nl:error:") ? problem : null;
  } catch {
    // A proxy or another program sent the response.
    return null;
  }
}

export function problemError({ code, detail, hint, retryAfterMillis = 0 }: Problem): NlError {
  return TRANSIENT_CODES.includes(code)
    ? Object.assign(new TransientError(code, detail, hint), { retryAfterMillis })
    : new NlError(code, detail, hint);
}
