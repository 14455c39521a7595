import type { YAMLError } from "yaml";
import type { Result } from "../../lib/result.ts";
import { type DocumentError, errorAt, lineAt } from "../document-error.ts";
import { oddQuote, oddSpace } from "../odd-characters.ts";
import { quotedLine } from "../quoted-line.ts";

/** Translates a parser error to its likely cause, worded for the document's author. */
export function explainYaml(text: string, error: YAMLError): Result<never, DocumentError> {
  const [offset] = error.pos;
  const at = { text, offset };
  const line = lineOf(text, offset);
  const typed = findOddCharacter(line);
  if (typed !== null) return errorAt(at, typed);
  const cause = CAUSES.find(({ code, messagePattern, line: linePattern }) => {
    if (code !== undefined && code !== error.code) return false;
    return (messagePattern?.test(error.message) ?? true) && (linePattern?.test(line) ?? true);
  });
  if (cause === undefined) return errorAt(at, `cannot be parsed: ${error.message}`);
  return errorAt(at, cause.sentence, cause.isQuotable === true ? quotedLine(at) : "");
}

/** The document parsed as a single string, because no keys and values were recognized. */
export function noFields(text: string, offset: number): Result<never, DocumentError> {
  const typed = findOddCharacter(lineOf(text, offset));
  if (typed !== null) return errorAt({ text, offset }, typed);
  return errorAt({ text, offset }, NO_FIELD, "run: echo hello");
}

const lineOf = (text: string, offset: number): string =>
  text.split("\n")[lineAt(text, offset) - 1] ?? "";

/** Detects look-alike characters and leftovers from copying the text. */
function findOddCharacter(line: string): string | null {
  if (/^\s*(?:```|~~~)/.test(line)) return "is a Markdown code fence: remove it";
  if (/^\s*\/[/*]/.test(line)) return "has a comment that does not start with #";
  const quote = line.split(/[\s:[{,]+/).find((word) => oddQuote(word) !== null);
  return oddSpace(line) ?? (quote === undefined ? null : oddQuote(quote));
}

const NO_FIELD = 'is not a field: write "name: value", with a space after the colon';

type Cause = {
  readonly code?: YAMLError["code"];
  readonly messagePattern?: RegExp;
  /** What the line looks like. */
  readonly line?: RegExp;
  readonly sentence: string;
  /** The fix is to quote the value, so the quoted line is suggested. */
  readonly isQuotable?: true;
};

/** The first match wins. */
const CAUSES: readonly Cause[] = [
  {
    code: "BLOCK_AS_IMPLICIT_KEY",
    line: /:\s.*:(?:\s|$)/,
    sentence: 'has ": " inside a value: quote the whole value',
    isQuotable: true,
  },
  {
    messagePattern: /at node end$/,
    line: /["'\]}]\s*[^\s,]/,
    sentence: "has extra text after the value: quote the whole value",
    isQuotable: true,
  },
  {
    code: "BAD_SCALAR_START",
    sentence: "starts a value with a character that must be quoted",
    isQuotable: true,
  },
  {
    code: "BAD_DQ_ESCAPE",
    sentence: "has an invalid \\ escape in double quotes: use single quotes, or write \\\\",
  },
  { code: "TAB_AS_INDENT", sentence: "is indented with a tab: use spaces" },
  { messagePattern: /^Missing closing/, sentence: "has an unterminated quote" },
  { messagePattern: /^Missing , between/, sentence: "needs a comma before it" },
  { code: "BLOCK_IN_FLOW", sentence: "is missing a comma between two values" },
  { messagePattern: /^Unexpected flow-\w+-end/, sentence: "has an unmatched closing bracket" },
  {
    messagePattern: /^Comments must/,
    sentence: "needs a space before #, or quotes around the value",
  },
  { messagePattern: /^Implicit map keys need/, sentence: NO_FIELD },
  { code: "BAD_INDENT", sentence: "is not aligned with the other lines of its block" },
  {
    code: "BLOCK_AS_IMPLICIT_KEY",
    sentence:
      "is followed by a line that is indented further: fields must start in the same column",
  },
  {
    code: "MULTILINE_IMPLICIT_KEY",
    sentence: "is not aligned with the next line: fields must start in the same column",
  },
];
