import { z } from "zod";
import type { FinishedElement } from "../../../proto/gen/nl/v1/calls.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { includedOutput } from "../../model/jobs/included-output.ts";
import { jobRecord } from "../../records/job-record.ts";
import { begin } from "../http/begin.ts";
import { invalid } from "../http/input.ts";
import { problemResponse, toProblem } from "../http/problem.ts";
import { LAST_EVENT_ID, type RouteDeclaration, withQuery } from "../http/route.ts";
import { ENDED, EVENT_HEADERS, EVENTS_TYPE, resumePoint, sentEvent } from "../http/sent-event.ts";
import { streamOf } from "../http/stream-of.ts";
import { withBeats } from "../http/with-beats.ts";
import { type ElementBatch, elementBatches } from "./element-batches.ts";
import { STREAMS } from "./output-source.ts";

const QUERY = z.strictObject({
  since: z.string().default("").describe("the id of the last event received"),
});

export const elementsRoute: RouteDeclaration = {
  route: "GET /v1/jobs/{id}/elements",
  query: QUERY,
  header: LAST_EVENT_ID,
  summary: "Follow the elements of an array as they finish, with their small outputs",
  response: {
    [EVENTS_TYPE]: z
      .string()
      .describe(
        "events: elements {elements: [{job, notes, output}]}; end; or broken with a Problem. " +
          "job has no spec, and an empty id if it was deleted. output is {stdout, stderr} in base64, " +
          "or null if it must be read separately. After a reconnection, elements may be repeated",
      ),
  },
  handle: withQuery(QUERY, async (call, query) => {
    const since = resumePoint(call.request, query.since);
    if (since === ENDED) return new Response(null, { status: 204 });
    if (!/^\d{0,7}$/.test(since)) return problemResponse(invalid("since: invalid event id"));
    const request = { jobId: call.id, next: Number(since), inOrder: false, withOutput: true };
    const batches = await begin(call, elementBatches(call, request));
    if (!batches.ok) return problemResponse(batches.error);
    const events = withBeats(
      eventStream(batches.value, call.caller.signal),
      call.deps.platform.timers,
    );
    return new Response(streamOf(events), { headers: EVENT_HEADERS });
  }),
};

async function* eventStream(
  batches: AsyncIterable<Result<ElementBatch, NlError>>,
  signal: AbortSignal,
): AsyncGenerator<string> {
  for await (const batch of batches) {
    if (!batch.ok) return yield sentEvent("broken", toProblem(batch.error));
    const { elements, resumeAt } = batch.value;
    yield sentEvent("elements", { elements: elements.map(elementRecord) }, `${resumeAt}`);
  }
  if (!signal.aborted) yield sentEvent("end", {}, ENDED);
}

function elementRecord(element: FinishedElement): object {
  const { job } = element;
  const chunks = includedOutput(element);
  const base64 = (stream: number): string =>
    Buffer.concat(
      chunks?.flatMap((one) => (one.stream === stream ? [one.data] : [])) ?? [],
    ).toString("base64");
  const isWhole = chunks?.every((one) => one.skippedBytes === 0 && one.skippedCause === "");
  return {
    job: job && jobRecord(job),
    notes: job?.attemptNotes?.notes ?? [],
    output: isWhole ? { stdout: base64(STREAMS.stdout), stderr: base64(STREAMS.stderr) } : null,
  };
}
