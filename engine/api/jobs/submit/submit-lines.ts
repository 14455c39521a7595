import { setImmediate as nextTurn } from "node:timers/promises";
import { isBetweenSpecs, specLineError, withoutComma } from "../../../documents/jobs/spec-line.ts";
import { err, type Result } from "../../../lib/result.ts";
import { StreamDecoder } from "../../../lib/text/decode-text.ts";
import { failWith, fromFailure, type NlError, nlError } from "../../../model/error-code.ts";
import { TYPE_LABEL } from "../../../model/jobs/template-labels.ts";
import { versioned } from "../../../records/versioned.ts";
import { toProblem } from "../../http/problem.ts";
import type { Call } from "../../http/route.ts";
import { streamOf } from "../../http/stream-of.ts";
import { templatesFor } from "../../templates/typed-document.ts";
import { readSubmission, type Submission, submitAll } from "./read-submission.ts";

const BATCH = 256;
const BATCH_BYTES_MAX = 1024 * 1024;
const LINE_LENGTH_MAX = 128 * 1024;
/** Lines that have already arrived are read without any wait, so other calls need a turn. */
const TURN_MILLIS = 50;
const LINES = /^application\/(jsonl|x-ndjson|json-seq|x-jsonlines)\b/i;

export const isLines = (request: Request): boolean =>
  LINES.test(request.headers.get("content-type") ?? "");

/**
 * Many clients read nothing until they have sent everything: this buffers about 200,000 results.
 */
const ANSWERS_WAITING_BYTES = 16 * 1024 * 1024;

type Line = { readonly number: number; readonly submission: Result<Submission, NlError> };

/** Submits many jobs in one request, with one result line each and backpressure from the reader. */
export async function submitLines(call: Call): Promise<Response> {
  const headers = { "content-type": "application/jsonl" };
  return new Response(streamOf(answers(call), ANSWERS_WAITING_BYTES), { headers });
}

async function* answers(call: Call): AsyncGenerator<string> {
  for await (const batch of batches(call)) {
    const admitted = batch.flatMap(({ submission }) => (submission.ok ? [submission.value] : []));
    const outcomes = admitted.length === 0 ? null : await submitAll(call, admitted);
    let at = 0;
    const lines = batch.map(({ number: line, submission }) => {
      if (!submission.ok) return rejection(line, null, submission.error);
      const { jobId: id } = submission.value;
      if (outcomes?.ok !== true) return rejection(line, id, outcomes?.error ?? UNANSWERED);
      const outcome = outcomes.value[at++];
      if (outcome?.failure !== undefined) return rejection(line, id, fromFailure(outcome.failure));
      return versioned({ line, id, existed: outcome?.existed ?? false });
    });
    yield lines.map((line) => `${JSON.stringify(line)}\n`).join("");
  }
}

const UNANSWERED = nlError(
  "internal",
  "no response was received for this line",
  "send it again with the same id",
);

/** Includes the id that the job would have had, so that it can be retried safely. */
const rejection = (line: number, id: string | null, error: NlError) =>
  versioned({ line, ...(id === null ? {} : { id }), error: toProblem(error) });

async function* batches(call: Call): AsyncGenerator<readonly Line[]> {
  const find = templatesFor(call);
  let batch: Line[] = [];
  let bytes = 0;
  let turnEndsAt = performance.now() + TURN_MILLIS;
  for await (const { number, text } of linesOf(call.request)) {
    if (text !== null && isBetweenSpecs(text)) continue;
    if (performance.now() > turnEndsAt) {
      await nextTurn();
      turnEndsAt = performance.now() + TURN_MILLIS;
    }
    const submission = await readLine(call, text, { part: `/${number}`, find });
    batch.push({ number, submission });
    bytes += lineBytes(text ?? "", submission);
    if (batch.length < BATCH && bytes < BATCH_BYTES_MAX) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

/** With a template, a short line becomes a large spec. */
function lineBytes(text: string, submission: Line["submission"]): number {
  const isTyped = submission.ok && TYPE_LABEL in submission.value.spec.labels;
  return (isTyped ? JSON.stringify(submission.value.spec) : text).length;
}

function readLine(
  call: Call,
  text: string | null,
  batchOptions: Parameters<typeof readSubmission>[2],
): Promise<Line["submission"]> {
  if (text === null) return Promise.resolve(err(tooLong()));
  const error = specLineError(text);
  if (error !== null) return Promise.resolve(failWith("invalid_spec", `the line ${error}`));
  return readSubmission(call, withoutComma(text), batchOptions);
}

const tooLong = (): NlError =>
  nlError(
    "too_large",
    `the line is longer than ${LINE_LENGTH_MAX} characters`,
    "send one spec per line",
  );

/** Null stands for a line that is too long to be kept. */
export async function* linesOf(
  request: Request,
): AsyncGenerator<{ readonly number: number; readonly text: string | null }> {
  const decoder = new StreamDecoder();
  let number = 0;
  let rest = "";
  for await (const chunk of request.body ?? []) {
    const lines = (rest + decoder.write(chunk)).split("\n");
    // One extra character is enough to detect later that the line was too long.
    rest = (lines.pop() ?? "").slice(0, LINE_LENGTH_MAX + 1);
    for (const text of lines) yield { number: ++number, text: withinLimit(text) };
  }
  rest += decoder.end();
  if (rest !== "") yield { number: number + 1, text: withinLimit(rest) };
}

const withinLimit = (text: string): string | null => (text.length > LINE_LENGTH_MAX ? null : text);
