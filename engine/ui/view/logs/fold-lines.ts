import { cleanLine } from "../../../lib/text/clean-text.ts";
import { cellWidth, graphemes } from "../format.ts";

const INDENT = "    ";

/** Breaks lines into rows of at most `width` cells, after a space if one is near. Nothing is cut. */
export const foldLines = (lines: readonly string[], width: number): readonly string[] =>
  lines.flatMap((line) => fold(cleanLine(line).replaceAll("\t", " "), width));

function fold(line: string, width: number): readonly string[] {
  const rows: string[] = [];
  let [row, cells] = ["", 0];
  for (const character of graphemes(line)) {
    const next = cellWidth(character);
    if (cells + next > width) {
      const afterSpace = row.lastIndexOf(" ") + 1;
      const end = afterSpace > row.length / 2 ? afterSpace : row.length;
      rows.push(row.slice(0, end));
      row = INDENT + row.slice(end);
      cells = cellWidth(row);
    }
    row += character;
    cells += next;
  }
  return [...rows, row];
}
