import { ok, type Result } from "../lib/result.ts";
import { tryParseJson } from "../lib/try-parse-json.ts";
import {
  DEPTH_MAX,
  type DocumentError,
  errorAt,
  type SpecDocument,
  TOO_DEEP,
  type Written,
} from "./document-error.ts";

type Parsed = { readonly text: string; readonly value: unknown };

/** Parses JSON, allowing comments and trailing commas. Returns null if the text is not JSON. */
export function readJson(text: string): Result<SpecDocument, DocumentError> | null {
  const parsed = parse(text) ?? (MAY_BE_JSON.test(text) ? parse(withoutExtras(text)) : null);
  if (parsed === null) return null;
  const structure = checkStructure(parsed.text);
  if (!structure.ok) return structure;
  return ok({ value: parsed.value, written: writtenInJson(parsed.text), lineOf: () => 0 });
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

const TOKENS = /"(?:[^"\\]|\\.)*"|[{}[\]:]/g;

/** `JSON.parse` silently keeps the last of duplicate keys, and has no nesting limit. */
function checkStructure(text: string): Result<null, DocumentError> {
  const open: Set<string>[] = [];
  let name = "";
  for (const { 0: token, index: offset } of text.matchAll(TOKENS)) {
    if (token.startsWith('"')) name = token;
    else if (token === ":") {
      const key = plainKey(name);
      if (open.at(-1)?.has(key)) return errorAt({ text, offset }, `has the duplicate key ${key}`);
      open.at(-1)?.add(key);
    } else if (/[{[]/.test(token)) open.push(new Set());
    else open.pop();
    if (open.length > DEPTH_MAX) return errorAt({ text, offset }, TOO_DEEP);
  }
  return ok(null);
}

/** Escaped and unescaped spellings of a key are the same key. */
const plainKey = (quoted: string): string =>
  quoted.includes("\\") ? JSON.stringify(JSON.parse(quoted)) : quoted;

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
