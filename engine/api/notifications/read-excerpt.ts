import { stripVTControlCharacters } from "node:util";
import type { OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { clip } from "../../lib/text/clean-text.ts";
import type { JobId } from "../../model/ids.ts";
import { CUT } from "../../model/notifications/mask-values.ts";
import type { ExcerptRequest } from "../../platform/notifier.ts";
import { attemptOutput } from "../output/output-source.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** The excerpt is taken from this much of the end of both streams. */
const TAIL_BYTES = 1024 * 1024;
const LINE_LENGTH_MAX = 400;
/** A notification is sent without the output rather than late. */
const TIMEOUT_MILLIS = 3_000;
const STDOUT = 1;
const STDERR = 2;
const NEWLINE = 0x0a;
/** A cut, with the bytes of a character that it has split. */
const CUT_CHARACTER = new RegExp(`\\uFFFD{0,3}${CUT}\\uFFFD{0,3}`, "g");

/** The last lines of output of a job's last attempt. Empty if they cannot be read. */
export async function readExcerpt(context: ApiContext, request: ExcerptRequest): Promise<string> {
  const { view } = context.replica;
  const jobId = request.jobId as JobId;
  // The id of a job that was removed long ago may have been taken by another user.
  if (view.jobs.get(jobId)?.principal !== request.owner) return "";
  const attempt = view.attemptsOf(jobId).findLast(({ startedAt }) => startedAt !== null);
  if (attempt === undefined) return "";
  const signal = AbortSignal.any([AbortSignal.timeout(TIMEOUT_MILLIS), context.stopping]);
  const read = { attempt, offset: 0, tailBytes: TAIL_BYTES, follow: false, holds: false, signal };
  const chunks: OutputChunk[] = [];
  let receivedBytes = 0;
  try {
    for await (const chunk of attemptOutput(context, read)) {
      if (!chunk.ok) return "";
      receivedBytes += chunk.value.data.length;
      // A personal worker can send more than was requested.
      if (receivedBytes > 2 * TAIL_BYTES) return "";
      chunks.push({ ...chunk.value, data: Buffer.from(chunk.value.data) });
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  const totalBytes = new Map([[STDERR, attempt.stderrBytes]]);
  if (request.includesStdout) totalBytes.set(STDOUT, attempt.stdoutBytes);
  return signal.aborted ? "" : lastLines(mergeStreams(chunks, totalBytes), request);
}

/**
 * Merges the streams of `totalBytes` by whole lines, so that one cannot split a secret in the other.
 * Each gap is marked with `CUT` in the streams that lack bytes.
 */
export function mergeStreams(
  chunks: readonly Pick<OutputChunk, "stream" | "offset" | "data">[],
  totalBytes: ReadonlyMap<number, number>,
): string {
  const streams = [...totalBytes].map(([id, total]) => {
    const read = chunks.reduce((sum, one) => sum + (one.stream === id ? one.data.length : 0), 0);
    const line: Uint8Array[] = [];
    return { id, isPartial: read > 0 && read !== total, line };
  });
  const merged: Uint8Array[] = [];
  let nextOffset = 0;
  for (const { stream, offset, data } of chunks) {
    const cut = offset > nextOffset ? streams.filter(({ isPartial }) => isPartial) : [];
    for (const { line } of cut) line.push(Buffer.from(CUT));
    nextOffset = offset + data.length;
    const line = streams.find(({ id }) => id === stream)?.line;
    if (line === undefined) continue;
    const end = data.lastIndexOf(NEWLINE) + 1;
    if (end > 0) merged.push(Buffer.concat(line.splice(0)), data.subarray(0, end));
    line.push(data.subarray(end));
  }
  const unfinished = streams.map(({ line }) => Buffer.concat(line).toString());
  return Buffer.concat(merged).toString() + unfinished.filter((line) => line !== "").join("\n");
}

/**
 * As a terminal displays them: without colours, and with only the last state of a progress bar.
 * A colour can split a value, and a broken escape sequence can take its first characters, so the
 * mask is applied both before and after they are removed.
 */
export function lastLines(
  text: string,
  { lines, mask }: Pick<ExcerptRequest, "lines" | "mask">,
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
