import { Composer, type CST, isMap, isScalar, isSeq, type ParsedNode, Parser } from "yaml";
import { ok, type Result } from "../../lib/result.ts";
import { type DocumentError, lineAt, type SpecDocument } from "../document-error.ts";
import { keyText, type Pair, resolveAliases } from "./yaml-aliases.ts";
import { explainYaml, noFields } from "./yaml-errors.ts";
import { checkNodes } from "./yaml-nodes.ts";
import { checkTokens } from "./yaml-tokens.ts";

/** Duplicate keys are found in `checkNodes`, because the parser's own check is quadratic. */
const OPTIONS = { prettyErrors: false, uniqueKeys: false, logLevel: "silent" } as const;

/** The values of a YAML text that is one plain document. */
export function readYaml(given: string): Result<SpecDocument, DocumentError> {
  // The replacement preserves offsets.
  const text = given.replace(/\r(?!\n)/g, "\n");
  const tokens = checkTokens(text);
  if (!tokens.ok) return tokens;
  const [document] = new Composer<ParsedNode>(OPTIONS).compose(treesOf(tokens.value));
  const [error] = document?.errors ?? [];
  if (error !== undefined) return explainYaml(text, error);
  const root = document?.contents ?? null;
  if (document === undefined || root === null) return ok(NOTHING);
  if (isScalar(root)) return noFields(text, root.range[0]);
  const nodes = checkNodes(text, root);
  if (!nodes.ok) return nodes;
  const aliases = resolveAliases(text, root);
  if (!aliases.ok) return aliases;
  const nodeAt = (path: readonly string[]): ParsedNode | null => path.reduce(childNode, root);
  const written = (path: readonly string[]): string | null => {
    const node = nodeAt(path);
    return isScalar(node) ? (node.source ?? null) : null;
  };
  const lineOf = (path: readonly string[]): number => {
    const value = nodeAt(path);
    // A block starts on the line after its key.
    const key = isScalar(value) ? null : pairOf(nodeAt(path.slice(0, -1)), path.at(-1) ?? "")?.key;
    const node = key ?? value;
    return node === null ? 0 : lineAt(text, node.range[0]);
  };
  return ok({ value: document.toJS(), written, lineOf });
}

function treesOf(tokens: readonly string[]): readonly CST.Token[] {
  const parser = new Parser();
  const trees: CST.Token[] = [];
  for (const token of tokens) for (const tree of parser.next(token)) trees.push(tree);
  return [...trees, ...parser.end()];
}

/** The parser's own lookup reads every key of a mapping each time. */
const pairsByKey = new WeakMap<ParsedNode, ReadonlyMap<string, Pair>>();

const childNode = (node: ParsedNode | null, key: string): ParsedNode | null =>
  (isSeq(node) ? node.items[Number(key)] : pairOf(node, key)?.value) ?? null;

function pairOf(node: ParsedNode | null, key: string): Pair | undefined {
  if (!isMap(node)) return undefined;
  const pairs = pairsByKey.get(node) ?? new Map(node.items.map((pair) => [keyText(pair), pair]));
  pairsByKey.set(node, pairs);
  return pairs.get(key);
}

const NOTHING: SpecDocument = { value: null, written: () => null, lineOf: () => 0 };
