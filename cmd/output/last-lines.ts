import type { Client, OutputChunk } from "../../engine/client/client.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";

const NEWLINE = 0x0a;
/** A generous estimate of the line length. */
const LINE_BYTES = 256;
const GUESS_BYTES_MIN = 64 * 1024;
const EVERYTHING = 0;

export type OutputPosition = { readonly attempt: number; readonly offset: number };

/** The position of the last `count` lines of a job's output so far. */
export async function positionOfLastLines(
  client: Pick<Client, "readOutput">,
  { jobId, attempt }: { readonly jobId: string; readonly attempt: number },
  count: number,
): Promise<Result<OutputPosition, NlError>> {
  const guess = Math.max(GUESS_BYTES_MIN, count * LINE_BYTES);
  const near = await scan(client, { jobId, attempt, tailBytes: guess }, count);
  if (!near.ok || near.value.isEnough) return near.ok ? ok(near.value.position) : near;
  const all = await scan(client, { jobId, attempt, tailBytes: EVERYTHING }, count);
  return all.ok ? ok(all.value.position) : all;
}

type ScanResult = { readonly position: OutputPosition; readonly isEnough: boolean };

async function scan(
  client: Pick<Client, "readOutput">,
  request: { readonly jobId: string; readonly attempt: number; readonly tailBytes: number },
  count: number,
): Promise<Result<ScanResult, NlError>> {
  const begins = new LineBegins(count);
  let { attempt } = request;
  for await (const chunk of client.readOutput(request, new AbortController().signal)) {
    if (!chunk.ok) return chunk;
    if (chunk.value.data.length === 0) continue;
    attempt = chunk.value.attempt;
    begins.take(chunk.value);
  }
  return ok({ position: { attempt, offset: begins.offset }, isEnough: begins.isEnough });
}

/** Tracks the start offsets of the most recent lines in a stream. */
class LineBegins {
  readonly #count: number;
  #begins: number[] = [];
  /** The start of the requested range, including bytes that were not kept. */
  #first: number | null = null;
  #end = 0;

  constructor(count: number) {
    this.#count = count;
  }

  take({ data, offset, skippedBytes }: OutputChunk): void {
    if (this.#first === null) this.#begins.push(offset);
    this.#first ??= offset - skippedBytes;
    this.#end = offset + data.length;
    for (let at = data.indexOf(NEWLINE); at >= 0; at = data.indexOf(NEWLINE, at + 1)) {
      this.#begins.push(offset + at + 1);
    }
    // Keep one extra: the offset after the final newline does not start a line yet.
    if (this.#begins.length > 2 * this.#count + 2) {
      this.#begins = this.#begins.slice(-this.#count - 1);
    }
  }

  get offset(): number {
    const lines = this.#lines();
    return lines.at(-this.#count) ?? lines[0] ?? 0;
  }

  /** The range may start mid-line, so its first line counts only at offset 0. */
  get isEnough(): boolean {
    return this.#lines().length > this.#count || (this.#first ?? 0) === 0;
  }

  #lines(): readonly number[] {
    return this.#begins.filter((begin) => begin !== this.#end);
  }
}
