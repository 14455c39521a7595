import { formatBytes } from "../../lib/text/format-bytes.ts";
import { cellWidth } from "./cell-width.ts";

/** Formatting shared by the terminal and the dashboard, so that they agree. */

/** 48213 → "48,213". */
export function formatCount(value: number): string {
  return String(Math.trunc(value)).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** "1 job", "4,812 jobs". */
export const counted = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? "" : "s"}`;

/** Milliseconds as a clock: 00:42, 12:05, 1:02:03, 2d04h. */
export function formatClock(millis: number): string {
  const seconds = Math.max(0, Math.floor(millis / 1000));
  const hours = Math.floor(seconds / 3600);
  if (hours >= 48) return `${Math.floor(hours / 24)}d${two(hours % 24)}h`;
  const clock = `${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
  return hours > 0 ? `${hours}:${clock}` : clock;
}

/** Milliseconds in the largest whole unit: 42s, 12m, 3h, 5d. */
export function formatAge(millis: number): string {
  const seconds = Math.max(0, Math.floor(millis / 1000));
  if (seconds < 60) return `${seconds}s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)}m`;
  return seconds < 86_400 ? `${Math.floor(seconds / 3_600)}h` : `${Math.floor(seconds / 86_400)}d`;
}

export { formatBytes };

/** Wall-clock time of day, UTC. */
export function formatTimeOfDay(unixMillis: number): string {
  const seconds = Math.floor(unixMillis / 1000) % 86_400;
  return `${two(Math.floor(seconds / 3600))}:${two(Math.floor(seconds / 60) % 60)}:${two(seconds % 60)}`;
}

/** A semantic style. Each renderer maps it to its own palette. */
export type Tone = "plain" | "muted" | "ok" | "live" | "warn" | "error" | "accent";

/** The symbol of a state, and its colour. */
export type Mark = { readonly glyph: string; readonly tone: Tone };

const two = (value: number): string => String(value).padStart(2, "0");

export { cellWidth };

/** Truncates with an ellipsis, or pads, to exactly `cells`. */
export function fit(text: string, cells: number): string {
  if (cells <= 0) return "";
  const width = cellWidth(text);
  if (width <= cells) return text + " ".repeat(cells - width);
  const kept = text.slice(0, lengthWithin(text, cells - 1));
  return `${kept}…${" ".repeat(cells - cellWidth(kept) - 1)}`;
}

/** Like `fit`, but keeps the end of an ASCII name, where numbered names differ. */
export const fitEnd = (name: string, cells: number): string =>
  fit(name.length <= cells ? name : `…${name.slice(name.length - cells + 1)}`, cells);

export const fitRight = (text: string, cells: number): string => {
  const width = cellWidth(text);
  return width <= cells ? " ".repeat(cells - width) + text : fit(text, cells);
};

let segmenter: Intl.Segmenter | undefined;

/** What a terminal draws as one character, such as an emoji with its skin tone. */
export function graphemes(text: string): Iterable<string> {
  // Creating a segmenter takes milliseconds, and most text is ASCII.
  if (/^\p{ASCII}*$/u.test(text)) return text;
  segmenter ??= new Intl.Segmenter();
  return Iterator.from(segmenter.segment(text)).map(({ segment }) => segment);
}

/** Length of the longest prefix that fits in the given number of cells. */
export function lengthWithin(text: string, cells: number): number {
  let [length, used] = [0, 0];
  for (const character of graphemes(text)) {
    used += cellWidth(character);
    if (used > cells) break;
    length += character.length;
  }
  return length;
}
