import { StringDecoder } from "node:string_decoder";
import { readEvents } from "./events.ts";
import type { LogChunk, LogOptions } from "./index.d.ts";
import { jobPath } from "./jobs.ts";
import type { Servers } from "./servers.ts";

type OutputEvent = Pick<LogChunk, "element" | "attempt" | "skippedBytes" | "skippedCause"> & {
  readonly stream: string;
  readonly data: string;
};

type Decoding = Pick<LogChunk, "element" | "attempt" | "stream"> & {
  readonly decoder: StringDecoder;
};

const NO_GAP = { skippedBytes: 0, skippedCause: "" } as const;

export async function* readLogs(
  servers: Servers,
  id: string,
  { follow = false, stream, attempt = 0, signal }: LogOptions,
): AsyncGenerator<LogChunk> {
  const query = new URLSearchParams({ follow: `${follow}`, attempt: `${attempt}` });
  if (stream !== undefined) query.set("stream", stream);
  const decoders = new Map<string, Decoding>();
  const source = { path: jobPath(id, "/output"), query, name: "output", follow, signal };
  for await (const event of readEvents<OutputEvent>(servers, source))
    yield toLogChunk(event, decoders);
  for (const { decoder, ...origin } of decoders.values()) {
    // The output ended within a character.
    const text = decoder.end();
    if (text !== "") yield { ...origin, data: Buffer.alloc(0), text, ...NO_GAP };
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
