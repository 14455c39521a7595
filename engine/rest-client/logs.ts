import { StringDecoder } from "node:string_decoder";
import type { Problem } from "../../proto/openapi.js";
import { problemError, type Request, TransientError } from "./exchange.ts";
import type { LogChunk, LogOptions } from "./index.d.ts";
import { jobPath } from "./jobs.ts";
import type { Servers } from "./servers.ts";

/** A server-sent event. A keep-alive comment is an event without a name. */
type SentEvent = { readonly id?: string; readonly event?: string; readonly data?: string };

type OutputEvent = Pick<LogChunk, "element" | "attempt" | "skippedBytes" | "skippedCause"> & {
  readonly stream: string;
  readonly data: string;
};

type Decoding = Pick<LogChunk, "element" | "attempt" | "stream"> & {
  readonly decoder: StringDecoder;
};

/** The interval of a server's keep-alive comments. */
const BEAT_MILLIS = 10_000;

const NO_GAP = { skippedBytes: 0, skippedCause: "" } as const;

export async function* readLogs(
  servers: Servers,
  id: string,
  { follow = false, stream, attempt = 0, signal }: LogOptions,
): AsyncGenerator<LogChunk> {
  const query = new URLSearchParams({ follow: `${follow}`, attempt: `${attempt}` });
  if (stream !== undefined) query.set("stream", stream);
  const request = (): Request => ({
    method: "GET",
    path: jobPath(id, `/output?${query}`),
    headers: { accept: "text/event-stream" },
    pausesMillis: BEAT_MILLIS,
    signal,
  });
  const decoders = new Map<string, Decoding>();
  const events = servers.stream(request, (body) => eventsUntilEnd(body, follow));
  for await (const { id: position, event, data = "" } of events) {
    if (event !== "output") continue;
    // One read may hold many events.
    signal?.throwIfAborted();
    query.set("since", position ?? "");
    yield toLogChunk(JSON.parse(data) as OutputEvent, decoders);
  }
  for (const { decoder, ...source } of decoders.values()) {
    // The output ended within a character.
    const text = decoder.end();
    if (text !== "") yield { ...source, data: Buffer.alloc(0), text, ...NO_GAP };
  }
}

function toLogChunk(output: OutputEvent, decoders: Map<string, Decoding>): LogChunk {
  const { element, attempt, skippedBytes, skippedCause } = output;
  const stream = output.stream === "stderr" ? "stderr" : "stdout";
  const data = Buffer.from(output.data, "base64");
  const source = { ...(element !== undefined && { element }), attempt, stream } as const;
  const key = `${element} ${attempt} ${stream}`;
  const decoder = decoders.get(key)?.decoder ?? new StringDecoder("utf8");
  decoders.set(key, { ...source, decoder });
  return { ...source, data, text: decoder.write(data), skippedBytes, skippedCause };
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
