import { z } from "zod";
import { type Job, JobsService, OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { begin } from "../http/begin.ts";
import { count, flag, invalid } from "../http/input.ts";
import { problemResponse, toProblem } from "../http/problem.ts";
import {
  type Call,
  callApi,
  LAST_EVENT_ID,
  type RouteDeclaration,
  withQuery,
} from "../http/route.ts";
import { ENDED, EVENT_HEADERS, EVENTS_TYPE, resumePoint, sentEvent } from "../http/sent-event.ts";
import { orAbort, streamOf } from "../http/stream-of.ts";
import { withBeats } from "../http/with-beats.ts";
import {
  arrayElements,
  type Element,
  findJob,
  isPermanent,
  isWholeArray,
  NOT_STARTED,
} from "./array-elements.ts";
import { downloadHeaders } from "./download-headers.ts";
import type { Results } from "./output-holders.ts";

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
          "with data in base64 and, for an array, element; end; or broken with a Problem",
      ),
  },
  handle: withQuery(QUERY, (call, query) => {
    const isForEvents = call.request.headers.get("accept")?.includes(EVENTS_TYPE) === true;
    return isForEvents ? events(call, query) : bytes(call, query);
  }),
};

/** A position in a job's output: an attempt, and an offset in it. An array has one per element. */
type Position = { readonly element: number; readonly attempt: number; readonly offset: number };

const START: Position = { element: 0, attempt: 0, offset: 0 };

/** The output of one job: the one that was requested, or an element of it. */
type Source = {
  readonly id: string;
  readonly element: Element | null;
  readonly chunks: Results<OutputChunk>;
};

/** Reads from that position on; an early error is returned before the stream starts. */
async function read(
  call: Call,
  query: Query,
  at: Position,
): Promise<Result<Results<Source>, NlError>> {
  const job = await findJob(call);
  if (!job.ok) return job;
  if (isWholeArray(job.value)) return begin(call, elementSources(call, job.value, { query, at }));
  const chunks = await begin(call, readJob(call, query, at));
  return chunks.ok ? ok([ok({ id: call.id, element: null, chunks: chunks.value })]) : chunks;
}

function readJob(
  call: Call,
  query: Query,
  at: Position,
): AsyncIterable<Result<OutputChunk, NlError>> {
  const { follow } = query;
  const tailBytes = at === START ? query.tail : 0;
  const position = { attempt: at.attempt || query.attempt, offset: at.offset, tailBytes };
  const untilJobOver = query.attempt === 0;
  const request = { jobId: call.id, ...position, follow, untilJobOver, holds: false };
  return call.deps.api.readOutput(call.caller, request);
}

/** Each element is read when it has finished, so that their outputs do not mix. */
async function* elementSources(
  call: Call,
  array: Job,
  { query, at }: { readonly query: Query; readonly at: Position },
): AsyncGenerator<Result<Source, NlError>> {
  const withOutput = query.attempt === 0 && query.tail === 0;
  const range = { follow: query.follow, from: at.element, withOutput };
  for await (const one of arrayElements(call, array, range)) {
    if (!one.ok) return yield one;
    const element = one.value;
    if (!element.mayHaveOutput) continue;
    const from = element.position === at.element ? at : START;
    yield ok({ id: element.id, element, chunks: elementChunks(call, element, { query, from }) });
  }
}

function elementChunks(
  call: Call,
  { id, outcome, chunks }: Element,
  { query, from }: { readonly query: Query; readonly from: Position },
): Results<OutputChunk> {
  if (outcome === NOT_STARTED) return [ok(gapChunk(NOT_STARTED))];
  if (chunks !== undefined && from === START) return chunks.map(ok);
  return withLossAsGap(readJob({ ...call, id }, { ...query, follow: false }, from));
}

async function* withLossAsGap(
  chunks: Results<OutputChunk>,
): AsyncGenerator<Result<OutputChunk, NlError>> {
  for await (const chunk of chunks) {
    yield !chunk.ok && isPermanent(chunk.error) ? ok(gapChunk("unavailable")) : chunk;
  }
}

const gapChunk = (skippedCause: string): OutputChunk => OutputChunk.fromPartial({ skippedCause });

