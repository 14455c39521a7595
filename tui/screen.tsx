import { Text } from "ink";
import { memo } from "react";
import type { Line } from "../engine/ui/view/line.ts";
import { styled } from "../engine/ui/view/styled.ts";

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
