import { stripVTControlCharacters } from "node:util";
import { clip } from "../../lib/clean-text.ts";
import type { JobId } from "../../model/ids.ts";
import { attemptOutput } from "../output/output-source.ts";
import type { ApiContext } from "../pipeline/context.ts";

export type StderrRequest = {
  readonly jobId: string;
  readonly owner: string;
  readonly lines: number;
};

/** Standard error is searched for in this much of the end of both streams. */
const TAIL_BYTES = 1024 * 1024;
const LINE_LENGTH_MAX = 400;
/** A notification is sent without the output rather than late. */
const TIMEOUT_MILLIS = 3_000;
const STDERR = 2;

/** The last lines of standard error of a job's last attempt. Empty if they cannot be read. */
export async function readStderr(context: ApiContext, request: StderrRequest): Promise<string> {
  const { view } = context.replica;
  const jobId = request.jobId as JobId;
  // The id of a job that was removed long ago may have been taken by another user.
  if (view.jobs.get(jobId)?.principal !== request.owner) return "";
  const attempt = view.attemptsOf(jobId).findLast(({ startedAt }) => startedAt !== null);
  if (attempt === undefined) return "";
  const signal = AbortSignal.any([AbortSignal.timeout(TIMEOUT_MILLIS), context.stopping]);
  const read = { attempt, offset: 0, tailBytes: TAIL_BYTES, follow: false, holds: false, signal };
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of attemptOutput(context, read)) {
      if (!chunk.ok) return "";
      if (chunk.value.stream === STDERR) chunks.push(Buffer.from(chunk.value.data));
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return signal.aborted ? "" : lastLines(Buffer.concat(chunks).toString(), request.lines);
}

/** As a terminal displays them: without colours, and with only the last state of a progress bar. */
function lastLines(text: string, count: number): string {
  return text
    .trimEnd()
    .split("\n")
    .slice(-count)
    .map((line) => line.trimEnd().split("\r").at(-1) ?? "")
    .map((line) =>
      clip(stripVTControlCharacters(clip(line, 10 * LINE_LENGTH_MAX)), LINE_LENGTH_MAX),
    )
    .join("\n");
}
