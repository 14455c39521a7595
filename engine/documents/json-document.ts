import type { Node, ParseError } from "jsonc-parser";
import { ok, orNull, type Result } from "../lib/result.ts";
import {
  DEPTH_MAX,
  type DocumentError,
  duplicateKey,
  errorAt,
  lineAt,
  type SpecDocument,
  TOO_DEEP,
} from "./document-error.ts";

/** The package's main module also fills the tables of its formatter, which delays a command by milliseconds. */
const { parseTree }: typeof import("jsonc-parser") = require("jsonc-parser/lib/esm/impl/parser.js");

/** A value with its syntax. `offset` is that of its key, if it has one. */
type Entry = {
  readonly value: unknown;
  readonly node: Node;
  readonly offset: number;
  readonly inner?: ReadonlyMap<string, Entry>;
};

/**
 * Parses JSON, allowing comments and trailing commas. Returns null if the text is not JSON; the YAML
 * reader then reports the position of an error.
 */
export function readJson(text: string): Result<SpecDocument, DocumentError> | null {
  const errors: ParseError[] = [];
  // The parser is recursive, so extreme nesting overflows the stack.
  const tree = orNull(() => parseTree(text, errors, { allowTrailingComma: true }));
  if (!tree || errors.length > 0) return null;
  const root = readEntry(text, tree, { offset: 0, depth: 1 });
  if (!root.ok) return root;
  const find = (path: readonly string[]): Entry | undefined =>
    path.reduce<Entry | undefined>((entry, key) => entry?.inner?.get(key), root.value);
  return ok({
    value: root.value.value,
    written(path) {
      const entry = find(path);
      if (entry === undefined || entry.inner !== undefined) return null;
      return text.slice(entry.node.offset, entry.node.offset + entry.node.length);
    },
    lineOf(path) {
      const entry = find(path);
      return entry === undefined ? 0 : lineAt(text, entry.offset);
    },
  });
}

/** The library's own values silently keep the last of duplicate keys, and have no nesting limit. */
function readEntry(
  text: string,
  node: Node,
  { offset, depth }: { readonly offset: number; readonly depth: number },
): Result<Entry, DocumentError> {
  if (node.children === undefined) return ok({ value: node.value, node, offset });
  if (depth > DEPTH_MAX) return errorAt({ text, offset: node.offset }, TOO_DEEP);
  const inner = new Map<string, Entry>();
  for (const child of node.children) {
    const [key, value = child] = node.type === "object" ? (child.children ?? []) : [];
    const name: string = key?.value ?? String(inner.size);
    const first = inner.get(name);
    if (first !== undefined) return duplicateKey(text, name, [first.offset, child.offset]);
    const entry = readEntry(text, value, { offset: child.offset, depth: depth + 1 });
    if (!entry.ok) return entry;
    inner.set(name, entry.value);
  }
  const pairs = [...inner].map(([name, { value }]) => [name, value] as const);
  const value = node.type === "object" ? Object.fromEntries(pairs) : pairs.map(([, item]) => item);
  return ok({ value, node, offset, inner });
}
