import { cellWidth, fit, type Tone } from "./format.ts";
import type { View } from "./ui-state.ts";

/** A run of text in one style. Renderers map tones to colours, and may ignore them. */
export type Span = {
  readonly text: string;
  readonly tone: Tone;
  readonly bold?: boolean;
  readonly inverse?: boolean;
  /** What a click selects, from this span to the next one that has the field. */
  readonly click?: ClickTarget | null;
};

/** A row of a list, or with an empty ID a page. `list` is needed on a page with several lists. */
export type ClickTarget = { readonly id: string; readonly list?: View };

export type Size = { readonly columns: number; readonly rows: number };

/** One row of a screen. */
export type Line = readonly Span[];

export const span = (text: string, tone: Tone = "plain"): Span => ({ text, tone });
export const bold = (text: string, tone: Tone = "plain"): Span => ({ text, tone, bold: true });
export const plainLine = (text: string, tone: Tone = "plain"): Line => [span(text, tone)];
export const EMPTY_LINE: Line = [];

export const lineText = (line: Line): string => line.map(({ text }) => text).join("");

export const lineWidth = (line: Line): number =>
  line.reduce((width, { text }) => width + cellWidth(text), 0);

/** Aligns `left` and `right` to the ends of a `width`-cell line, truncating `left` if needed. */
export function spread(left: Line, right: Line, width: number): Line {
  const remaining = width - lineWidth(right);
  const kept = cutLine(left, remaining);
  return [...kept, span(" ".repeat(Math.max(0, remaining - lineWidth(kept)))), ...right];
}

/** Truncates a line to `width` cells. */
export function cutLine(line: Line, width: number): Line {
  const kept: Span[] = [];
  let remaining = width;
  for (const part of line) {
    const cells = cellWidth(part.text);
    if (cells <= remaining) {
      kept.push(part);
      remaining -= cells;
      continue;
    }
    if (remaining > 0) kept.push({ ...part, text: fit(part.text, remaining) });
    break;
  }
  return kept;
}

/** A horizontal rule of `width` cells, with optional text near each end. */
export function rule(width: number, left: Line = [], right: Line = []): Line {
  const dashes = (cells: number): Span => span("─".repeat(Math.max(0, cells)), "muted");
  const start = left.length === 0 ? [] : [dashes(2), span(" "), ...left, span(" ")];
  const end = right.length === 0 ? [] : [span(" "), ...right, span(" "), dashes(1)];
  return cutLine([...start, dashes(width - lineWidth(start) - lineWidth(end)), ...end], width);
}

export const clickable = (line: Line, click: ClickTarget): Line =>
  line.map((part, at) => (at === 0 ? { ...part, click } : part));

/** The selected row, as one bar: each colour would become a background of its own. */
export const inverted = (line: Line): Line =>
  line.map((part) => ({ ...part, tone: "plain", inverse: true }));
