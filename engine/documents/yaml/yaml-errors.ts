import type { Result } from "../../lib/result.ts";
import { type DocumentError, errorAt, TOO_DEEP } from "../document-error.ts";
import { oddQuote, oddSpace } from "../odd-characters.ts";
import { quotedLine } from "../quoted-line.ts";
import { type ParseError, parseYaml, UNDERINDENTED } from "./yaml-events.ts";

type Position = { readonly text: string; readonly offset: number };
type Rejected = Result<never, DocumentError>;

/** The characters that have a meaning in YAML which the author is unlikely to intend. */
export const UNQUOTED = {
  "&": "starts a value with &, which marks an anchor: quote it",
  "*": "starts a value with *, which marks an alias: quote it",
  "!": "starts a value with ! (tags are not supported): quote it",
  "?": "has a complex key (? …): remove the ?, or quote the value",
  "%": "starts with % (directives are not supported): remove it",
} as const;

/** Translates a parser error to its likely cause, worded for the document's author. */
export function explainYaml(error: ParseError): Rejected {
  const { text, offset, reason } = error;
  if (reason.startsWith("nesting exceeded")) return errorAt(error, TOO_DEEP);
  const unclosed = findUnclosed(error);
  if (unclosed !== null) return unclosed;
  const [before, after] = splitLine(error);
  const line = `${before.slice(-CONTEXT_LENGTH)}\0${after.slice(0, CONTEXT_LENGTH)}`;
  const cause = CAUSES.find((one) => one.reason?.test(reason) !== false && one.line.test(line));
  const at = cause?.isEarlier ? endOfPrevious({ text, offset: offset - before.length }) : error;
  const typed = findOddCharacter(at) ?? findOddCharacter(error);
  if (typed !== null) return typed;
  if (cause === undefined) {
    return errorAt(at, `cannot be parsed (${reason}): check its indentation, or quote the value`);
  }
  return errorAt(at, cause.sentence, cause.isQuotable ? quotedValue(at) : "");
}

/** The document parsed as a single string, because no keys and values were recognized. */
export const noFields = (text: string, offset: number): Rejected =>
  findOddCharacter({ text, offset }) ?? errorAt({ text, offset }, NO_FIELD, "run: echo hello");

/** Like `quotedLine`, but empty inside brackets, where only a part of the line needs quotes. */
export function quotedValue(at: Position): string {
  const [before] = splitLine(at);
  return openBracket(before) === undefined ? quotedLine(at) : "";
}

