import { cleanLine } from "../../../lib/text/clean-text.ts";

/** A segment of a line in one style. */
export type Chunk = {
  readonly text: string;
  /** One of the eight terminal colours, or empty for the default. */
  readonly color: string;
  readonly isBold: boolean;
};

const COLORS = ["black", "red", "green", "yellow", "blue", "magenta", "cyan", "white"];

/** Matches escape sequences. Colour and bold are kept; all others are dropped. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences begin with one.
const SEQUENCE = /\u001b(?:\[([\d;:?]*)([@-~])|\][^\u0007\u001b]*(?:\u0007|\u001b\\)|[@-Z\\^_])/g;

/** Splits an output line into styled segments. */
export function styledChunks(line: string): readonly Chunk[] {
  const text = lastWritten(line).replace(/\r+$/, "");
  const chunks: Chunk[] = [];
  const style = { color: "", isBold: false };
  let from = 0;
  const push = (until: number): void => {
    if (until > from) chunks.push({ text: cleanLine(text.slice(from, until)), ...style });
  };
  for (const match of text.matchAll(SEQUENCE)) {
    push(match.index);
    from = match.index + match[0].length;
    if (match[2] === "m") applySgrCodes(style, match[1] ?? "");
  }
  push(text.length);
  return chunks;
}

export const stripStyles = (line: string): string =>
  styledChunks(line)
    .map(({ text }) => text)
    .join("");

/** Matches ignoring case and colours. `wanted` must be lower case. Most lines need no stripping. */
export const hasText = (line: string, wanted: string): boolean =>
  (isPlain(line) ? line : stripStyles(line)).toLowerCase().includes(wanted);

const isPlain = (line: string): boolean => !line.includes("\u001b") && !line.includes("\r");

/**
 * Drops text overwritten by a carriage return, as a terminal does, so that a progress bar stays one
 * short line. A trailing carriage return is kept, because it applies to the next chunk.
 */
export function lastWritten(line: string): string {
  let end = line.length;
  while (end > 0 && line[end - 1] === "\r") end -= 1;
  return end === 0 ? line : line.slice(line.lastIndexOf("\r", end - 1) + 1);
}

function applySgrCodes(style: { color: string; isBold: boolean }, codes: string): void {
  for (const code of codes.split(";").map(Number)) {
    // 38 and 48 are followed by arguments, which must not be read as codes.
    if (code === 38 || code === 48) return;
    Object.assign(style, sgrStyleChange(code));
  }
}

function sgrStyleChange(code: number): Partial<Omit<Chunk, "text">> {
  if (code === 0) return { color: "", isBold: false };
  if (code === 1 || code === 22) return { isBold: code === 1 };
  const color = COLORS[code >= 90 ? code - 90 : code - 30];
  return color === undefined && code !== 39 ? {} : { color: color ?? "" };
}
