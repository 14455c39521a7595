import { ok, type Result } from "../lib/result.ts";
import { tryParseJson } from "../lib/text/try-parse-json.ts";
import {
  DEPTH_MAX,
  type DocumentError,
  duplicateKey,
  errorAt,
  lineAt,
  type SpecDocument,
  TOO_DEEP,
  type Written,
} from "./document-error.ts";

type Parsed = { readonly text: string; readonly value: unknown };

/** Parses JSON, allowing comments and trailing commas. Returns null if the text is not JSON. */
export function readJson(text: string): Result<SpecDocument, DocumentError> | null {
  const parsed = parse(text) ?? (MAY_BE_JSON.test(text) ? parse(withoutExtras(text)) : null);
  if (parsed === null) return null;
  const keys = readKeys(parsed.text);
  if (!keys.ok) return keys;
  const lineOf = (path: readonly string[]): number => lineIn(parsed.text, keys.value, path);
  return ok({ value: parsed.value, written: writtenInJson(parsed.text), lineOf });
}

/** The text, which must be valid, is parsed a second time only if the spelling of a value matters. */
export function writtenInJson(text: string): Written {
  let sources: unknown;
  return (path) => {
    sources ??= JSON.parse(text, keepSourceText);
    return sourceAt(sources, path);
  };
}

const MAY_BE_JSON = /^\s*(?:[{[]|\/[/*])/;

function parse(text: string): Parsed | null {
  // The YAML reader reports the position of an error.
  const value = tryParseJson(text);
  return value === undefined ? null : { text, value };
}

/** An unterminated string matches too: otherwise each quote in it would start another search. */
const COMMENTS = /"(?:[^"\\]|\\.)*"?|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g;
const LAST_COMMAS = /"(?:[^"\\]|\\.)*"?|,(?=\s*[}\]])/g;

/** Replaces comments and trailing commas with spaces, which preserves lines and columns. */
function withoutExtras(text: string): string {
  const blank = (found: string): string =>
    found.startsWith('"') ? found : found.replace(/[^\n]/g, " ");
  return text.replace(COMMENTS, blank).replace(LAST_COMMAS, blank);
}

const TOKENS = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}[\]]/g;

/** Where a value's key is, and the keys inside the value. A list has none. */
type Key = { readonly offset: number; readonly inner: Map<string, Key> };

const keyAt = (offset: number): Key => ({ offset, inner: new Map() });

/** `JSON.parse` silently keeps the last of duplicate keys, and has no nesting limit. */
function readKeys(text: string): Result<Key, DocumentError> {
  const root = keyAt(0);
  const open: Key[] = [];
  let last = root;
  for (const { 0: token, 1: quoted, 2: colon, index: offset } of text.matchAll(TOKENS)) {
    if (colon) {
      const name: string = JSON.parse(`${quoted}`);
      last = keyAt(offset);
      const first = open.at(-1)?.inner.getOrInsert(name, last);
      if (first !== last) return duplicateKey(text, name, [Number(first?.offset), offset]);
    } else if (/^[{[]/.test(token)) {
      open.push(last);
      last = keyAt(offset);
    } else if (quoted === undefined) open.pop();
    if (open.length > DEPTH_MAX) return errorAt({ text, offset }, TOO_DEEP);
  }
  return ok(root);
}

function lineIn(text: string, key: Key | undefined, [name, ...rest]: readonly string[]): number {
  if (key === undefined) return 0;
  return name === undefined ? lineAt(text, key.offset) : lineIn(text, key.inner.get(name), rest);
}

function sourceAt(sources: unknown, path: readonly string[]): string | null {
  let found = sources;
  for (const key of path) found = Reflect.get(Object(found), key);
  return typeof found === "string" ? found : null;
}

const keepSourceText = (
  _key: string,
  value: unknown,
  context?: { readonly source?: string },
): unknown => (typeof value === "object" && value !== null ? value : context?.source);
