import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { firstOf, whenAborted, whenEmitted } from "../../lib/first-of.ts";
import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "./problem.ts";
import type { Arrival, WebApp } from "./web-app.ts";

/** Passes a node:http request to the web app, and streams the response with backpressure. */
export async function serveIncoming(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  { loadApp, ...arrival }: Arrival & { readonly loadApp: () => Promise<WebApp> },
): Promise<void> {
  const disconnected = new AbortController();
  outgoing.once("close", () => disconnected.abort());
  const request = requestOf(incoming, disconnected.signal);
  const app = await loadApp();
  const cutOff = (): void => void outgoing.destroy();
  const response =
    request === null ? problemResponse(INVALID_URL) : await app(request, { ...arrival, cutOff });
  // `Headers` combines repeated fields, except Set-Cookie, of which it yields each.
  for (const [name, value] of response.headers) outgoing.appendHeader(name, value);
  outgoing.writeHead(response.status);
  const reader = response.body?.getReader();
  for (let next = await reader?.read(); next?.done === false; next = await reader?.read()) {
    const hasCapacity = outgoing.write(next.value);
    if (!hasCapacity)
      await firstOf(whenEmitted(outgoing, "drain"), whenAborted(disconnected.signal));
    if (disconnected.signal.aborted) return reader?.cancel();
  }
  outgoing.end();
}

const INVALID_URL = nlError("invalid_argument", "invalid request URL");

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
