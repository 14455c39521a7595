import { cellWidth, lengthWithin, type Tone } from "../format.ts";
import { cutLine, type Line, lineText, type Span, span } from "../line.ts";
import { styledChunks } from "./output-text.ts";

/** Maps terminal colours to tones. */
const TONES: Readonly<Record<string, Tone>> = {
  black: "muted",
  red: "error",
  green: "ok",
  yellow: "warn",
  blue: "accent",
  magenta: "accent",
  cyan: "live",
};

const TAB_CELLS = 8;

/**
 * Converts an output line to coloured spans. Tabs are replaced, as their width is unpredictable.
 */
export function logText(text: string): Line {
  let cells = 0;
  return styledChunks(text).map((chunk) => {
    const words = chunk.text.replace(/[^\t]+|\t/g, (part) => {
      const expanded = part === "\t" ? " ".repeat(TAB_CELLS - (cells % TAB_CELLS)) : part;
      cells += cellWidth(expanded);
      return expanded;
    });
    return { ...span(words, TONES[chunk.color] ?? "plain"), bold: chunk.isBold };
  });
}

/** Highlights every occurrence of `wanted` in the line. */
export function pointedOut(line: Line, wanted: string): Line {
  const text = lineText(line);
  const lower = text.toLowerCase();
  // Lower-casing changes the length of some letters, which would make the offsets wrong.
  if (wanted === "" || lower.length !== text.length) return line;
  const parts: Span[] = [];
  let from = 0;
  for (let at = lower.indexOf(wanted); at >= 0; at = lower.indexOf(wanted, from)) {
    const to = at + wanted.length;
    parts.push(...sliceLine(line, from, at), {
      ...span(text.slice(at, to), "accent"),
      inverse: true,
    });
    from = to;
  }
  return [...parts, ...sliceLine(line, from, text.length)];
}

function sliceLine(line: Line, from: number, to: number): Line {
  let at = 0;
  return line.flatMap((part) => {
    const text = part.text.slice(Math.max(0, from - at), Math.max(0, to - at));
    at += part.text.length;
    return text === "" ? [] : [{ ...part, text }];
  });
}

/** Wraps a line, up to the number of available rows; the last row is then truncated. */
export function wrapped(
  line: Line,
  { width, rows }: { readonly width: number; readonly rows: number },
): readonly Line[] {
  const visible: Line[] = [];
  let rest = line;
  while (visible.length < rows - 1 && cellWidth(lineText(rest)) > width) {
    const length = lengthWithin(lineText(rest), width);
    visible.push(sliceLine(rest, 0, length));
    rest = sliceLine(rest, length, Number.POSITIVE_INFINITY);
  }
  return [...visible, cutLine(rest, width)];
}
