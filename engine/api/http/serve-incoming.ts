import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "./problem.ts";
import type { Arrival, WebApp } from "./web-app.ts";

/** Passes a node:http request to the web app, and streams the response with backpressure. */
export async function serveIncoming(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  { loadApp, ...arrival }: Arrival & { readonly loadApp: () => Promise<WebApp> },
): Promise<void> {
  const gone = new AbortController();
  outgoing.once("close", () => gone.abort());
  const request = requestOf(incoming, gone.signal);
  const app = await loadApp();
  const response = request === null ? problemResponse(STRANGE) : await app(request, arrival);
  outgoing.writeHead(response.status, Object.fromEntries(response.headers));
  const reader = response.body?.getReader();
  for (let next = await reader?.read(); next?.done === false; next = await reader?.read()) {
    const hasCapacity = outgoing.write(next.value);
    if (!hasCapacity) await drainedOrClosed(outgoing, gone.signal);
    if (gone.signal.aborted) return reader?.cancel();
  }
  outgoing.end();
}

const STRANGE = nlError("invalid_argument", "invalid request URL");

function requestOf(incoming: IncomingMessage, signal: AbortSignal): Request | null {
  const { method = "GET", headers, url = "/" } = incoming;
  const address = URL.parse(url, "https://node");
  if (address === null) return null;
  const hasBody = method !== "GET" && method !== "HEAD";
  return new Request(address.href, {
    method,
    signal,
    headers: new Headers(Object.entries(headers).map(([name, value]) => [name, String(value)])),
    ...(hasBody ? { body: Readable.toWeb(incoming) as ReadableStream } : {}),
  });
}

const drainedOrClosed = (outgoing: ServerResponse, gone: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const finish = (): void => {
      outgoing.off("drain", finish);
      gone.removeEventListener("abort", finish);
      resolve();
    };
    if (gone.aborted) return resolve();
    outgoing.once("drain", finish);
    gone.addEventListener("abort", finish);
  });
