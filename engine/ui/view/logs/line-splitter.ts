import type { OutputChunk } from "../../../client/client.ts";
import { lastWritten } from "./output-text.ts";

/** `at` is when the line began, in Unix milliseconds; 0 if unknown. */
export type TimedLine = { readonly text: string; readonly at: number };

const NEWLINE = 0x0a;

/** Turns the chunks of a job's output into lines. */
export class LineSplitter {
  /** The incomplete last line, such as a progress bar. */
  partial: TimedLine = { text: "", at: 0 };
  readonly #shorten: (text: string) => string;
  readonly #decoder = new TextDecoder();

  /** `shorten` bounds a line, also while it is incomplete. */
  constructor(shorten: (text: string) => string) {
    this.#shorten = shorten;
  }

  /** Returns the lines that the chunk completes. */
  take({ data, offset, written, skippedBytes }: OutputChunk): readonly TimedLine[] {
    const lines = skippedBytes > 0 ? [...this.mark(`${skippedBytes} bytes truncated`)] : [];
    const texts = this.#decoder.decode(data, { stream: true }).split("\n");
    let [start, next, at] = [0, 0, 0];
    for (const [index, text] of texts.entries()) {
      for (
        let time = written[next];
        time && time.offset <= offset + start;
        time = written[++next]
      ) {
        at = time.at;
      }
      const before = this.partial;
      const line = {
        text: this.#shorten(lastWritten(before.text + text)),
        at: before.text === "" ? at : before.at,
      };
      const isComplete = index < texts.length - 1;
      if (isComplete) lines.push(line);
      this.partial = isComplete ? { text: "", at: 0 } : line;
      start = data.indexOf(NEWLINE, start) + 1;
    }
    return lines;
  }

  /** Ends the incomplete line, and returns it with a note of nl's own. */
  mark(note: string): readonly TimedLine[] {
    const open = this.partial.text === "" ? [] : [this.partial];
    this.partial = { text: "", at: 0 };
    return [...open, noteLine(note)];
  }
}

export const noteLine = (note: string): TimedLine => ({ text: `… ${note} …`, at: 0 });
