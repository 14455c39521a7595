import { tryParseJson } from "../../lib/text/try-parse-json.ts";
import { WordMatcher } from "../notifications/word-matcher.ts";
import { MASK, secretSpellings } from "./secret-spellings.ts";

/** Positions in a stream of bytes. */
type Span = { start: number; end: number };

/** Next to a gap, this much of a value is masked. */
const PART_BYTES_MIN = 4;

/** The spellings of some secrets, prepared for searching. */
export class SecretFinder {
  readonly words: readonly string[];
  readonly forward: WordMatcher;
  readonly #longest: number;
  #backward: WordMatcher | undefined;

  constructor(values: readonly Uint8Array[]) {
    this.words = [...new Set(values.flatMap(secretSpellings))];
    this.forward = new WordMatcher(this.words);
    this.#longest = this.words.reduce((most, { length }) => Math.max(most, length), 0);
  }

  mask(bytes: Uint8Array): Buffer {
    const scan = new SecretScan(this, false);
    scan.take(bytes);
    const parts: Uint8Array[] = [];
    let next = 0;
    for (const { start, end } of scan.spans) {
      parts.push(bytes.subarray(next, start), Buffer.from(MASK));
      next = end;
    }
    return Buffer.concat([...parts, bytes.subarray(next)]);
  }

  maskText(text: string): string {
    return this.mask(Buffer.from(text)).toString();
  }

  /** A string can spell any character as an escape, so each one is also searched once decoded. */
  maskJson(json: string): string {
    const decoded = json.replace(/"(?:[^"\\]|\\.)*"/gs, (literal) => {
      const text = tryParseJson(literal);
      if (typeof text !== "string") return literal;
      const masked = this.maskText(text);
      return masked === text.toWellFormed() ? literal : JSON.stringify(masked);
    });
    return this.maskText(decoded);
  }

  /** The length of the longest start of the text with which a spelling ends. */
  endingIn(text: string): number {
    this.#backward ??= new WordMatcher(this.words.map(reversed));
    const start = reversed(text.slice(0, this.#longest));
    let length = 0;
    this.#backward.search(start, (end, { prefix }) => {
      if (end === start.length) length = prefix;
    });
    return length;
  }
}

/** Finds secrets in one stream, however it is split into chunks. */
export class SecretScan {
  /** In order, and without overlaps. The reader removes those that it has passed. */
  readonly spans: Span[] = [];
  /** The number of bytes taken. */
  length = 0;
  /** No later chunk changes the verdict on the bytes before this position. */
  settled = 0;
  readonly #finder: SecretFinder;
  /** The end of the stream, as far as it may begin a secret. */
  #tail = "";
  /** What has followed a gap, as long as it may end a secret. */
  #head: string | null;

  constructor(finder: SecretFinder, followsGap: boolean) {
    this.#finder = finder;
    this.#head = followsGap ? "" : null;
  }

  take(bytes: Uint8Array): void {
    const added = Buffer.from(bytes).toString("latin1");
    const text = this.#tail + added;
    this.length += added.length;
    const start = this.length - text.length;
    let open = 0;
    this.#finder.forward.search(text, (end, { word, prefix }) => {
      if (word > 0) this.#add(start + end - word, start + end);
      if (end === text.length && prefix > 0) open = prefix;
    });
    this.#tail = text.slice(text.length - open);
    if (this.#head !== null) this.#extendHead(this.#head + added);
    if (this.#head === null) this.settled = Math.max(this.settled, this.length - open);
  }

  /** Decides on all bytes without waiting for more. A part of a secret counts from `bytesMin` on. */
  settle(bytesMin = PART_BYTES_MIN): void {
    const head = this.#head?.length ?? 0;
    const open = Math.max(head, this.#tail.length);
    if (open >= bytesMin) this.#add(this.length - open, this.length);
    this.settled = this.length;
  }

  /** Bytes of the stream may be missing here. */
  skip(): void {
    this.settle();
    this.#tail = "";
    this.#head = "";
  }

  #extendHead(head: string): void {
    const mayGoOn = this.#finder.words.some((word) => word.includes(head));
    this.#head = mayGoOn ? head : null;
    const length = mayGoOn ? 0 : this.#finder.endingIn(head);
    const start = this.length - head.length;
    if (length >= PART_BYTES_MIN) this.#add(start, start + length);
  }

  #add(start: number, end: number): void {
    const { spans } = this;
    const from = spans.findLastIndex((one) => one.end <= start) + 1;
    const until = spans.findLastIndex((one) => one.start < end) + 1;
    const merged = spans.slice(from, until);
    spans.splice(from, merged.length, {
      start: Math.min(start, merged[0]?.start ?? start),
      end: Math.max(end, merged.at(-1)?.end ?? end),
    });
  }
}

const reversed = (text: string): string => text.split("").reverse().join("");
