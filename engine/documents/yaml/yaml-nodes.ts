import { isMap, isScalar, isSeq, type ParsedNode, Scalar, type YAMLMap } from "yaml";
import { ok, type Result } from "../../lib/result.ts";
import {
  DEPTH_MAX,
  type DocumentError,
  duplicateKey,
  errorAt,
  TOO_DEEP,
} from "../document-error.ts";
import { oddQuote, oddSpace } from "../odd-characters.ts";

/**
 * Rejects valid YAML that is almost certainly a mistake: duplicate keys, and characters that only
 * look like quotes or spaces. Keys keep their source text: `1.10` is a name, not the number 1.1.
 */
export function checkNodes(text: string, root: ParsedNode): Result<null, DocumentError> {
  const isFlow = !isScalar(root) && "flow" in root && root.flow === true;
  return check({ text, isFlow }, root, 1);
}

type Source = {
  readonly text: string;
  /** The whole document is in brackets, as JSON is: a string has no line breaks there. */
  readonly isFlow: boolean;
};

type Checked = Result<null, DocumentError>;

function check(source: Source, node: ParsedNode | null, depth: number): Checked {
  if (node === null) return ok(null);
  const at = { text: source.text, offset: node.range[0] };
  if (isScalar(node)) return checkScalar(source, node);
  if (depth > DEPTH_MAX) return errorAt(at, TOO_DEEP);
  if (isMap(node)) {
    const keys = checkKeys(source, node);
    if (!keys.ok) return keys;
  }
  const items = isMap(node) ? node.items.map(({ value }) => value) : isSeq(node) ? node.items : [];
  for (const item of items) {
    const checked = check(source, item as ParsedNode | null, depth + 1);
    if (!checked.ok) return checked;
  }
  return ok(null);
}

function checkKeys({ text }: Source, map: YAMLMap.Parsed): Checked {
  const names = new Map<string, number>();
  for (const { key } of map.items) {
    const at = { text, offset: key.range[0] };
    if (!isScalar(key)) return errorAt(at, "uses a list, a mapping or an alias as a key");
    const name = keyName(key);
    const odd = key.type === Scalar.PLAIN ? (oddSpace(name) ?? oddQuote(name)) : null;
    if (odd !== null) return errorAt(at, odd);
    const first = names.get(name);
    if (first !== undefined) return duplicateKey(text, name, [first, at.offset]);
    names.set(name, at.offset);
  }
  return ok(null);
}

function keyName(key: Scalar.Parsed): string {
  if (typeof key.value !== "string") key.value = key.source ?? "";
  return String(key.value);
}

function checkScalar(
  { text, isFlow }: Source,
  { type, range, source = "" }: Scalar.Parsed,
): Checked {
  const at = { text, offset: range[0] };
  if (type === Scalar.PLAIN) {
    const odd = oddQuote(source) ?? oddSpace(`${source.at(0) ?? ""}${source.at(-1) ?? ""}`);
    return odd === null ? ok(null) : errorAt(at, odd);
  }
  const isBroken = isFlow && /(?<!\\)\n/.test(text.slice(range[0], range[1]));
  return isBroken ? errorAt(at, "has a line break inside quotes: write \\n") : ok(null);
}
