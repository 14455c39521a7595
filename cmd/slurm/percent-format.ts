import { unsupported } from "./slurm-options.ts";

export type FormatColumn<Row> = readonly [title: string, value: (row: Row) => string];

/**
 * Reads the `--format` of `squeue` and `sinfo`. In `%[.][WIDTH]LETTER`, a value is cut to the width,
 * and the dot aligns it to the right.
 */
export function parseFormat<Row>(
  format: string,
  columns: Readonly<Record<string, FormatColumn<Row>>>,
): readonly FormatColumn<Row>[] {
  return format.split(/(%\.?\d{0,4}(?:all|.)?)/s).map((part, at): FormatColumn<Row> => {
    if (at % 2 === 0) return [part, () => part];
    const [, dot, digits, letter = ""] = /^%(\.?)(\d*)(.*)$/s.exec(part) ?? [];
    const column = columns[letter];
    if (column === undefined) {
      throw unsupported(`the format ${part}`, `use %${Object.keys(columns).join(" %")}`);
    }
    const width = Number(digits);
    if (width === 0) return column;
    const fit = (text: string): string =>
      dot === "" ? text.slice(0, width).padEnd(width) : text.slice(0, width).padStart(width);
    return [fit(column[0]), (row) => fit(column[1](row))];
  });
}

export function formatRows<Row>(
  columns: readonly FormatColumn<Row>[],
  rows: readonly Row[],
  hasHeader: boolean,
): string {
  const lines = rows.map((row) => columns.map(([, value]) => value(row)).join(""));
  if (hasHeader) lines.unshift(columns.map(([title]) => title).join(""));
  return lines.map((line) => `${line}\n`).join("");
}
