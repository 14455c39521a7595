import { versioned } from "../../engine/records/versioned.ts";
import { TO_PRINT_CRONTAB, TO_PRINT_CSV } from "../cli/alternatives.ts";
import type { FormatArgs } from "../cli/args.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { cut } from "./cut.ts";
import { displayLine, nameBytes } from "./display-line.ts";
import { yamlText } from "./yaml-text.ts";

export type Column<Row> = {
  readonly title: string;
  readonly value: (row: Row) => string;
  /** Shown only with `-o wide`. */
  readonly isWide?: boolean;
  readonly alignRight?: boolean;
  /** Truncated first on a narrow terminal, so that later columns stay visible. */
  readonly shrinks?: boolean;
};

export type Printing<Row> = {
  readonly columns: readonly Column<Row>[];
  /** The fields of json, jsonl and yaml, which have stable names. By default, the row itself. */
  readonly data?: (row: Row) => object;
  readonly name: (row: Row) => string;
};

/** A column of numbers or durations, which is aligned to the right. */
export const numeric = <Row>(title: string, value: (row: Row) => string): Column<Row> => ({
  title,
  value,
  alignRight: true,
});

export const FORMATS = ["table", "wide", "json", "jsonl", "yaml", "name"] as const;
export type Format = (typeof FORMATS)[number];

export const isJsonFormat = (format: string | null): boolean =>
  format === "json" || format === "jsonl";

export function outputFormat(args: FormatArgs): Format {
  if (args.quiet) return "name";
  const wanted = args.output ?? "table";
  const known = FORMATS.find((format) => format === wanted);
  if (known === undefined) {
    const hint = FOREIGN_FORMATS.get(wanted) ?? `one of: ${FORMATS.join(", ")}`;
    throw new UsageError(`unknown output format "${wanted}"`, hint);
  }
  return known;
}

const FOREIGN_FORMATS: ReadonlyMap<string, string> = new Map([
  ["csv", TO_PRINT_CSV],
  ["cron", TO_PRINT_CRONTAB],
  ["crontab", TO_PRINT_CRONTAB],
]);

export const isForPeople = (format: Format): boolean => format === "table" || format === "wide";

/** Prints a list in the requested format. An empty list is a result, not an error. */
export function printRows<Row>(
  rows: readonly Row[],
  printing: Printing<Row>,
  { args, world }: CommandContext<FormatArgs>,
): void {
  const list = new PrintedList(printing, outputFormat(args), world);
  list.add(rows);
  list.end();
}

/** Prints a list incrementally, without holding it in memory. */
export class PrintedList<Row> {
  readonly #printing: Printing<Row>;
  readonly #format: Format;
  readonly #world: World;
  readonly #table: PrintedTable<Row> | null;
  #isEmpty = true;

  constructor(printing: Printing<Row>, format: Format, world: World) {
    this.#printing = printing;
    this.#format = format;
    this.#world = world;
    const columns = printing.columns.filter(({ isWide }) => format === "wide" || isWide !== true);
    this.#table = isForPeople(format) ? new PrintedTable(columns, world) : null;
  }

  add(rows: readonly Row[]): void {
    if (rows.length === 0) return;
    if (this.#table === null) this.#world.out(this.#text(rows));
    else this.#table.add(rows);
    this.#isEmpty = false;
  }

  /** Prints the end of the list. */
  end(): void {
    if (this.#isEmpty) this.#table?.add([]);
    if (this.#format === "json") this.#world.out(this.#isEmpty ? "[]\n" : "\n]\n");
    if (this.#format === "yaml" && this.#isEmpty) this.#world.out("[]\n");
  }

  #text(rows: readonly Row[]): string | Buffer {
    const { data, name } = this.#printing;
    if (this.#format === "name") {
      const { outIsTerminal } = this.#world;
      return Buffer.concat(rows.map((row) => nameBytes(name(row), "\n", outIsTerminal)));
    }
    const records = rows.map((row) => versioned(data?.(row) ?? (row as object)));
    if (this.#format === "yaml") return yamlText(records);
    if (this.#format === "jsonl") return records.map((one) => `${JSON.stringify(one)}\n`).join("");
    // Strip this page's brackets: one pair encloses the whole list.
    const items = JSON.stringify(records, null, 2).slice("[\n".length, -"\n]".length);
    return `${this.#isEmpty ? "[" : ","}\n${items}`;
  }
}

/** One record with the same formats; the table is a list of fields. */
export function printRecord(
  record: {
    readonly fields: readonly (readonly [string, string])[];
    readonly data: object;
    readonly name: string;
  },
  { args, world }: CommandContext<FormatArgs>,
): void {
  const format = outputFormat(args);
  const data = versioned(record.data);
  if (format === "json") world.out(`${JSON.stringify(data, null, 2)}\n`);
  else if (format === "jsonl") world.out(`${JSON.stringify(data)}\n`);
  else if (format === "yaml") world.out(yamlText(data));
  else if (format === "name") world.out(nameBytes(record.name, "\n", world.outIsTerminal));
  else {
    const width = Math.max(...record.fields.map(([label]) => label.length));
    for (const [label, value] of record.fields) {
      world.out(`${label.padEnd(width)}  ${displayLine(value, world.outIsTerminal)}\n`);
    }
  }
}

/** The minimum width of a truncated column. */
const NARROWEST = 8;

/** Prints a table incrementally. A page that needs wider columns widens them from there on. */
class PrintedTable<Row> {
  readonly #columns: readonly Column<Row>[];
  readonly #world: World;
  #widths: readonly number[];

  constructor(columns: readonly Column<Row>[], world: World) {
    this.#columns = columns;
    this.#world = world;
    this.#widths = [];
  }

  add(rows: readonly Row[]): void {
    const titles = this.#columns.map(({ title }) => title);
    const { outIsTerminal } = this.#world;
    const cells = rows.map((row) =>
      this.#columns.map(({ value }) => displayLine(value(row), outIsTerminal)),
    );
    const lines = this.#widths.length === 0 ? [titles, ...cells] : cells;
    this.#widths = titles.map((_, at) =>
      lines.reduce(
        (width, line) => Math.max(width, Bun.stringWidth(line[at] ?? "")),
        this.#widths[at] ?? 0,
      ),
    );
    this.#draw(lines);
  }

  #draw(lines: readonly (readonly string[])[]): void {
    const { columns: terminalWidth, outIsTerminal } = this.#world;
    const widths = [...this.#widths];
    const excess = widths.reduce((sum, width) => sum + width + 2, -2) - terminalWidth;
    const narrow = this.#columns.findIndex(({ shrinks }) => shrinks === true);
    const left = (widths[narrow] ?? 0) - Math.max(0, excess);
    if (outIsTerminal && left >= NARROWEST) widths[narrow] = left;
    const fitted = (cell: string, at: number) =>
      at === narrow ? cut(cell, widths[at] ?? 0) : cell;
    const texts = lines.map((line) =>
      line
        .map((cell, at) =>
          pad(fitted(cell, at), widths[at] ?? 0, this.#columns[at]?.alignRight === true),
        )
        .join("  ")
        .trimEnd(),
    );
    this.#world.out(
      texts.map((text) => `${outIsTerminal ? cut(text, terminalWidth) : text}\n`).join(""),
    );
  }
}

function pad(cell: string, width: number, alignRight: boolean): string {
  const blank = " ".repeat(Math.max(0, width - Bun.stringWidth(cell)));
  return alignRight ? blank + cell : cell + blank;
}
