import type { OutputChunk } from "../../engine/client/client.ts";
import type { OutputTarget } from "../print/output-target.ts";

const STDERR_STREAM = 2;
const NEWLINE = 0x0a;
const END_OF_LINE = Buffer.from([NEWLINE]);
/** Longer lines are split, because the output may contain no newline at all. */
const LINE_BYTES_MAX = 1024 * 1024;
/** Padded to the width of a timestamp, so that lines stay aligned. */
const UNKNOWN_TIME = "-".padEnd("2026-12-24T10:00:00.000Z".length);

export type Targets = { readonly stdout: OutputTarget; readonly stderr: OutputTarget };

export type LineOptions = {
  /** The prefix of every line; empty for a single job. */
  readonly label: string;
  readonly showsTimes: boolean;
  /** Unix milliseconds. Lines that started earlier are omitted; lines without a time are kept. */
  readonly since: number;
};

type Part = { readonly target: OutputTarget; chunks: Uint8Array[]; size: number; at: number };

/**
 * Prints a job's output line by line with label and timestamp. Each line is written in one call,
 * so that lines of different jobs never interleave.
 */
export class LogLines {
  /** Some line had no timestamp. */
  hasUnknownTimes = false;
  readonly #options: LineOptions;
  readonly #stdout: Part;
  readonly #stderr: Part;

  constructor(options: LineOptions, { stdout, stderr }: Targets) {
    this.#options = options;
    this.#stdout = { target: stdout, chunks: [], size: 0, at: 0 };
    this.#stderr = { target: stderr, chunks: [], size: 0, at: 0 };
  }

  async take({ offset, data, stream, written }: OutputChunk): Promise<void> {
    const part = stream === STDERR_STREAM ? this.#stderr : this.#stdout;
    const ready: Uint8Array[] = [];
    const timeAt = timesOf(written);
    for (let from = 0; from < data.length;) {
      const newline = data.indexOf(NEWLINE, from);
      const to = newline < 0 ? data.length : newline + 1;
      const at = timeAt(offset + from);
      if (part.size === 0) part.at = at;
      part.chunks.push(data.subarray(from, to));
      part.size += to - from;
      if (newline >= 0 || part.size > LINE_BYTES_MAX) ready.push(...this.#lineOf(part));
      from = to;
    }
    if (ready.length > 0) await part.target.write(Buffer.concat(ready));
  }

  /** Flushes a final line that has no newline. */
  async end(): Promise<void> {
    for (const part of [this.#stdout, this.#stderr]) {
      const line = this.#lineOf(part);
      if (line.length > 0) await part.target.write(Buffer.concat(line));
    }
  }

  /** Empties `part`. */
  #lineOf(part: Part): readonly Uint8Array[] {
    const { chunks, size, at } = part;
    if (size === 0) return [];
    part.chunks = [];
    part.size = 0;
    if (at === 0) this.hasUnknownTimes = true;
    else if (at < this.#options.since) return [];
    const front = this.#frontOf(at);
    const hasEnd = chunks.at(-1)?.at(-1) === NEWLINE;
    // Terminate the line, because the next one may be another job's.
    return [Buffer.from(front), ...chunks, ...(hasEnd || front === "" ? [] : [END_OF_LINE])];
  }

  #frontOf(at: number): string {
    const { label, showsTimes } = this.#options;
    const time = at === 0 ? UNKNOWN_TIME : new Date(at).toISOString();
    return `${label}${showsTimes ? `${time} ` : ""}`;
  }
}

/** Maps a byte position to its write time. Call in ascending order: each line may have a mark. */
function timesOf(written: OutputChunk["written"]): (position: number) => number {
  let [at, next] = [0, 0];
  return (position) => {
    for (let mark = written[next]; mark !== undefined && mark.offset <= position;) {
      at = mark.at;
      next += 1;
      mark = written[next];
    }
    return at;
  };
}
