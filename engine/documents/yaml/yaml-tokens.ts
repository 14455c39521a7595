import { CST, Lexer } from "yaml";
import { ok, type Result } from "../../lib/result.ts";
import { DEPTH_MAX, type DocumentError, errorAt, TOO_DEEP } from "../document-error.ts";
import { quotedLine } from "../quoted-line.ts";

/**
 * Rejects unsupported YAML by its tokens, before any nodes are built: multiple documents, tags
 * and excessive nesting. Returns the tokens for the parser.
 */
export function checkTokens(text: string): Result<readonly string[], DocumentError> {
  const check = new TokenCheck();
  const tokens: string[] = [];
  let type: TokenType = null;
  let end = 0;
  for (const token of new Lexer().lex(text)) {
    type = typeOf(token, type);
    const offset = end;
    end += lengthOf(type, token);
    const at = { text, offset };
    if (tokens.push(token) > TOKENS_MAX) return errorAt(at, TOO_LARGE);
    if (isUnclosed(type, token)) return errorAt(at, "has an unterminated quote");
    const rejection = check.reject(type, offset);
    if (rejection === null) continue;
    const where = { text, offset: rejection.offset ?? offset };
    return errorAt(where, rejection.sentence, rejection.isQuotable ? quotedLine(at) : "");
  }
  const rejection = check.unclosed();
  return rejection === null ? ok(tokens) : errorAt({ text, ...rejection }, rejection.sentence);
}

/** Composing many tokens is slow, and would block the node that receives the document. */
const TOKENS_MAX = 40_000;
const TOO_LARGE = `exceeds the size limit for YAML of ${TOKENS_MAX} tokens: split it, or use JSON`;

/** The lexer emits a scalar as a marker followed by its source text, which may itself look like a marker. */
function typeOf(token: string, previous: TokenType): TokenType {
  if (previous === "scalar") return "text";
  const type = CST.tokenType(token);
  return isReference(type, token) ? "reference" : type;
}

const lengthOf = (type: TokenType, token: string): number =>
  WITHOUT_LENGTH.has(type) ? 0 : token.length;

/** An anchor or alias with a plain name. `*.csv` and `&>log` are valid too, but meant as text. */
const isReference = (type: TokenType, token: string): boolean =>
  (type === "anchor" || type === "alias") && /^.[\p{L}\p{N}_][\p{L}\p{N}_.-]*$/u.test(token);

function isUnclosed(type: TokenType, token: string): boolean {
  if (type === "double-quoted-scalar") return !/(?<!\\)(?:\\\\)*"$/.test(token.slice(1));
  if (type !== "single-quoted-scalar") return false;
  let count = 0;
  while (count < token.length - 1 && token.at(-1 - count) === "'") count += 1;
  return count % 2 === 0;
}

type TokenType = ReturnType<typeof CST.tokenType> | "text" | "reference";

type Rejection = {
  readonly sentence: string;
  readonly offset?: number;
  readonly isQuotable?: true;
};

const WITHOUT_LENGTH: ReadonlySet<TokenType> = new Set(["doc-mode", "flow-error-end", "scalar"]);
const BLANK: ReadonlySet<TokenType> = new Set([
  ...(["doc-mode", "byte-order-mark", "space", "newline", "comment"] as const),
]);

const UNSUPPORTED: ReadonlyMap<TokenType, string> = new Map([
  ["anchor", "starts a value with &, which marks an anchor: quote it"],
  ["alias", "starts a value with *, which marks an alias: quote it"],
  ["tag", "starts a value with ! (tags are not supported): quote it"],
  ["explicit-key-ind", "has a complex key (? …)"],
  ["directive-line", "starts with % (directives are not supported): remove it"],
]);

class TokenCheck {
  readonly #brackets: { readonly offset: number; readonly type: TokenType }[] = [];
  /** What opened a level on this line without a bracket. */
  #levels = 0;
  #hasContent = false;
  /** The offset at which the first document ended. */
  #endedAt: number | null = null;

  reject(type: TokenType, offset: number): Rejection | null {
    if (type === "newline") this.#levels = 0;
    if (type === "doc-start" || type === "doc-end") {
      if (this.#hasContent) this.#endedAt ??= offset;
      return null;
    }
    if (BLANK.has(type)) return null;
    this.#hasContent = true;
    if (this.#endedAt !== null) {
      const sentence = "starts a second document: write one job per file";
      return { sentence, offset: this.#endedAt };
    }
    const sentence = UNSUPPORTED.get(type);
    if (sentence === undefined) return this.#nest(type, offset);
    return this.#brackets.length === 0 ? { sentence, isQuotable: true } : { sentence };
  }

  /** The innermost bracket that is still open. */
  unclosed(): { readonly sentence: string; readonly offset: number } | null {
    const bracket = this.#brackets.at(-1);
    if (bracket === undefined) return null;
    const [open, close] = bracket.type === "flow-map-start" ? ["{", "}"] : ["[", "]"];
    const sentence = `has an unclosed ${open}: add ${close}, or indent the lines that follow`;
    return { sentence, offset: bracket.offset };
  }

  #nest(type: TokenType, offset: number): Rejection | null {
    if (type === "flow-error-end") return this.unclosed();
    if (type === "flow-map-start" || type === "flow-seq-start") {
      this.#brackets.push({ offset, type });
    } else if (type === "flow-map-end" || type === "flow-seq-end") this.#brackets.pop();
    else if (type === "seq-item-ind" || type === "map-value-ind") {
      if (this.#brackets.length === 0) this.#levels += 1;
    }
    const isDeep = this.#brackets.length > DEPTH_MAX || this.#levels > DEPTH_MAX;
    return isDeep ? { sentence: TOO_DEEP } : null;
  }
}
