import { escapeControls } from "../../engine/lib/text/clean-text.ts";
import { type Line, lineText } from "../../engine/ui/view/line.ts";
import { styled } from "../../engine/ui/view/styled.ts";
import type { World } from "../cli/world.ts";

/** Prints lines of styled text, in colour on a terminal that wants it. */
export function printLines(lines: readonly Line[], world: World): void {
  const text = lines.map(
    (line) => `${(world.useColor ? coloured(line) : lineText(line)).trimEnd()}\n`,
  );
  // Bytes, because `World` would escape the colour codes in a string.
  world.out(world.useColor ? Buffer.from(text.join("")) : text.join(""));
}

const coloured = (line: Line): string =>
  line.map((part) => styled({ ...part, text: escapeControls(part.text) }, true)).join("");
