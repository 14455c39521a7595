import type { OutputChunk } from "../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { type SecretFinder, SecretScan } from "../../model/secrets/secret-finder.ts";
import { MASK, MASKED_BYTES_MIN } from "../../model/secrets/secret-spellings.ts";
import type { OutputRead } from "../../platform/output-reader.ts";

type Chunks = AsyncIterable<Result<OutputChunk, NlError>>;
type Range = Pick<OutputRead, "offset" | "tailBytes" | "follow">;

/** A read begins this much earlier, so that no requested offset cuts a secret. */
const CONTEXT_BYTES = 1024 * 1024;
/** This much of one stream can wait for the rest of a possible secret in the other. */
const WAITING_BYTES_MAX = 1024 * 1024;

/** The output with `***` for each secret. Offsets stay those of the stored output. */
export async function* maskOutput(
  finder: SecretFinder,
  read: (range: Range) => Chunks,
  range: Range,
): AsyncGenerator<Result<OutputChunk, NlError>> {
  const from = await firstOffset(read, range);
  if (!from.ok) return yield from;
  const offset = Math.max(0, from.value - CONTEXT_BYTES);
  const masker = new OutputMasker(finder, from.value, offset > 0);
  for await (const chunk of read({ offset, tailBytes: 0, follow: range.follow })) {
    if (!chunk.ok) return yield chunk;
    yield* masker.take(chunk.value).map(ok);
  }
  yield* masker.end().map(ok);
}

async function firstOffset(
  read: (range: Range) => Chunks,
  range: Range,
): Promise<Result<number, NlError>> {
  if (range.tailBytes === 0) return ok(range.offset);
  for await (const chunk of read({ ...range, follow: false }))
    return chunk.ok ? ok(chunk.value.offset - chunk.value.skippedBytes) : chunk;
  return ok(range.offset);
}

/** `start` is the position of the chunk in its stream, and `sent` the number of bytes passed on. */
type Waiting = { readonly chunk: OutputChunk; readonly start: number; sent: number };

/** Passes the chunks on in order, each as soon as no later one can complete a secret in it. */
class OutputMasker {
  readonly #from: number;
  /** By the number of the stream. */
  readonly #scans: readonly [SecretScan, SecretScan, SecretScan];
  readonly #waiting: Waiting[] = [];
  #waitingBytes = 0;

  constructor(finder: SecretFinder, from: number, followsGap: boolean) {
    const scan = (): SecretScan => new SecretScan(finder, followsGap);
    this.#from = from;
    this.#scans = [scan(), scan(), scan()];
  }

  take(chunk: OutputChunk): OutputChunk[] {
    if (chunk.skippedBytes > 0) for (const one of this.#scans) one.skip();
    const scan = this.#scanOf(chunk);
    // The source may reuse its buffer.
    const data = Buffer.from(chunk.data);
    this.#waiting.push({ chunk: { ...chunk, data }, start: scan.length, sent: 0 });
    this.#waitingBytes += data.length;
    scan.take(data);
    if (chunk.complete) return this.end();
    if (this.#waitingBytes > WAITING_BYTES_MAX) for (const one of this.#scans) one.settle();
    return this.#release();
  }

  end(): OutputChunk[] {
    for (const one of this.#scans) one.settle(MASKED_BYTES_MIN);
    return this.#release();
  }

  #scanOf({ stream }: OutputChunk): SecretScan {
    return this.#scans[stream] ?? this.#scans[0];
  }

  #release(): OutputChunk[] {
    const released: OutputChunk[] = [];
    for (let [first] = this.#waiting; first !== undefined; [first] = this.#waiting) {
      const { length } = first.chunk.data;
      const until = Math.min(length, this.#scanOf(first.chunk).settled - first.start);
      if (length === 0 && this.#isWanted(first.chunk)) released.push(this.#part(first, 0));
      while (first.sent < until) released.push(...this.#next(first, until));
      if (first.sent < length) break;
      this.#waiting.shift();
      this.#waitingBytes -= length;
    }
    return released;
  }

  #isWanted({ offset, complete }: OutputChunk): boolean {
    return complete || offset >= this.#from;
  }

  /** Passes the bytes up to the next border of a secret, or of the requested range. */
  #next(waiting: Waiting, until: number): OutputChunk[] {
    const { chunk, start, sent } = waiting;
    const { spans } = this.#scanOf(chunk);
    while (spans[0] !== undefined && spans[0].end <= start + sent) spans.shift();
    const [span = { start: Number.POSITIVE_INFINITY, end: 0 }] = spans;
    const isSecret = span.start <= start + sent;
    const unwanted = this.#from - chunk.offset;
    const border = (isSecret ? span.end : span.start) - start;
    const end = Math.min(until, border, sent < unwanted ? unwanted : until);
    const part = this.#part(waiting, end);
    waiting.sent = end;
    if (sent < unwanted)
      return part.complete ? [{ ...part, offset: this.#from, data: Buffer.alloc(0) }] : [];
    if (!isSecret) return [part];
    // Each star takes the offset of one byte, so that a read can resume anywhere.
    const stars = MASK.slice(start + sent - span.start, start + end - span.start);
    return [{ ...part, data: Buffer.from(stars), maskedBytes: end - sent }];
  }

  #part({ chunk, sent }: Waiting, end: number): OutputChunk {
    const skippedBytes =
      sent > 0 ? 0 : Math.min(chunk.skippedBytes, Math.max(0, chunk.offset - this.#from));
    const isGapPassed = sent > 0 || (chunk.skippedBytes > 0 && skippedBytes === 0);
    return {
      ...chunk,
      offset: chunk.offset + sent,
      data: chunk.data.subarray(sent, end),
      skippedBytes,
      skippedCause: isGapPassed ? "" : chunk.skippedCause,
      complete: chunk.complete && end === chunk.data.length,
    };
  }
}
