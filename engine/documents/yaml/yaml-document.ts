import { ok, type Result } from "../../lib/result.ts";
import { type DocumentError, lineAt, type SpecDocument } from "../document-error.ts";
import { explainYaml } from "./yaml-errors.ts";
import { parseYaml } from "./yaml-events.ts";
import { type Node, readNodes } from "./yaml-nodes.ts";

/** The values of a YAML text that is one plain document. */
export function readYaml(given: string): Result<SpecDocument, DocumentError> {
  const parsed = parseYaml(given.replace(/\r(?!\n)/g, "\n"));
  if (!parsed.ok) return explainYaml(parsed.error);
  const { text, events } = parsed.value;
  if (events.length === 0) return ok({ value: null, written: () => null, lineOf: () => 0 });
  const root = readNodes(parsed.value);
  if (!root.ok) return root;
  const nodeAt = (path: readonly string[]): Node | undefined => path.reduce(childNode, root.value);
  return ok({
    value: plainValue(root.value),
    written: (path) => nodeAt(path)?.written ?? null,
    lineOf(path) {
      const node = nodeAt(path);
      if (node === undefined) return 0;
      // A block starts on the line after its key.
      const pair = nodeAt(path.slice(0, -1))?.pairs?.get(path.at(-1) ?? "");
      return lineAt(text, (node.written === undefined ? (pair ?? node) : node).offset);
    },
  });
}

const childNode = (node: Node | undefined, key: string): Node | undefined =>
  node?.items?.[Number(key)] ?? node?.pairs?.get(key)?.node;

/** Each alias gets a copy of its own. */
function plainValue({ value, items, pairs }: Node): unknown {
  if (pairs === undefined) return items?.map(plainValue) ?? value;
  const entries: [string, unknown][] = [];
  pairs.forEach(({ node }, name) => void entries.push([name, plainValue(node)]));
  return Object.fromEntries(entries);
}
