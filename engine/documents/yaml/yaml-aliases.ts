import { isAlias, isMap, isScalar, isSeq, type ParsedNode, Scalar, type YAMLMap } from "yaml";
import { ok, type Result } from "../../lib/result.ts";
import {
  DEPTH_MAX,
  DOCUMENT_BYTES_MAX,
  type DocumentError,
  errorAt,
  TOO_DEEP,
} from "../document-error.ts";
import { quotedLine } from "../quoted-line.ts";

export type Pair = YAMLMap.Parsed["items"][number];
type Resolution<T> = Result<T, DocumentError>;

/** A node without aliases, with the levels and about the bytes that it would have as JSON. */
type Resolved = {
  readonly node: ParsedNode | null;
  readonly levels: number;
  readonly bytes: number;
};

/** Quotes or brackets, and a separator. */
const NODE_BYTES = 3;

const TOO_LARGE = `has an alias that expands the document beyond ${DOCUMENT_BYTES_MAX / 1024} KiB`;

/**
 * Replaces each alias with its anchor's node, and each `<<` with the pairs that it merges. The
 * result has the limits of a document that spells out its copies. Nodes are shared and measured
 * once, so the check takes linear time; the parser's own resolution is quadratic.
 */
export function resolveAliases(text: string, root: ParsedNode): Resolution<unknown> {
  return new AliasResolver(text).resolve(root, 0);
}

class AliasResolver {
  readonly #text: string;
  /** Null while the anchor's own node is being read. */
  readonly #anchors = new Map<string, Resolved | null>();
  #bytes: number;

  constructor(text: string) {
    this.#text = text;
    this.#bytes = Buffer.byteLength(text);
  }

  /** `depth` is the number of lists and mappings around the node. */
  resolve(node: ParsedNode | null, depth: number): Resolution<Resolved> {
    if (node === null) return ok({ node, levels: 0, bytes: NODE_BYTES });
    if (isAlias(node)) return this.#copy(node.source, node.range[0], depth);
    const { anchor } = node;
    if (anchor !== undefined) this.#anchors.set(anchor, null);
    const resolved = isScalar(node)
      ? ok({ node, levels: 0, bytes: NODE_BYTES + Buffer.byteLength(node.source) })
      : this.#collection(node, depth + 1);
    // An inner anchor with the same name is the more recent one.
    if (anchor !== undefined && resolved.ok && this.#anchors.get(anchor) === null) {
      this.#anchors.set(anchor, resolved.value);
    }
    return resolved;
  }

  #copy(name: string, offset: number, depth: number): Resolution<Resolved> {
    const at = { text: this.#text, offset };
    const anchored = this.#anchors.get(name);
    if (anchored === undefined) {
      const sentence = `has the alias *${name} without an earlier &${name}: add one, or quote the value`;
      return errorAt(at, sentence, quotedLine(at));
    }
    if (anchored === null) return errorAt(at, `has the alias *${name} inside its own anchor`);
    if (depth + anchored.levels > DEPTH_MAX) return errorAt(at, TOO_DEEP);
    this.#bytes += anchored.bytes;
    if (this.#bytes <= DOCUMENT_BYTES_MAX) return ok(anchored);
    return errorAt(at, TOO_LARGE, "move large data to an upload");
  }

  #collection(node: ParsedNode, depth: number): Resolution<Resolved> {
    const pairs = isMap(node) ? node.items : [];
    const children = isSeq(node) ? node.items : pairs.flatMap(({ key, value }) => [key, value]);
    const resolved: (ParsedNode | null)[] = [];
    let [levels, bytes] = [0, NODE_BYTES];
    for (const child of children) {
      const one = this.resolve(child, depth);
      if (!one.ok) return one;
      resolved.push(one.value.node);
      levels = Math.max(levels, one.value.levels);
      bytes += one.value.bytes;
    }
    if (isSeq(node)) node.items = resolved.filter((item) => item !== null);
    for (const [at, pair] of pairs.entries()) pair.value = resolved[2 * at + 1] ?? null;
    const merged = isMap(node) ? this.#merge(node) : ok(null);
    return merged.ok ? ok({ node, levels: levels + 1, bytes }) : merged;
  }

  /** A mapping's own keys override merged ones, and earlier mappings override later ones. */
  #merge(map: YAMLMap.Parsed): Resolution<null> {
    const merge = map.items.find(isMerge);
    if (merge === undefined) return ok(null);
    const sources = isSeq(merge.value) ? merge.value.items : [merge.value];
    const mappings = sources.filter((source): source is YAMLMap.Parsed => isMap(source));
    if (mappings.length < sources.length) {
      const at = { text: this.#text, offset: merge.key.range[0] };
      return errorAt(at, "merges a value that is not a mapping", "<<: *name");
    }
    const own = map.items.filter((pair) => pair !== merge);
    const byKey = new Map<string, Pair>();
    for (const pair of [...own, ...mappings.flatMap(({ items }) => items)]) {
      if (!byKey.has(keyText(pair))) byKey.set(keyText(pair), pair);
    }
    map.items = [...byKey.values()];
    return ok(null);
  }
}

const isMerge = ({ key }: Pair): boolean =>
  isScalar(key) && key.type === Scalar.PLAIN && key.value === "<<";

/** `checkNodes` has made every key a string. */
export const keyText = ({ key }: Pair): string => (isScalar(key) ? String(key.value) : "");
