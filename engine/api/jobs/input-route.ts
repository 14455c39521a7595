import { z } from "zod";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { err } from "../../lib/result.ts";
import {
  bytesToCompare,
  extendChecksum,
  type InputChecksum,
  isSameInput,
  NO_INPUT,
  otherInputError,
  parseReceived,
} from "../../model/wire/input-checksum.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type RouteDeclaration } from "../http/route.ts";

const CHUNK_BYTES_MAX = 1024 * 1024;

export const inputRoute: RouteDeclaration = {
  route: "POST /v1/jobs/{id}/input",
  summary: "Send an interactive job's standard input from the first byte; safe to retry",
  body: {
    "application/octet-stream": z.string().describe("the data; standard input is closed after it"),
  },
  response: {
    "application/json": z.looseObject({
      offset: z.number().describe("number of bytes accepted"),
      closed: z.boolean().describe("the job has closed its standard input"),
    }),
  },
  handle: send,
};

/** Sends as fast as the job reads, buffering at most one chunk. */
async function send(call: Call): Promise<Response> {
  call.lastsLong();
  const repeated = await compareWithFinished(call);
  if (repeated !== null) return repeated;
  let sent = NO_INPUT;
  for await (const chunk of call.request.body ?? []) {
    for (let rest: Uint8Array = chunk; rest.length > 0;) {
      const data = Buffer.from(rest.subarray(0, CHUNK_BYTES_MAX));
      const answer = await write(call, sent, data);
      if (!answer.ok) return problemResponse(answer.error);
      if (answer.value.closed) return json(answer.value);
      // This can exceed the chunk if the same bytes were sent before.
      const taken = Math.min(Math.max(answer.value.offset - sent.bytes, 0), data.length);
      sent = extendChecksum(sent, data.subarray(0, taken));
      rest = rest.subarray(taken);
    }
  }
  return end(call, sent);
}

/** Returns null unless the job has finished and recorded its input. */
async function compareWithFinished(call: Call): Promise<Response | null> {
  const found = await callApi(call, JobsService.getJob, { jobId: call.id, stale: false });
  const attempt = found.ok ? found.value.job?.attempts.at(-1) : undefined;
  const received = parseReceived(attempt?.receivedInput ?? "");
  if (received === null) return null;
  // An empty write checks that the caller may send input to this job.
  const answer = await write(call, NO_INPUT, Buffer.alloc(0));
  if (!answer.ok) return problemResponse(answer.error);
  const bytes = bytesToCompare(received);
  let sent = NO_INPUT;
  for await (const chunk of call.request.body ?? []) {
    sent = extendChecksum(sent, chunk.subarray(0, bytes - sent.bytes));
    if (sent.bytes === bytes) break;
  }
  if (!isSameInput(received, sent)) return problemResponse(otherInputError(call.id));
  return json(answer.value);
}

/** A job that has not started cannot accept the end of input either. */
async function end(call: Call, sent: InputChecksum): Promise<Response> {
  for (;;) {
    const last = await write(call, sent, "end");
    if (!last.ok) return problemResponse(last.error);
    const { waits, ...taken } = last.value;
    if (waits !== true || call.request.signal.aborted) return json(taken);
  }
}

async function write(call: Call, sent: InputChecksum, next: Buffer | "end") {
  const chunk = next === "end" ? { data: Buffer.alloc(0), end: true } : { data: next, end: false };
  const request = { jobId: call.id, offset: sent.bytes, prefixCrc: sent.crc, ...chunk };
  const answer = await callApi(call, JobsService.writeInput, request);
  return answer.ok && answer.value.differs ? err(otherInputError(call.id)) : answer;
}
