import {
  COLLECTION_STYLE,
  CORE_SCHEMA,
  EVENT_ID,
  type Event,
  floatCoreTag,
  getScalarValue,
  type MappingEvent,
  SCALAR_STYLE,
  type ScalarEvent,
  type SequenceEvent,
} from "js-yaml";
import { ok, type Result } from "../../lib/result.ts";
import {
  DEPTH_MAX,
  DOCUMENT_BYTES_MAX,
  type DocumentError,
  duplicateKey,
  errorAt,
  TOO_DEEP,
} from "../document-error.ts";
import { oddQuote, oddSpace } from "../odd-characters.ts";
import { quotedLine } from "../quoted-line.ts";
import { EXTRA_TEXT, noFields, quotedValue, UNQUOTED } from "./yaml-errors.ts";
import { type Parsed, syntaxOf } from "./yaml-events.ts";

/** A scalar (`value` and `written`), a list (`items`) or a mapping (`pairs`). Aliases share it. */
export type Node = {
  readonly offset: number;
  readonly value?: unknown;
  readonly written?: string | undefined;
  readonly items?: readonly Node[];
  readonly pairs?: ReadonlyMap<string, Pair>;
};

/** `offset` is that of the key. */
type Pair = { readonly offset: number; readonly node: Node };

/** With the levels and about the bytes that the node would have as JSON. */
type Anchored = { readonly node: Node; readonly levels: number; readonly bytes: number };

type Read<T = Node> = Result<T, DocumentError>;
type NodeEvent = Extract<Event, { anchorStart: number }>;

/** Quotes or brackets, and a separator. */
const NODE_BYTES = 3;

/** YAML 1.2 §7.4.2. The parser does not check it. */
const KEY_LENGTH_MAX = 1024;

const TOO_LARGE = `has an alias that expands the document beyond ${DOCUMENT_BYTES_MAX / 1024} KiB`;
const LONG_KEY = `has a key of more than ${KEY_LENGTH_MAX} characters: shorten it`;
const NO_NAME = "has a value without a name: add one before the colon, or quote the value";

/** `*.csv` and `&>log` are valid too, but meant as text. */
const ANCHOR_NAME = /^[\p{L}\p{N}_][\p{L}\p{N}_.-]*$/u;

/**
 * Builds the tree of a document in one pass over its events, and resolves aliases and `<<`. Rejects
 * unsupported YAML, and valid YAML that is almost certainly a mistake.
 */
