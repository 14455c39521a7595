/** Formats a Markdown table. The first row is the header. */
export function markdownTable([header = [], ...rows]: readonly (readonly string[])[]): string {
  const format = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`;
  return [format(header), `|${"---|".repeat(header.length)}\n`, ...rows.map(format)].join("");
}
