import { z } from "zod";
import type { Job } from "../../../proto/gen/nl/v1/jobs.ts";
import type { NlError } from "../../model/error-code.ts";
import { jobDetail, jobRecord } from "../../records/job-record.ts";
import { count, flag } from "../http/input.ts";
import { problemResponse, toProblem } from "../http/problem.ts";
import { type Call, LAST_EVENT_ID, type RouteDeclaration, withQuery } from "../http/route.ts";
import { EVENT_HEADERS, EVENTS_TYPE, resumePoint, sentEvent } from "../http/sent-event.ts";
import type { SharedFrame } from "./frames.ts";
import type { WatchSink } from "./subscriber.ts";
import type { WatchSession } from "./watch-hub.ts";

const FINISHED_MAX = 10_000;

const QUERY = z.strictObject({
  jobs: flag.default(true).describe("send the jobs; 0 to omit them"),
  nodes: flag.default(true).describe("send the nodes; 0 to omit them"),
  status: flag.default(true).describe("cluster status once per second; 0 to omit it"),
  events: flag.default(false).describe("also send each change as an event, in order"),
  job: z.string().default("").describe("only this job, with its attempts"),
  finished: count(FINISHED_MAX)
    .default(0)
    .describe("number of finished jobs to include; default 1000"),
  wholeArrays: flag.default(false).describe("send each array as one row, without its elements"),
  array: z.string().default("").describe("only the elements of this array"),
  latestRuns: flag
    .default(false)
    .describe("set newerRun in each job; with array, also send the elements of its reruns"),
  since: z.string().default("").describe("resume after the event with this id"),
});

export const watchRoute: RouteDeclaration = {
  route: "GET /v1/watch",
  query: QUERY,
  header: LAST_EVENT_ID,
  summary: "Stream a snapshot and then every change as events; resumable on any node",
  response: {
    [EVENTS_TYPE]: z
      .string()
      .describe(
        "events: snapshot (the last has done set) and delta {jobs, nodes, removedJobs, " +
          "removedNodes}, whose records replace those with the same id; status; resync (discard " +
          "all state, a new snapshot follows); end with a Problem",
      ),
  },
  handle: withQuery(QUERY, watch),
};

async function watch(call: Call, query: z.output<typeof QUERY>): Promise<Response> {
  const { job: jobId, finished: finishedLimit, since: _, ...wanted } = query;
  const sinceRevision = resumePoint(call.request, query.since);
  const reader = new Reader(jobId !== "");
  const request = { ...wanted, sinceRevision, jobId, finishedLimit };
  const begun = await call.deps.api.watch(call.caller, request, reader);
  if (!begun.ok) return problemResponse(begun.error);
  reader.connect(begun.value);
  call.caller.signal.addEventListener("abort", begun.value.close, { once: true });
  return new Response(reader.body, { headers: EVENT_HEADERS });
}

/** Bytes buffered for a reader before the watch applies backpressure. */
const WAITING_BYTES_MAX = 64 * 1024;

/** Sends a watch to a browser as server-sent events. */
class Reader implements WatchSink {
  readonly body: ReadableStream<Uint8Array>;
  readonly #isDetailed: boolean;
  #controller: ReadableStreamDefaultController<Uint8Array> | null = null;
  #session: WatchSession | null = null;
  #isBehind = false;

  constructor(isDetailed: boolean) {
    this.#isDetailed = isDetailed;
    this.body = new ReadableStream<Uint8Array>(
      {
        start: (controller) => {
          this.#controller = controller;
        },
        pull: () => this.#onDrained(),
        cancel: () => {
          this.#controller = null;
          this.#session?.close();
        },
      },
      new ByteLengthQueuingStrategy({ highWaterMark: WAITING_BYTES_MAX }),
    );
  }

  connect(session: WatchSession): void {
    this.#session = session;
    if (this.#controller === null) session.close();
  }

  send(frame: SharedFrame): boolean {
    const controller = this.#controller;
    if (controller === null) return false;
    controller.enqueue(frameBytes(frame, this.#isDetailed));
    this.#isBehind = (controller.desiredSize ?? 0) <= 0;
    return !this.#isBehind;
  }

  end(error: NlError): void {
    this.#controller?.enqueue(Buffer.from(sentEvent("end", toProblem(error))));
    this.#controller?.close();
    this.#controller = null;
  }

  #onDrained(): void {
    if (!this.#isBehind) return;
    this.#isBehind = false;
    // A fast reader requests the next frame within the same turn of the event loop. A whole
    // snapshot would then keep the server from answering its peers.
    setImmediate(() => this.#controller && this.#session?.drained());
  }
}

/** Each frame is serialized once for all its readers. */
const written = new WeakMap<SharedFrame, Uint8Array>();

function frameBytes(frame: SharedFrame, isDetailed: boolean): Uint8Array {
  return written.getOrInsertComputed(frame, () => {
    const { kind, revision } = frame.message;
    return Buffer.from(kind ? sentEvent(kind.$case, dataOf(kind, isDetailed), revision) : "");
  });
}

/** Jobs with the same submission time are distinguished by their order. */
const jobRow = (job: Job) => ({ ...jobRecord(job), submittedOrder: job.submittedOrder });

function dataOf(kind: NonNullable<SharedFrame["message"]["kind"]>, isDetailed: boolean): object {
  if (kind.$case !== "snapshot" && kind.$case !== "delta") return kind.value;
  const { jobs, ...others } = kind.value;
  const toRecord: (job: Job) => object = isDetailed ? jobDetail : jobRow;
  return { ...others, jobs: jobs.map(toRecord) };
}
