import { z } from "zod";
import { JobsService, type OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../lib/as-buffer.ts";
import { begin } from "../http/begin.ts";
import { count, flag, invalid, queryOf, validate } from "../http/input.ts";
import { problemResponse, toProblem } from "../http/problem.ts";
import { type Call, callApi, LAST_EVENT_ID, type RouteDeclaration } from "../http/route.ts";
import { EVENT_HEADERS, EVENTS_TYPE, resumePoint, sentEvent } from "../http/sent-event.ts";
import { streamOf } from "../http/stream-of.ts";
import { withBeats } from "../http/with-beats.ts";
import { downloadHeaders } from "./download-headers.ts";

const TAIL_BYTES_MAX = 64 * 1024 * 1024;
const STREAMS = ["", "stdout", "stderr"] as const;

const QUERY = z.strictObject({
  follow: flag.default(false).describe("stream until the job finishes"),
  stream: z.enum(["stdout", "stderr"]).optional().describe("read only this stream"),
  attempt: count(1_000_000).default(0).describe("default: the latest attempt"),
  tail: count(TAIL_BYTES_MAX).default(0).describe("read only about this many bytes from the end"),
  since: z.string().default("").describe("the id of the last event received"),
});

type Query = z.output<typeof QUERY>;

export const outputRoute: RouteDeclaration = {
  route: "GET /v1/jobs/{id}/output",
  query: QUERY,
  header: LAST_EVENT_ID,
  summary: "Get a job's output as raw bytes, or as events with Accept: text/event-stream",
  response: {
    "application/octet-stream": z
      .string()
      .describe("the raw output; a line [nl: … of this output are missing] marks each gap"),
    [EVENTS_TYPE]: z
      .string()
      .describe(
        "events: output {attempt, stream, offset, skippedBytes, skippedCause, data} " +
          "with data in base64; end; or broken with a Problem",
      ),
  },
  async handle(call) {
    const query = validate(QUERY, queryOf(call.request.url));
    if (!query.ok) return problemResponse(query.error);
    const isForEvents = call.request.headers.get("accept")?.includes(EVENTS_TYPE) === true;
    return isForEvents ? events(call, query.value) : bytes(call, query.value);
  },
};

/** Reads from that position on; an early error is returned before the stream starts. */
function read(call: Call, query: Query, at: Position) {
  const { follow } = query;
  const tailBytes = at === START ? query.tail : 0;
  const position = { attempt: at.attempt || query.attempt, offset: at.offset, tailBytes };
  const untilJobOver = query.attempt === 0;
  const request = { jobId: call.id, ...position, follow, untilJobOver, holds: false };
  return begin(call, call.deps.api.readOutput(call.caller, request));
}

/** A position in a job's output: an attempt, and an offset in it. */
type Position = { readonly attempt: number; readonly offset: number };

const START: Position = { attempt: 0, offset: 0 };

async function bytes(call: Call, query: Query): Promise<Response> {
  const chunks = await read(call, query, START);
  if (!chunks.ok) return problemResponse(chunks.error);
  call.lastsLong();
  const wanted = async function* (): AsyncGenerator<Uint8Array> {
    const sent = { attempt: 0, bytes: 0, hasGap: false };
    for await (const chunk of chunks.value) {
      // Abort the connection, so that the client cannot mistake partial output for all of it.
      if (!chunk.ok) throw new Error(chunk.error.message);
      yield* encodeChunk(chunk.value, query, sent);
    }
    if (sent.hasGap && !(await isStreamComplete(call, query, sent))) yield gapMark("parts");
  };
  const headers = downloadHeaders(`${call.id}.log`);
  return new Response(streamOf(wanted()), { headers });
}

type Sent = { attempt: number; bytes: number; hasGap: boolean };

/** The headers are gone by the time a gap is found, so it is marked in the body. */
function* encodeChunk(chunk: OutputChunk, query: Query, sent: Sent): Generator<Uint8Array> {
  const { attempt, stream, data, skippedBytes, skippedCause } = chunk;
  if (attempt !== sent.attempt && data.length > 0) Object.assign(sent, { attempt, bytes: 0 });
  // With one stream, the gap may belong to the other.
  if (query.stream !== undefined) sent.hasGap ||= isGap(chunk);
  else if (isGap(chunk))
    yield gapMark(skippedBytes > 0 ? `${skippedBytes} bytes` : "parts", skippedCause);
  if (data.length === 0 || (query.stream ?? STREAMS[stream]) !== STREAMS[stream]) return;
  sent.bytes += data.length;
  yield data;
}

const isGap = (chunk: OutputChunk): boolean => chunk.skippedBytes > 0 || chunk.skippedCause !== "";

const gapMark = (amount: string, cause = ""): Uint8Array =>
  Buffer.from(`\n[nl: ${amount} of this output are missing${cause && ` (${cause})`}]\n`);

async function isStreamComplete(call: Call, query: Query, sent: Sent): Promise<boolean> {
  const got = await callApi(call, JobsService.getJob, { jobId: call.id, stale: false });
  const attempt = got.ok ? got.value.job?.attempts[sent.attempt - 1] : undefined;
  return sent.bytes === (query.stream === "stdout" ? attempt?.stdoutBytes : attempt?.stderrBytes);
}

/** The event id that a browser sends after the end. The response stops it from reconnecting. */
const ENDED = "end";

async function events(call: Call, query: Query): Promise<Response> {
  const since = resumePoint(call.request, query.since);
  if (since === ENDED) return new Response(null, { status: 204 });
  const position = parsePosition(since);
  if (position === null) return problemResponse(invalid("since: invalid event id"));
  const chunks = await read(call, query, position);
  if (!chunks.ok) return problemResponse(chunks.error);
  const eventStream = async function* (): AsyncGenerator<string> {
    for await (const chunk of chunks.value) {
      if (!chunk.ok) return yield sentEvent("broken", toProblem(chunk.error));
      yield* eventsOf(chunk.value, query);
    }
    yield sentEvent("end", {}, ENDED);
  };
  const body = streamOf(withBeats(eventStream(), call.deps.platform.timers));
  return new Response(body, { headers: EVENT_HEADERS });
}

/** A gap may belong to either stream, so a reader of one stream gets every gap. */
function* eventsOf(chunk: OutputChunk, query: Query): Generator<string> {
  const { attempt, offset, skippedBytes, skippedCause } = chunk;
  const stream = query.stream ?? STREAMS[chunk.stream] ?? "";
  const data = asBuffer(stream === STREAMS[chunk.stream] ? chunk.data : Buffer.alloc(0));
  if (data.length === 0 && !isGap(chunk)) return;
  const gap = { skippedBytes, skippedCause };
  const record = { attempt, stream, offset, ...gap, data: data.toString("base64") };
  yield sentEvent("output", record, `${attempt}.${offset + data.length}`);
}

function parsePosition(text: string): Position | null {
  if (text === "") return START;
  const [, attempt, offset] = /^(\d{1,7})\.(\d{1,15})$/.exec(text) ?? [];
  return attempt === undefined ? null : { attempt: Number(attempt), offset: Number(offset) };
}
