type Terminal = {
  readonly columns: number;
  /** Replaces `nl` in a line with the name that the program was started by. */
  readonly asTyped: (line: string) => string;
};

/** The last column of a table is wrapped to the terminal, but never narrower than this. */
const LAST_COLUMN_MIN = 30;

/** Renders a page of the manual as plain text, with aligned tables and indented code. */
export function renderPage(markdown: string, { columns, asTyped }: Terminal): string {
  const lines: string[] = [];
  let table: string[][] = [];
  let isCode = false;
  for (const line of markdown.trimEnd().split("\n")) {
    if (!isCode && line.startsWith("|")) {
      table.push(cellsOf(line));
      continue;
    }
    lines.push(...tableLines(table, columns));
    table = [];
    if (line.startsWith("```")) isCode = !isCode;
    else lines.push(isCode ? `  ${asTyped(line)}`.trimEnd() : plain(line));
  }
  return `${[...lines, ...tableLines(table, columns)].join("\n")}\n`;
}

const plain = (line: string): string =>
  line.replace(/^#+ /, "").replace(/\[([^\]]+)\]\([^)]+\)/g, "$1");

const cellsOf = (line: string): string[] =>
  line
    .replace(/^\||\|$/g, "")
    .split(/(?<!\\)\|/)
    .map((cell) => plain(cell.trim()).replaceAll("\\|", "|"));

function tableLines(table: readonly (readonly string[])[], columns: number): readonly string[] {
  const rows = table.filter((cells) => !cells.every((cell) => /^:?-+:?$/.test(cell)));
  const widths = (rows[0] ?? [])
    .slice(0, -1)
    .map((_, at) => Math.max(...rows.map((cells) => cells[at]?.length ?? 0)));
  return rows.flatMap((cells) => {
    const left = `  ${widths.map((width, at) => `${(cells[at] ?? "").padEnd(width)}  `).join("")}`;
    const width = Math.max(LAST_COLUMN_MIN, columns - left.length);
    return Bun.wrapAnsi(cells.at(-1) ?? "", width)
      .split("\n")
      .map((part, at) => `${at === 0 ? left : " ".repeat(left.length)}${part}`.trimEnd());
  });
}
