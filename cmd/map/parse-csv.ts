import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";

export type Row = {
  readonly values: readonly string[];
  /** Where the row starts in the input, from 1. */
  readonly line: number;
};

type Options = { readonly separator: string | null; readonly hasHeader: boolean };

const LINE_END = /\r\n?|\n/g;
/** A first line with which Excel declares the separator. */
const DECLARATION = /^sep=(.)(?:\r\n?|\n)/;

/**
 * The records of RFC 4180, with any line ends. Spaces around a value count only inside quotes. Blank
 * lines are left out.
 */
export function* parseCsv(text: string, options: Options): Generator<Row> {
  const [declaration = "", declared] = DECLARATION.exec(text) ?? [];
  const separator = options.separator ?? declared ?? defaultSeparator(text, options);
  let line = declaration === "" ? 1 : 2;
  let values: string[] = [];
  for (let start = declaration.length, at = start; start < text.length;) {
    const { value, end } = readField(text, { at, separator, line });
    values.push(value);
    at = end + (text.startsWith("\r\n", end) ? 2 : 1);
    if (text[end] === separator) continue;
    if (/[^ ]/.test(text.slice(start, end))) yield nonEmpty({ values, line });
    line += text.slice(start, at).match(LINE_END)?.length ?? 0;
    values = [];
    start = at;
  }
}

/**
 * A file with another separator would be read as one column, or split at its decimal commas. Only a
 * header is sure to show the separator, because a value can contain any character.
 */
function defaultSeparator(text: string, { hasHeader }: Options): string {
  const [first = ""] = /[^\r\n]+/.exec(text.slice(0, 65_536).replace(/"[^"]*"/g, "x")) ?? [];
  const count = (character: string): number => first.split(character).length - 1;
  const other = [";", "\t", "|"].find((one) => count(one) >= Math.max(1, count(",")));
  if (other === undefined) return ",";
  if (hasHeader && count(",") === 0) return other;
  const written = `'${other.replace("\t", "\\t")}'`;
  throw invalid(
    `the first row of standard input seems to be separated by ${written}, not by commas`,
    `add --colsep ${written}, or --colsep , if that is part of a value`,
  );
}

type Position = { readonly at: number; readonly separator: string; readonly line: number };

/** `end` is the position of the separator or line end that follows the value. */
function readField(text: string, position: Position): { value: string; end: number } {
  const { at, separator, line } = position;
  const end = fieldEnd(text, at, separator);
  const plain = text.slice(at, end).trim();
  if (!plain.startsWith('"')) return { value: plain, end };
  const open = text.indexOf('"', at);
  let close = text.indexOf('"', open + 1);
  while (close >= 0 && text[close + 1] === '"') close = text.indexOf('"', close + 2);
  const after = fieldEnd(text, close + 1, separator);
  if (close >= 0 && text.slice(close + 1, after).trim() === "") {
    return { value: text.slice(open + 1, close).replaceAll('""', '"'), end: after };
  }
  const problem = close < 0 ? "a quote that is never closed" : "text after a closing quote";
  throw invalid(
    `the row at line ${line} of standard input has ${problem}`,
    'quote the whole value, and double the quotes in it: "a ""b"" c"',
  );
}

function fieldEnd(text: string, from: number, separator: string): number {
  let end = from;
  while (end < text.length && text[end] !== separator && !"\r\n".includes(text.charAt(end))) end++;
  return end;
}

/** A row of empty values may be an item, or the padding that spreadsheets export. */
function nonEmpty(row: Row): Row {
  if (row.values.some((one) => one !== "")) return row;
  throw invalid(
    `the row at line ${row.line} of standard input has only empty values`,
    `give it a value, or remove such rows: grep -v '^[,;|"[:space:]]*$' FILE | nl map --csv`,
  );
}

const invalid = (problem: string, hint: string): NlFailure =>
  nlFailure("invalid_argument", problem, hint);
