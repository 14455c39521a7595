import { DEPTH_MAX, lineAt, type SpecDocument, YAML_TOKENS_MAX } from "../document-error.ts";
import { oddSpace } from "../odd-characters.ts";

/** A value with its syntax. `offset` is that of its key, if it has one. */
type Entry = {
  readonly value: unknown;
  readonly offset: number;
  /** The text of a scalar, without its quotes. */
  readonly source?: string;
  readonly inner?: ReadonlyMap<string, Entry>;
};

const SPECIAL_CHARACTER = /[^\P{Cc}\n]|[\u2028\u2029]/u;

const DOCUMENT_START = /---\n/y;
const BLANK_LINE = / *(?:#[^\n]*)?(?:\n|$)/y;
const LINE_END = /(?: +(?:#[^\n]*)?)?(?:\n|$)/y;
const SPACES = / */y;
const DASH = /- +/y;
const KEY = /\w[\w./-]{0,255}:(?=[ \n])/y;
const COMMA = /, */y;
const QUOTED = /'(?:[^'\n]|'')*'|"(?:[^"\\\n]|\\["\\nt])*"/y;
const LITERAL_HEADER = /\|-?\n/y;

/** What follows the first character is checked in `plainEntry`. */
const PLAIN_IN_BLOCK = /(?:[\w$/.~(+]|-[\w-])(?:[^\n ]| +(?![ #]))*/y;
const PLAIN_IN_FLOW = /(?:[\w$/.~(+]|-[\w-])(?:[^\n ,[\]{}]| +(?![ #]))*/y;

/** The core schema of YAML 1.2, §10.3.2. */
const WORDS: ReadonlyMap<string, boolean | null> = new Map([
  ...["~", "null", "Null", "NULL"].map((word) => [word, null] as const),
  ...["true", "True", "TRUE"].map((word) => [word, true] as const),
  ...["false", "False", "FALSE"].map((word) => [word, false] as const),
]);
const DECIMAL = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:e[-+]?\d+)?$/i;
const NOT_SIMPLE = /:(?: |$)|^0[xo]|^[-+]?\.(?:inf|nan)$/i;

/**
 * Reads the forms of YAML that most files use, many times faster than the `yaml` package
 * (ADR-0234): blocks with unquoted keys, comments, `|` texts, and values that end on their line.
 * Returns null for any other text, and for every error. Otherwise the result is that of `readYaml`.
 */
export function readSimpleYaml(text: string): SpecDocument | null {
  if (SPECIAL_CHARACTER.test(text) || oddSpace(text) !== null) return null;
  const root = new Reader(text).document();
  if (root === null) return null;
  const find = (path: readonly string[]): Entry | undefined =>
    path.reduce<Entry | undefined>((entry, key) => entry?.inner?.get(key), root);
  return {
    value: root.value,
    written: (path) => find(path)?.source ?? null,
    lineOf(path) {
      const entry = find(path);
      return entry === undefined ? 0 : lineAt(text, entry.offset);
    },
  };
}

/** Each method returns null if the text at the position is not what it reads. */
class Reader {
  readonly #text: string;
  #at = 0;
  /** The indentation of the current line, or -1 at the end of the text. */
  #indent = 0;
  #lineStart = 0;
  /** At least as many as the `yaml` package would count. */
  #tokens = 1;

  constructor(text: string) {
    this.#text = text;
  }

  document(): Entry | null {
    this.#take(DOCUMENT_START, 2);
    this.#skipBlankLines();
    const root = this.#mapping(1);
    return this.#indent === -1 && this.#tokens <= YAML_TOKENS_MAX ? root : null;
  }

  /** A block ends at the first line with another indentation. The outer blocks check that line. */
  #mapping(depth: number): Entry | null {
    const [offset, indent] = [this.#at, this.#at - this.#lineStart];
    const inner = new Map<string, Entry>();
    do {
      const keyOffset = this.#at;
      const key = this.#key(inner);
      const entry = key !== null && depth < DEPTH_MAX ? this.#valueOfKey(indent, depth) : null;
      if (key === null || entry === null) return null;
      inner.set(key, { ...entry, offset: keyOffset });
    } while (this.#indent === indent);
    return mappingEntry(inner, offset);
  }

  #valueOfKey(indent: number, depth: number): Entry | null {
    const offset = this.#at;
    if (!this.#endLine()) {
      this.#take(SPACES, 1);
      return this.#text[this.#at] === "|" ? this.#literal(indent) : this.#restOfLine(depth);
    }
    if (this.#indent >= indent && this.#isAt(DASH)) return this.#list(depth + 1);
    return this.#indent > indent ? this.#mapping(depth + 1) : { value: null, offset, source: "" };
  }

  #list(depth: number): Entry | null {
    const [offset, indent] = [this.#at, this.#indent];
    const items: Entry[] = [];
    while (this.#indent === indent && this.#take(DASH, 2) !== null) {
      const item = this.#isAt(KEY) ? this.#mapping(depth + 1) : this.#restOfLine(depth);
      if (item === null) return null;
      items.push(item);
    }
    return listEntry(items, offset);
  }

  #literal(outerIndent: number): Entry | null {
    const offset = this.#at;
    const header = this.#take(LITERAL_HEADER, 4);
    const start = this.#at;
    const margin = this.#take(SPACES, 0) ?? "";
    if (header === null || margin.length <= outerIndent) return null;
    this.#at = start;
    const body = this.#take(new RegExp(`(?:(?:${margin}[^\\n]*| *)(?:\\n|$))*`, "y"), 0);
    if (body === null || !body.endsWith("\n") || /^ +$/m.test(body)) return null;
    const lines = body.split("\n").map((line) => line.slice(margin.length));
    const end = lines.findLastIndex((line) => line !== "") + 1;
    this.#tokens += lines.length - end;
    const content = lines.slice(0, end).join("\n");
    const source = header.includes("-") ? content : `${content}\n`;
    this.#skipBlankLines();
    return { value: source, offset, source };
  }

  #restOfLine(depth: number): Entry | null {
    const entry = this.#inline(PLAIN_IN_BLOCK, depth);
    return entry !== null && this.#endLine() ? entry : null;
  }

  #inline(plain: RegExp, depth: number): Entry | null {
    const offset = this.#at;
    const first = this.#text[offset];
    if (depth + 1 >= DEPTH_MAX) return null;
    if (first === "{" || first === "[") return this.#flow(first === "{", depth + 1);
    const isQuoted = first === '"' || first === "'";
    const token = isQuoted ? this.#take(QUOTED, 1) : this.#take(plain, 2);
    if (token === null) return null;
    if (token.endsWith(" ")) this.#tokens += 1;
    return isQuoted ? quotedEntry(token, offset) : plainEntry(token.trimEnd(), offset);
  }

  #flow(isMapping: boolean, depth: number): Entry | null {
    const offset = this.#at;
    const inner = new Map<string, Entry>();
    this.#at += 1;
    this.#tokens += 2;
    this.#take(SPACES, 1);
    const closing = isMapping ? "}" : "]";
    while (this.#text[this.#at] !== closing) {
      if (inner.size > 0 && this.#take(COMMA, 2) === null) return null;
      const key = isMapping ? this.#key(inner) : `${inner.size}`;
      this.#take(SPACES, 1);
      const entry = this.#inline(PLAIN_IN_FLOW, depth);
      if (key === null || entry === null) return null;
      inner.set(key, entry);
      this.#take(SPACES, 1);
    }
    this.#at += 1;
    return isMapping ? mappingEntry(inner, offset) : listEntry([...inner.values()], offset);
  }

  #key(earlier: ReadonlyMap<string, Entry>): string | null {
    const key = this.#take(KEY, 3)?.slice(0, -1);
    return key === undefined || earlier.has(key) ? null : key;
  }

  /** Moves to the next content, unless the line has more than a comment. */
  #endLine(): boolean {
    const end = this.#take(LINE_END, 1);
    if (end === null) return false;
    if (end.startsWith(" ")) this.#tokens += 2;
    this.#skipBlankLines();
    return true;
  }

  #skipBlankLines(): void {
    while (this.#take(BLANK_LINE, 3));
    this.#lineStart = this.#at;
    this.#take(SPACES, 1);
    this.#indent = this.#at === this.#text.length ? -1 : this.#at - this.#lineStart;
  }

  #isAt(pattern: RegExp): boolean {
    pattern.lastIndex = this.#at;
    return pattern.test(this.#text);
  }

  #take(pattern: RegExp, tokens: number): string | null {
    if (!this.#isAt(pattern)) return null;
    const taken = this.#text.slice(this.#at, pattern.lastIndex);
    this.#at = pattern.lastIndex;
    if (taken !== "") this.#tokens += tokens;
    return taken;
  }
}

const mappingEntry = (inner: ReadonlyMap<string, Entry>, offset: number): Entry => ({
  value: Object.fromEntries(Array.from(inner, ([key, { value }]) => [key, value])),
  offset,
  inner,
});

const listEntry = (items: readonly Entry[], offset: number): Entry => ({
  value: items.map(({ value }) => value),
  offset,
  inner: new Map(items.map((item, at) => [`${at}`, item])),
});

function quotedEntry(token: string, offset: number): Entry {
  const source: string = token.startsWith('"')
    ? JSON.parse(token)
    : token.slice(1, -1).replaceAll("''", "'");
  return { value: source, offset, source };
}

function plainEntry(source: string, offset: number): Entry | null {
  if (NOT_SIMPLE.test(source)) return null;
  const word = WORDS.get(source);
  if (word !== undefined) return { value: word, offset, source };
  return { value: DECIMAL.test(source) ? Number(source) : source, offset, source };
}
