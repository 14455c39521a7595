import { StringDecoder } from "node:string_decoder";
import type { Problem } from "../../proto/openapi.js";
import { problemError, type Request, TransientError } from "./exchange.ts";
import type { CallOptions } from "./index.d.ts";
import type { Servers } from "./servers.ts";

/** A server-sent event. A keep-alive comment is an event without a name. */
type SentEvent = { readonly id?: string; readonly event?: string; readonly data?: string };

type Source = CallOptions & {
  readonly path: string;
  readonly query: URLSearchParams;
  /** The name of the events to read. */
  readonly name: string;
  /** The stream waits for a job, and so may be silent for long. */
  readonly follow: boolean;
};

/** The interval of a server's keep-alive comments. */
const BEAT_MILLIS = 10_000;

/** The data of a stream's events. After a failure, it resumes behind the last one. */
export async function* readEvents<T>(
  servers: Servers,
  { path, query, name, follow, signal }: Source,
): AsyncGenerator<T> {
  const request = (): Request => ({
    method: "GET",
    path: query.size === 0 ? path : `${path}?${query}`,
    headers: { accept: "text/event-stream" },
    pausesMillis: BEAT_MILLIS,
    signal,
  });
  const events = servers.stream(request, (body) => eventsUntilEnd(body, follow));
  for await (const { id: position, event, data = "" } of events) {
    if (event !== name) continue;
    // One read may hold many events.
    signal?.throwIfAborted();
    query.set("since", position ?? "");
    yield JSON.parse(data) as T;
  }
}

/** Only the event `end` proves that the output is complete. */
async function* eventsUntilEnd(
  body: AsyncIterable<Buffer>,
  follow: boolean,
): AsyncGenerator<SentEvent> {
  let hasEnded = false;
  for await (const event of eventsOf(body)) {
    if (event.event === "broken") throw problemError(JSON.parse(event.data ?? "") as Problem);
    hasEnded ||= event.event === "end";
    // A keep-alive is progress only while the job may be silent; it must not renew other retries.
    if (follow || event.event !== undefined) yield event;
  }
  if (!hasEnded) throw new TransientError("unreachable", "the output stream ended early");
}

async function* eventsOf(body: AsyncIterable<Buffer>): AsyncGenerator<SentEvent> {
  const decoder = new StringDecoder("utf8");
  let rest = "";
  for await (const chunk of body) {
    const blocks = (rest + decoder.write(chunk)).split("\n\n");
    rest = blocks.pop() ?? "";
    for (const block of blocks) {
      const fields = [...block.matchAll(/^(\w+): ([^\n]*)/gm)];
      yield Object.fromEntries(fields.map(([, name, value]) => [name, value]));
    }
  }
}
