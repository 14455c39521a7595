import type { Tone } from "./format.ts";
import type { Span } from "./line.ts";

/** SGR codes of the standard palette, so that the terminal's theme applies. */
const COLORS: Readonly<Record<Tone, number | null>> = {
  plain: null,
  muted: null,
  ok: 32,
  live: 36,
  warn: 33,
  error: 31,
  accent: 34,
};
const [BOLD, DIM, INVERSE] = [1, 2, 7];

/**
 * Uses SGR codes rather than the props of Ink's `<Text>`. Those go through chalk, whose own detection
 * ignores `--color` and can also turn off the inverse video that marks the selected row.
 */
export function styled({ text, tone, bold, inverse }: Span, useColor: boolean): string {
  const codes = [
    bold === true ? BOLD : null,
    tone === "muted" ? DIM : null,
    inverse === true ? INVERSE : null,
    useColor ? COLORS[tone] : null,
  ].filter((code) => code !== null);
  return codes.length === 0 ? text : `\u001b[${codes.join(";")}m${text}\u001b[0m`;
}
