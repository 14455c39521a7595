import { Text } from "ink";
import { memo } from "react";
import type { Tone } from "../engine/ui/view/format.ts";
import type { Line, Span } from "../engine/ui/view/line.ts";

type Props = { readonly lines: readonly Line[]; readonly useColor: boolean };

/** Draws a frame of `engine/ui/view` as one `<Text>` per row (ADR-0027). */
export function Screen({ lines, useColor }: Props) {
  return lines.map((line, row) => (
    // biome-ignore lint/suspicious/noArrayIndexKey: a row is identified by its position.
    <Row key={row} text={line.map((span) => styled(span, useColor)).join("")} />
  ));
}

/** Always one line high: Ink would wrap a row that it measures too wide, and drop an empty one. */
const Row = memo(({ text }: { readonly text: string }) => (
  <Text wrap="truncate-end">{text.trimEnd() || " "}</Text>
));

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
 * Uses SGR codes rather than the props of `<Text>`. Those go through chalk, whose own detection
 * ignores `--color` and can also turn off the inverse video that marks the selected row.
 */
function styled({ text, tone, bold, inverse }: Span, useColor: boolean): string {
  const codes = [
    bold === true ? BOLD : null,
    tone === "muted" ? DIM : null,
    inverse === true ? INVERSE : null,
    useColor ? COLORS[tone] : null,
  ].filter((code) => code !== null);
  return codes.length === 0 ? text : `\u001b[${codes.join(";")}m${text}\u001b[0m`;
}
