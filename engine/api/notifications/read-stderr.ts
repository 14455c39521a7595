import { stripVTControlCharacters } from "node:util";
import type { OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { clip } from "../../lib/clean-text.ts";
import type { JobId } from "../../model/ids.ts";
import { CUT, type Mask } from "../../model/notifications/mask-values.ts";
import { attemptOutput } from "../output/output-source.ts";
import type { ApiContext } from "../pipeline/context.ts";

export type StderrRequest = {
  readonly jobId: string;
  readonly owner: string;
  readonly lines: number;
  /** Hides the values of the job's secrets. */
  readonly mask: Mask;
};

/** Standard error is searched for in this much of the end of both streams. */
const TAIL_BYTES = 1024 * 1024;
const LINE_LENGTH_MAX = 400;
/** A notification is sent without the output rather than late. */
const TIMEOUT_MILLIS = 3_000;
const STDERR = 2;
/** A cut, with the bytes of a character that it has split. */
const CUT_CHARACTER = new RegExp(`\\uFFFD{0,3}${CUT}\\uFFFD{0,3}`, "g");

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
  const chunks: OutputChunk[] = [];
  try {
    for await (const chunk of attemptOutput(context, read)) {
      if (!chunk.ok) return "";
      chunks.push({ ...chunk.value, data: Buffer.from(chunk.value.data) });
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return signal.aborted ? "" : lastLines(stderrText(chunks, attempt.stderrBytes), request);
}

/** Marks each gap with `CUT`, unless only standard output was skipped. */
function stderrText(chunks: readonly OutputChunk[], totalBytes: number): string {
  const readBytes = chunks.reduce(
    (sum, { stream, data }) => sum + (stream === STDERR ? data.length : 0),
    0,
  );
  const isPartial = readBytes > 0 && readBytes !== totalBytes;
  const parts: Uint8Array[] = [];
  let nextOffset = 0;
  for (const { stream, offset, data } of chunks) {
    if (isPartial && offset > nextOffset) parts.push(Buffer.from(CUT));
    if (stream === STDERR) parts.push(data);
    nextOffset = offset + data.length;
  }
  return Buffer.concat(parts).toString();
}

/**
 * As a terminal displays them: without colours, and with only the last state of a progress bar.
 * A colour can split a value, and a broken escape sequence can take its first characters, so the
 * mask is applied both before and after they are removed.
 */
export function lastLines(
  text: string,
  { lines, mask }: Pick<StderrRequest, "lines" | "mask">,
): string {
  return text
    .trimEnd()
    .split("\n")
    .slice(-lines)
    .map((line) => line.trimEnd().split("\r").at(-1) ?? "")
    .map((line) => clip(line, 10 * LINE_LENGTH_MAX).replaceAll(CUT_CHARACTER, CUT))
    .map((line) => clip(mask(stripVTControlCharacters(mask(line))), LINE_LENGTH_MAX))
    .join("\n")
    .trimEnd();
}