export function readNodes(parsed: Parsed): Read {
  const { text, events } = parsed;
  if (events[0]?.type === EVENT_ID.DOCUMENT && events[0].directives.length > 0) {
    return errorAt({ text, offset: text.search(/^%/m) }, UNQUOTED["%"]);
  }
  // No event marks a complex key.
  const complex = /\?(?:\s|$)/.test(text) ? syntaxOf(parsed).search(/(?<![^\s,[{])\?/) : -1;
  if (complex >= 0) return errorAt({ text, offset: complex }, UNQUOTED["?"]);
  return new NodeReader(parsed).document();
}

class NodeReader {
  readonly #text: string;
  readonly #events: readonly Event[];
  /** The whole document is in brackets, as JSON is: a string has no line breaks there. */
  readonly #isFlow: boolean;
  /** Null while the anchor's own node is being read. */
  readonly #anchors = new Map<string, Anchored | null>();
  #next = 1;
  /** The offset up to which the text has been read. */
  #end = 0;
  /** The size of the text with the copies of its aliases. */
  #documentBytes: number;
  /** These two measure an anchor's node while it is read, so an alias takes constant time. */
  #nodeBytes = 0;
  #deepest = 0;

  constructor({ text, events }: Parsed) {
    const [, root] = events;
    this.#text = text;
    this.#events = events;
    this.#isFlow = root !== undefined && "start" in root && root.style === COLLECTION_STYLE.FLOW;
    this.#documentBytes = Buffer.byteLength(text);
  }

  document(): Read {
    const root = this.#node(0);
    if (!root.ok) return root;
    if (root.value.written !== undefined) return noFields(this.#text, root.value.offset);
    if (!this.#events.slice(this.#next).some(isContent)) return root;
    const marker = this.#find(/^(?:---|\.\.\.)/gm);
    return this.#error(marker, "starts a second document: write one job per file");
  }

  /** `depth` is the number of lists and mappings around the node. */
  #node(depth: number): Read {
    const event = this.#events[this.#next++] as NodeEvent;
    if ("tagStart" in event && event.tagStart >= 0) return this.#unquoted(event.tagStart, "!");
    if (event.anchorStart < 0) return this.#content(event, depth);
    const name = this.#text.slice(event.anchorStart, event.anchorEnd);
    const isAlias = event.type === EVENT_ID.ALIAS;
    if (!ANCHOR_NAME.test(name)) return this.#unquoted(event.anchorStart, isAlias ? "*" : "&");
    if (isAlias) return this.#copy(name, event.anchorStart, depth);
    const [bytesBefore, deepestBefore] = [this.#nodeBytes, this.#deepest];
    this.#anchors.set(name, null);
    this.#deepest = depth;
    const node = this.#content(event, depth);
    // An inner anchor with the same name is the more recent one.
    if (node.ok && this.#anchors.get(name) === null) {
      const [levels, bytes] = [this.#deepest - depth, this.#nodeBytes - bytesBefore];
      this.#anchors.set(name, { node: node.value, levels, bytes });
    }
    this.#deepest = Math.max(this.#deepest, deepestBefore);
    return node;
  }

  /** The result has the limits of a document that spells out its copies. */
  #copy(name: string, offset: number, depth: number): Read {
    const anchored = this.#anchors.get(name);
    if (anchored === undefined) {
      const sentence = `has the alias *${name} without an earlier &${name}: add one, or quote the value`;
      return this.#error(offset, sentence, quotedLine({ text: this.#text, offset }));
    }
    if (anchored === null) {
      return this.#error(offset, `has the alias *${name} inside its own anchor`);
    }
    this.#end = offset + name.length;
    this.#deepest = Math.max(this.#deepest, depth + anchored.levels);
    if (this.#deepest > DEPTH_MAX) return this.#error(offset, TOO_DEEP);
    this.#nodeBytes += anchored.bytes;
    this.#documentBytes += anchored.bytes;
    if (this.#documentBytes <= DOCUMENT_BYTES_MAX) return ok(anchored.node);
    return this.#error(offset, TOO_LARGE, "move large data to an upload");
  }

  #content(event: NodeEvent, depth: number): Read {
    this.#nodeBytes += NODE_BYTES;
    if (!("start" in event)) return this.#scalar(event as ScalarEvent);
    if (depth >= DEPTH_MAX) return this.#error(event.start, TOO_DEEP);
    this.#deepest = Math.max(this.#deepest, depth + 1);
    this.#end = event.start;
    if (event.type === EVENT_ID.MAPPING) return this.#mapping(event, depth + 1);
    return this.#list(event, depth + 1);
  }

  #list({ start, style }: SequenceEvent, depth: number): Read {
    const items: Node[] = [];
    while (!this.#closes()) {
      const isEmpty = style === COLLECTION_STYLE.BLOCK && !this.#hasContent();
      if (isEmpty && items.length > 0) this.#end = this.#find(/(?<=\n) *-/g) + 1;
      const item = this.#node(depth);
      if (!item.ok) return item;
      items.push(item.value);
    }
    return ok({ offset: start, items });
  }

  #scalar(event: ScalarEvent): Read {
    const { style, valueStart, valueEnd } = event;
    // An empty value has no offset of its own.
    if (valueStart < 0) return ok({ offset: this.#end, value: null, written: "" });
    const written = getScalarValue(this.#text, event);
    this.#end = valueEnd;
    const bytes = Buffer.byteLength(written);
    this.#nodeBytes += bytes;
    if (style === SCALAR_STYLE.PLAIN) {
      // Every odd character takes several bytes.
      const odd =
        bytes === written.length
          ? null
          : (oddQuote(written) ?? oddSpace(`${written.at(0)}${written.at(-1)}`));
      if (odd !== null) return this.#error(valueStart, odd);
      return ok({ offset: valueStart, value: resolve(written), written });
    }
    if (this.#isFlow && /(?<!\\)\n/.test(this.#text.slice(valueStart, valueEnd))) {
      return this.#error(valueStart, "has a line break inside quotes: write \\n");
    }
    // The character before the value is its quote, or the end of a block's header line.
    return ok({ offset: valueStart - 1, value: written, written });
  }

  #mapping({ start, style }: MappingEvent, depth: number): Read {
    const pairs = new Map<string, Pair>();
    while (!this.#closes()) {
      const key = this.#key(depth, style === COLLECTION_STYLE.BLOCK ? start : null);
      if (!key.ok) return key;
      const { offset, written: name = "" } = key.value;
      const first = pairs.get(name);
      if (first !== undefined) return duplicateKey(this.#text, name, [first.offset, offset]);
      const isAlone = !this.#hasContent() && this.#text[this.#find(/[^\s'"]/g)] !== ":";
      const value = this.#node(depth);
      if (!value.ok) return value;
      pairs.set(name, { offset, node: isAlone ? { offset, value: null } : value.value });
    }
    return this.#merge(start, pairs);
  }

  /** A key's name is its source text: `1.10` is not the number 1.1. */
  #key(depth: number, blockStart: number | null): Read {
    const previousEnd = this.#end;
    const event = this.#events[this.#next] as NodeEvent;
    const key = this.#node(depth);
    if (!key.ok) return key;
    if (event.type !== EVENT_ID.SCALAR) {
      return this.#error(this.#end, "uses a list, a mapping or an alias as a key");
    }
    if (event.valueStart < 0) return this.#error(this.#find(/(?<![^\s,[{]):/g), NO_NAME);
    const { offset, written = "" } = key.value;
    if (blockStart !== null) {
      if (event.valueEnd - offset > KEY_LENGTH_MAX) return this.#error(offset, LONG_KEY);
      // After `- "a"` in the column of its key, the parser accepts the next key on the same line.
      const startsLine = this.#text.slice(previousEnd - 1, offset).includes("\n");
      if (previousEnd > blockStart && !startsLine) return this.#error(offset, EXTRA_TEXT);
    }
    const odd = event.style === SCALAR_STYLE.PLAIN ? oddSpace(written) : null;
    return odd === null ? key : this.#error(offset, odd);
  }

  /** A mapping's own keys override merged ones, and earlier mappings override later ones. */
  #merge(offset: number, pairs: Map<string, Pair>): Read {
    const merge = pairs.get("<<");
    // In quotes, it is an ordinary key.
    if (merge === undefined || this.#text[merge.offset] !== "<") return ok({ offset, pairs });
    pairs.delete("<<");
    for (const source of merge.node.items ?? [merge.node]) {
      if (source.pairs === undefined) {
        return this.#error(merge.offset, "merges a value that is not a mapping", "<<: *name");
      }
      for (const [name, pair] of source.pairs) if (!pairs.has(name)) pairs.set(name, pair);
    }
    return ok({ offset, pairs });
  }

  /** Consumes the end of a list or mapping, if it is next. */
  #closes(): boolean {
    const isEnd = this.#events[this.#next]?.type === EVENT_ID.POP;
    if (isEnd) this.#next += 1;
    return isEnd;
  }

  #hasContent(): boolean {
    return isContent(this.#events[this.#next] as Event);
  }

  /** The offset of the next match in the unread text. The pattern must be global. */
  #find(pattern: RegExp): number {
    pattern.lastIndex = this.#end;
    return pattern.exec(this.#text)?.index ?? this.#end;
  }

  #unquoted(offset: number, mark: keyof typeof UNQUOTED): Read<never> {
    return this.#error(offset, UNQUOTED[mark], quotedValue({ text: this.#text, offset }));
  }

  #error(offset: number, sentence: string, suggestion = ""): Read<never> {
    return errorAt({ text: this.#text, offset }, sentence, suggestion);
  }
}

const isContent = (event: Event): boolean =>
  event.type === EVENT_ID.SCALAR ? event.valueStart >= 0 : "anchorStart" in event;

/** The schema leaves a number as text if it overflows. */
function resolve(written: string): unknown {
  const { value } = CORE_SCHEMA.resolveImplicitScalarTag(written);
  return value === written && floatCoreTag.checkPattern(written) ? Number(written) : value;
}
