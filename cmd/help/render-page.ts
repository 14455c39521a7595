import { parseMarkdown } from "../../engine/lib/text/markdown.ts";

type Terminal = {
  readonly columns: number;
  /** Replaces `nl` in a line with the name that the program was started by. */
  readonly asTyped: (line: string) => string;
};

/** Table columns are wrapped to fit the terminal, but never made narrower than this. */
const COLUMN_WIDTH_MIN = 20;
const GAP = "  ";

/** Renders a page of the manual as plain text, with aligned tables and indented code. */
export function renderPage(markdown: string, { columns, asTyped }: Terminal): string {
  const parts = parseMarkdown(markdown).map(({ block, source }) => {
    const gap = source.slice(source.trimEnd().length);
    if (block.kind === "table") return tableLines(block.rows, columns).join("\n") + gap;
    const isFenced = block.kind === "code" && source.startsWith("```");
    if (!isFenced) return source.split("\n").map(plain).join("\n");
    const lines = block.text.split("\n").map((line) => `  ${asTyped(line)}`.trimEnd());
    return lines.join("\n") + gap;
  });
  return `${parts.join("").trimEnd()}\n`;
}

const plain = (line: string): string =>
  line.replace(/^#+ /, "").replace(/\[([^\]]+)\]\([^)]+\)/g, "$1");

function tableLines(table: readonly (readonly string[])[], columns: number): readonly string[] {
  const rows = table.map((cells) => cells.map(plain));
  const widths = columnWidths(rows, columns);
  return rows.flatMap((cells) => {
    const wrapped = widths.map((width, at) => Bun.wrapAnsi(cells[at] ?? "", width).split("\n"));
    const height = Math.max(...wrapped.map((parts) => parts.length));
    return Array.from({ length: height }, (_, line) =>
      widths
        .map((width, at) => GAP + (wrapped[at]?.[line] ?? "").padEnd(width))
        .join("")
        .trimEnd(),
    );
  });
}

/** Narrows the widest column until the table fits, but not below its longest word. */
function columnWidths(rows: readonly (readonly string[])[], columns: number): readonly number[] {
  const cells = (rows[0] ?? []).map((_, at) => rows.map((row) => row[at] ?? ""));
  const longest = (texts: readonly string[]) => Math.max(...texts.map((text) => text.length));
  const widths = cells.map(longest);
  const floors = cells.map((column) =>
    Math.max(COLUMN_WIDTH_MIN, longest(column.join(" ").split(" "))),
  );
  const total = widths.reduce((sum, width) => sum + GAP.length + width, 0);
  for (let excess = total - columns; excess > 0; excess--) {
    const narrowable = widths.map((width, at) => (width > (floors[at] ?? 0) ? width : 0));
    const widest = Math.max(0, ...narrowable);
    if (widest === 0) break;
    widths[narrowable.lastIndexOf(widest)] = widest - 1;
  }
  return widths;
}