async function bytes(call: Call, query: Query): Promise<Response> {
  const sources = await read(call, query, START);
  if (!sources.ok) return problemResponse(sources.error);
  call.lastsLong();
  const wanted = async function* (): AsyncGenerator<Uint8Array> {
    for await (const source of sources.value) {
      const { id, element, chunks } = orAbort(source);
      const subject = element === null ? "this output" : `the output of element ${element.index}`;
      const sent: Sent = { subject, attempt: 0, bytes: 0, gapCause: null };
      for await (const chunk of chunks) yield* encodeChunk(orAbort(chunk), query, sent);
      if (sent.gapCause !== null && !(await isStreamComplete({ ...call, id }, query, sent)))
        yield gapMark("parts", sent, sent.gapCause);
    }
  };
  const headers = downloadHeaders(`${call.id}.log`);
  return new Response(streamOf(wanted()), { headers });
}

type Sent = {
  readonly subject: string;
  attempt: number;
  bytes: number;
  /** Null without a gap. */
  gapCause: string | null;
};

/** The headers are gone by the time a gap is found, so it is marked in the body. */
function* encodeChunk(chunk: OutputChunk, query: Query, sent: Sent): Generator<Uint8Array> {
  const { attempt, stream, data, skippedBytes, skippedCause } = chunk;
  if (attempt !== sent.attempt && data.length > 0) Object.assign(sent, { attempt, bytes: 0 });
  // With one stream, the gap may belong to the other.
  if (isGap(chunk) && query.stream !== undefined) sent.gapCause ||= skippedCause;
  else if (isGap(chunk))
    yield gapMark(skippedBytes > 0 ? `${skippedBytes} bytes` : "parts", sent, skippedCause);
  if (data.length === 0 || (query.stream ?? STREAMS[stream]) !== STREAMS[stream]) return;
  sent.bytes += data.length;
  yield data;
}

const isGap = (chunk: OutputChunk): boolean => chunk.skippedBytes > 0 || chunk.skippedCause !== "";

const gapMark = (amount: string, { subject }: Sent, cause: string): Uint8Array =>
  Buffer.from(`\n[nl: ${amount} of ${subject} are missing${cause && ` (${cause})`}]\n`);

async function isStreamComplete(call: Call, query: Query, sent: Sent): Promise<boolean> {
  const got = await callApi(call, JobsService.getJob, { jobId: call.id, stale: false });
  const attempt = got.ok ? got.value.job?.attempts[sent.attempt - 1] : undefined;
  return sent.bytes === (query.stream === "stdout" ? attempt?.stdoutBytes : attempt?.stderrBytes);
}

async function events(call: Call, query: Query): Promise<Response> {
  const since = resumePoint(call.request, query.since);
  if (since === ENDED) return new Response(null, { status: 204 });
  const position = parsePosition(since);
  if (position === null) return problemResponse(invalid("since: invalid event id"));
  const sources = await read(call, query, position);
  if (!sources.ok) return problemResponse(sources.error);
  const body = streamOf(withBeats(eventStream(sources.value, query), call.deps.platform.timers));
  return new Response(body, { headers: EVENT_HEADERS });
}

async function* eventStream(sources: Results<Source>, query: Query): AsyncGenerator<string> {
  for await (const source of sources) {
    if (!source.ok) return yield brokenEvent(source.error);
    for await (const chunk of source.value.chunks) {
      if (!chunk.ok) return yield brokenEvent(chunk.error);
      yield* eventsOf(chunk.value, query, source.value.element);
    }
  }
  yield sentEvent("end", {}, ENDED);
}

const brokenEvent = (error: NlError): string => sentEvent("broken", toProblem(error));

/** A gap may belong to either stream, so a reader of one stream gets every gap. */
function* eventsOf(chunk: OutputChunk, query: Query, element: Element | null): Generator<string> {
  const { attempt, offset, skippedBytes, skippedCause } = chunk;
  const stream = query.stream ?? STREAMS[chunk.stream] ?? "";
  const data = asBuffer(stream === STREAMS[chunk.stream] ? chunk.data : Buffer.alloc(0));
  if (data.length === 0 && !isGap(chunk)) return;
  const gap = { skippedBytes, skippedCause };
  const record = { attempt, stream, offset, ...gap, data: data.toString("base64") };
  const id = `${attempt}.${offset + data.length}`;
  yield element === null
    ? sentEvent("output", record, id)
    : sentEvent("output", { element: element.index, ...record }, `${element.position}.${id}`);
}

function parsePosition(text: string): Position | null {
  if (text === "") return START;
  const [, element = 0, attempt, offset] =
    /^(?:(\d{1,7})\.)?(\d{1,7})\.(\d{1,15})$/.exec(text) ?? [];
  return attempt === undefined
    ? null
    : { element: Number(element), attempt: Number(attempt), offset: Number(offset) };
}
