/** What ends at one position of a text. Both are lengths, and 0 if there is none. */
export type Match = {
  /** The longest of the words. */
  readonly word: number;
  /** The longest beginning of a word. */
  readonly prefix: number;
};

const ROOT = 0;

/**
 * Finds any number of words in one pass over a text (Aho and Corasick, 1975). Building takes time in
 * proportion to the words, and searching in proportion to the text.
 */
export class WordMatcher {
  /** For each UTF-16 code unit, the trie's edges from parent to child. */
  readonly #edges = new Map<number, Map<number, number>>();
  readonly #depth = [0];
  /** The node of the longest proper suffix that is in the trie. */
  readonly #fallback = [ROOT];
  readonly #wordLength = [0];

  constructor(words: readonly string[]) {
    // Level by level, so that a node's fallback is complete before the node needs it.
    let paths = words.filter((word) => word !== "").map((word) => ({ word, node: ROOT }));
    for (let depth = 1; paths.length > 0; depth++) {
      for (const path of paths) {
        path.node = this.#child(path.node, path.word.charCodeAt(depth - 1));
        if (path.word.length === depth) this.#wordLength[path.node] = depth;
      }
      paths = paths.filter(({ word }) => word.length > depth);
    }
  }

  /** Calls `onMatch` for each position at which a word or its beginning ends. */
  search(text: string, onMatch: (end: number, match: Match) => void): void {
    let node = ROOT;
    for (let at = 0; at < text.length; at++) {
      node = this.#next(node, text.charCodeAt(at));
      if (node === ROOT) continue;
      onMatch(at + 1, { word: this.#wordLength[node] ?? 0, prefix: this.#depth[node] ?? 0 });
    }
  }

  #child(parent: number, code: number): number {
    const edges = this.#edges.get(code) ?? new Map<number, number>();
    const known = edges.get(parent);
    if (known !== undefined) return known;
    const fallback = parent === ROOT ? ROOT : this.#next(this.#fallback[parent] ?? ROOT, code);
    const node = this.#depth.length;
    this.#depth.push((this.#depth[parent] ?? 0) + 1);
    this.#fallback.push(fallback);
    this.#wordLength.push(this.#wordLength[fallback] ?? 0);
    this.#edges.set(code, edges.set(parent, node));
    return node;
  }

  #next(from: number, code: number): number {
    const edges = this.#edges.get(code);
    if (edges === undefined) return ROOT;
    let node = from;
    while (node !== ROOT && !edges.has(node)) node = this.#fallback[node] ?? ROOT;
    return edges.get(node) ?? ROOT;
  }
}