/** The parser reports where it gave up. The author needs the quote or bracket that is open there. */
function findUnclosed({ text, offset, reason }: ParseError): Rejected | null {
  const read = text.slice(0, offset).trimEnd();
  const shorter = reason === UNDERINDENTED ? parseYaml(read) : null;
  const cause = shorter === null || shorter.ok ? reason : shorter.error.reason;
  if (/within a \w+ quoted/.test(cause)) {
    const start = cause.includes("single")
      ? read.replaceAll("''", "  ").lastIndexOf("'")
      : read.replace(/\\[\\"]/g, "  ").lastIndexOf('"');
    return errorAt({ text, offset: start }, "has an unterminated quote");
  }
  if (!cause.includes("within a flow") && cause !== UNDERINDENTED) return null;
  const start = openBracket(read) ?? offset;
  const pair = text[start] === "{" ? "{: add }" : "[: add ]";
  return errorAt(
    { text, offset: start },
    `has an unclosed ${pair}, or indent the lines that follow`,
  );
}

/** The offset of the innermost bracket that is open at the end of the text. */
function openBracket(text: string): number | undefined {
  const open: number[] = [];
  for (const { 0: token, index } of text.matchAll(BRACKET_OR_TEXT)) {
    if (token === "[" || token === "{") open.push(index);
    else if (token === "]" || token === "}") open.pop();
  }
  return open.at(-1);
}

const BRACKET_OR_TEXT = /[[\]{}]|(?<![^\s,:[{])(?:"(?:\\.|[^"\\\n])*"|'[^'\n]*')|(?<!\S)#.*/g;

/** The line before the offset, and from it. */
function splitLine({ text, offset }: Position): readonly [string, string] {
  const before = text.slice(0, offset);
  const [after = ""] = text.slice(offset).split("\n", 1);
  return [before.slice(before.lastIndexOf("\n") + 1), after];
}

const endOfPrevious = ({ text, offset }: Position): Position => ({
  text,
  offset: text.slice(0, offset).trimEnd().length,
});

/** Detects look-alike characters and leftovers from copying the text. */
function findOddCharacter(at: Position): Rejected | null {
  const line = splitLine(at).join("");
  if (/^\s*(?:```|~~~)/.test(line)) return errorAt(at, "is a Markdown code fence: remove it");
  if (/^\s*\/[/*]/.test(line)) return errorAt(at, "has a comment that does not start with #");
  const quote = line.split(/[\s:[{,]+/).find((word) => oddQuote(word) !== null);
  const odd = oddSpace(line) ?? oddQuote(quote ?? "");
  return odd === null ? null : errorAt(at, odd);
}

export const EXTRA_TEXT = "has extra text after the value: quote the whole value";
const NO_FIELD = 'is not a field: write "name: value", with a space after the colon';

/** How much of a line, on each side of the error, the patterns see. It bounds their time. */
const CONTEXT_LENGTH = 200;

type Cause = {
  readonly reason?: RegExp;
  /** What the line looks like, with a NUL at the position of the error. */
  readonly line: RegExp;
  readonly sentence: string;
  /** The fix is to quote the value, so the quoted line is suggested. */
  readonly isQuotable?: true;
  /** The error is on the line before, which the parser has joined with this one. */
  readonly isEarlier?: true;
};

const ANY = /^/;

/** The first match wins. */
const CAUSES: readonly Cause[] = [
  { reason: /directive/, line: ANY, sentence: UNQUOTED["%"] },
  { reason: /\btag\b/, line: ANY, sentence: UNQUOTED["!"], isQuotable: true },
  { reason: /anchor|properties/, line: ANY, sentence: UNQUOTED["&"], isQuotable: true },
  { line: /(?:^|[-:]\s|[,[{])\s*\*\S*\s*\0/, sentence: UNQUOTED["*"], isQuotable: true },
  {
    reason: /escape|hexadecimal|code point/,
    line: ANY,
    sentence: "has an invalid \\ escape in double quotes: use single quotes, or write \\\\",
  },
  { line: /^[ \0-]*\t/, sentence: "is indented with a tab: use spaces" },
  { reason: /multiline key/, line: ANY, sentence: NO_FIELD, isEarlier: true },
  { reason: /expected ':'|whitespace character/, line: ANY, sentence: NO_FIELD },
  { line: /\S\0#/, sentence: "needs a space before #, or quotes around the value" },
  {
    line: /(?:^|[-:]\s|[,[{])\s*\0[@`%,]|(?::\s|[,[{])\s*\0[-?|>]/,
    sentence: "starts a value with a character that must be quoted",
    isQuotable: true,
  },
  { line: /\0[\]}]/, sentence: "has an unmatched closing bracket" },
  {
    reason: /missed comma/,
    line: /[^\s"'\]}]\0[[{]/,
    sentence: "has a bracket inside a value: quote the value",
  },
  { reason: /missed comma/, line: /\0:/, sentence: "is missing a comma between two values" },
  { reason: /missed comma/, line: ANY, sentence: "needs a comma before it" },
  {
    reason: /line break is expected|chomping|indentation width/,
    line: ANY,
    sentence: "has text after | or >: start it on the next line, or quote the whole value",
  },
  {
    line: /:\s.*\0:/,
    sentence: 'has ": " inside a value: quote the whole value',
    isQuotable: true,
  },
  {
    reason: /end of the stream/,
    line: /\0:/,
    sentence: NO_FIELD,
    isEarlier: true,
  },
  {
    line: /\0:/,
    sentence:
      "is followed by a line that is indented further: fields must start in the same column",
    isEarlier: true,
  },
  { line: /^\s*\0/, sentence: "is not aligned with the other lines of its block" },
  {
    line: /["'\]}]\s*\0/,
    sentence: EXTRA_TEXT,
    isQuotable: true,
  },
];
