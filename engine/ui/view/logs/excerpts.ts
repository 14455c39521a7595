import type { OutputChunk } from "../../../client/client.ts";
import { counted } from "../format.ts";
import { LineSplitter, noteLine, type TimedLine } from "./line-splitter.ts";
import { hasText, stripStyles } from "./output-text.ts";

const CONTEXT_LINES = 10;
/** Beyond this, the oldest half of the excerpts is forgotten. */
const CHARACTERS_MAX = 8_000_000;
/** Counted for each line, so that empty lines are limited too. */
const LINE_OVERHEAD = 40;
const LINE_CHARACTERS_MAX = 1_024;
const CHARACTERS_BEFORE_MATCH = 40;

/** The lines of a log of any size that contain a text, with their context, as `grep -C` prints them. */
export class Excerpts {
  /** The number of lines that were searched. */
  total = 0;
  /** There were too many matches to keep the oldest. */
  hasEarlier = false;
  readonly #wanted: string;
  readonly #splitter = new LineSplitter((text) => this.#shorten(text));
  #kept: TimedLine[] = [];
  #characters = 0;
  /** The lines since the last excerpt, of which the newest may precede a match. */
  #before: TimedLine[] = [];
  #omitted = 0;
  #linesAfter = 0;

  constructor(text: string) {
    this.#wanted = text.toLowerCase();
  }

  take(chunk: OutputChunk): void {
    for (const line of this.#splitter.take(chunk)) this.#add(line);
  }

  /** Empty if nothing matches. */
  end(): readonly TimedLine[] {
    if (this.#splitter.partial.text !== "") this.#add(this.#splitter.partial);
    const rest = this.#omitted + this.#before.length;
    return this.#kept.length === 0 ? [] : [...this.#kept, ...gap(rest)];
  }

  #add(line: TimedLine): void {
    this.total += 1;
    if (hasText(line.text, this.#wanted)) {
      for (const one of [...gap(this.#omitted), ...this.#before, line]) this.#keep(one);
      [this.#before, this.#omitted, this.#linesAfter] = [[], 0, CONTEXT_LINES];
    } else if (this.#linesAfter > 0) {
      this.#linesAfter -= 1;
      this.#keep(line);
    } else if (this.#before.push(line) > CONTEXT_LINES) {
      this.#before.shift();
      this.#omitted += 1;
    }
  }

  #keep(line: TimedLine): void {
    this.#kept.push(line);
    this.#characters += sizeOf(line);
    if (this.#characters <= CHARACTERS_MAX) return;
    this.#kept = this.#kept.slice(Math.floor(this.#kept.length / 2));
    this.#characters = this.#kept.reduce((sum, one) => sum + sizeOf(one), 0);
    this.hasEarlier = true;
  }

  /** A long line keeps its first match. Without one it keeps its end, where a match may have begun. */
  #shorten(line: string): string {
    if (line.length <= LINE_CHARACTERS_MAX) return line;
    const text = stripStyles(line);
    if (text.length <= LINE_CHARACTERS_MAX) return text;
    const at = text.toLowerCase().indexOf(this.#wanted);
    const half = LINE_CHARACTERS_MAX / 2;
    if (at < 0) return `${text.slice(0, half - 1)}…${text.slice(-half)}`;
    const from = Math.max(0, at - CHARACTERS_BEFORE_MATCH);
    return `${from > 0 ? "…" : ""}${text.slice(from, from + LINE_CHARACTERS_MAX - 1)}`;
  }
}

const sizeOf = ({ text }: TimedLine): number => text.length + LINE_OVERHEAD;

const gap = (lines: number): readonly TimedLine[] =>
  lines === 0 ? [] : [noteLine(counted(lines, "line"))];
