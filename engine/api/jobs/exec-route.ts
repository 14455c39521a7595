import { z } from "zod";
import {
  type ExchangeRequest,
  type ExchangeResponse,
  ProgramsService,
} from "../../../proto/gen/nl/v1/programs.ts";
import { asBuffer } from "../../lib/bytes/as-buffer.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { EMPTY_EXEC_REQUEST } from "../../model/wire/empty-exec-request.ts";
import { readSpecDocument, validate } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type RouteDeclaration } from "../http/route.ts";

const BODY_BYTES_MAX = 1024 * 1024;
/** Limit for both streams together. For more output, the program must write a file. */
const OUTPUT_BYTES_MAX = 1024 * 1024;
const WAIT_MILLIS = 2_000;

const body = z.strictObject({
  command: z.array(z.string()).min(1).describe("the program and its arguments"),
  input: z.string().default("").describe("standard input of the program"),
});

export const execRoute: RouteDeclaration = {
  route: "POST /v1/jobs/{id}/exec",
  operationId: "execInJob",
  summary: "Run a command inside a running job and wait for it to exit",
  body: { "application/json": body },
  response: {
    "application/json": z.looseObject({
      exitCode: z.number(),
      stdout: z.string(),
      stderr: z.string(),
      cut: z.boolean().describe("the program was stopped because its output exceeded 1 MiB"),
    }),
  },
  handle: run,
};

async function run(call: Call): Promise<Response> {
  const document = await readSpecDocument(call.request, BODY_BYTES_MAX);
  if (!document.ok) return problemResponse(document.error);
  const wanted = validate(body, document.value.value);
  if (!wanted.ok) return problemResponse(wanted.error);
  call.lastsLong();
  const { command, input } = wanted.value;
  const named = { ...EMPTY_EXEC_REQUEST, jobId: call.id, programId: crypto.randomUUID() };
  const exec: Exchanging = (request) =>
    callApi(call, ProgramsService.exchange, { ...named, ...request });
  const begun = await exec({ command });
  if (!begun.ok) return problemResponse(begun.error);
  const { attempt } = begun.value;
  // The program may exit without reading its input.
  void exec({ attempt, input: Buffer.from(input), inputEnd: true });
  const ended = await readToEnd(exec, { attempt, disconnected: call.request.signal });
  return ended.ok ? json(ended.value) : problemResponse(ended.error);
}

type Exchanging = (request: Partial<ExchangeRequest>) => Promise<Result<ExchangeResponse, NlError>>;

async function readToEnd(
  exec: Exchanging,
  { attempt, disconnected }: { readonly attempt: number; readonly disconnected: AbortSignal },
): Promise<Result<object, NlError>> {
  const output: Readonly<Record<number, Buffer[]>> = { 1: [], 2: [] };
  const text = (stream: number) => Buffer.concat(output[stream] ?? []).toString();
  for (let outputOffset = 0, cut = false; ;) {
    const stop = cut || disconnected.aborted;
    const update = await exec({ attempt, outputOffset, waitMillis: WAIT_MILLIS, stop });
    if (!update.ok) return update;
    const { exitCode } = update.value;
    for (const { stream, data } of update.value.output) {
      if (!cut) output[stream]?.push(asBuffer(data));
      outputOffset += data.length;
    }
    cut ||= outputOffset > OUTPUT_BYTES_MAX;
    if (exitCode !== undefined) return ok({ exitCode, stdout: text(1), stderr: text(2), cut });
  }
}
