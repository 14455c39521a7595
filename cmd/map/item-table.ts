import {
  COLUMNS_MAX,
  type ItemLayout,
  joinValues,
} from "../../engine/model/job-fields/item-values.ts";
import { ITEM_BYTES_MAX, ITEMS_BLOB_BYTES_MAX } from "../../engine/model/job-fields/items-from.ts";
import { ARRAY_COUNT_MAX } from "../../engine/model/job-spec.ts";
import { inputText } from "../cli/input/input-text.ts";
import { type NlFailure, nlFailure } from "../cli/nl-failure.ts";
import { readAll, readItems, tooLarge } from "../uploads/item-list.ts";
import { hasColumns, type MapInput } from "./map-input.ts";
import { parseCsv, type Row } from "./parse-csv.ts";

/** What placeholders can refer to. A column without a header has an empty name. */
export type Columns = { readonly layout: ItemLayout; readonly names: readonly string[] };

/** One item for each run. */
export type ItemTable = Columns & { readonly items: readonly string[] };

type Values = readonly string[];

/** A list after `:::`, or standard input. */
type Source = { readonly names: Values; readonly rows: readonly Values[] };

const INPUT = "standard input";

export const plainColumns = ({ batch }: MapInput): Columns => ({
  layout: batch > 1 ? { batch } : {},
  names: [],
});

/** Reads and checks all of the input, so that a bad row starts nothing. */
export async function readItemTable(
  input: MapInput,
  stdin: () => AsyncIterable<Uint8Array>,
): Promise<ItemTable> {
  if (!hasColumns(input)) {
    const columns = plainColumns(input);
    const lines = input.lists[0] ?? (await readLines(input, stdin()));
    return { ...columns, items: encoded(batches(lines, input.batch), columns.layout) };
  }
  const sources =
    input.lists.length === 0
      ? [checkedSource(await readRows(input, stdin()), input, (line) => `line ${line} of ${INPUT}`)]
      : input.lists.map((list, at) =>
          checkedSource(
            splitLines(list, input.separator),
            input,
            (n) => `item ${n} of list ${at + 1}`,
          ),
        );
  const names = sources.flatMap((source) => source.names);
  const count = sources.reduce((product, { rows }) => product * rows.length, 1);
  if (count > ARRAY_COUNT_MAX) {
    throw tooLarge(`the lists have ${count} combinations, and the limit is ${ARRAY_COUNT_MAX}`);
  }
  const layout = { columns: names.length };
  return { layout, names, items: count === 0 ? [] : encoded(combinations(sources), layout) };
}

async function readLines(input: MapInput, stdin: AsyncIterable<Uint8Array>): Promise<Values> {
  const countMax = ARRAY_COUNT_MAX * input.batch + Number(input.hasHeader);
  const list = await readItems(stdin, { name: INPUT, endsWithNul: input.endsWithNul, countMax });
  return list.bytes.toString().split("\0", list.count);
}

async function readRows(input: MapInput, stdin: AsyncIterable<Uint8Array>): Promise<Iterable<Row>> {
  if (!input.isCsv) return splitLines(await readLines(input, stdin), input.separator ?? "\t");
  const text = inputText(await readAll(stdin, INPUT));
  const at = text.search(/[\0\p{Cs}]/u);
  const separator = typeof input.separator === "string" ? input.separator : null;
  if (at < 0) return parseCsv(text, { separator, hasHeader: input.hasHeader });
  const line = text.slice(0, at).split(/\r\n?|\n/).length;
  throw invalid(`line ${line} of ${INPUT} is not UTF-8 text`, "save it as CSV UTF-8, or use iconv");
}

/** As in GNU parallel, spaces around a column are removed. */
function* splitLines(lines: Values, separator: MapInput["separator"]): Generator<Row> {
  for (const [at, text] of lines.entries()) {
    // `split` would also return the groups of a pattern. No item contains NUL.
    const columns = separator === null ? null : text.replaceAll(separator, "\0").split("\0");
    yield { values: columns?.map((value) => value.trim()) ?? [text], line: at + 1 };
  }
}

function checkedSource(
  all: Iterable<Row>,
  { hasHeader, isCsv }: MapInput,
  locate: (line: number) => string,
): Source {
  const rows: Values[] = [];
  let first: Row | undefined;
  for (const row of withoutBlankLines(all, hasHeader)) {
    first ??= checkedFirstRow(row, hasHeader, locate(row.line));
    if (row.values.length !== first.values.length) {
      throw invalid(
        `${locate(row.line)} has ${columnCount(row)}, but ${locate(first.line)} has ${first.values.length}`,
        isCsv ? "quote a value that contains the separator" : "for quoted values, use --csv",
      );
    }
    if (row !== first || !hasHeader) rows.push(row.values);
    if (rows.length > ARRAY_COUNT_MAX)
      throw tooLarge(`there are more than ${ARRAY_COUNT_MAX} rows`);
  }
  return { names: first?.values.map((name) => (hasHeader ? name : "")) ?? [""], rows };
}

/** A blank line stays only where it is a valid row, such as an empty value of a single column. */
function* withoutBlankLines(rows: Iterable<Row>, hasHeader: boolean): Generator<Row> {
  const leading: Row[] = [];
  let width: number | undefined;
  for (const row of rows) {
    const isBlank = row.values.every((value) => value === "");
    if (width === undefined && !isBlank) {
      width = row.values.length;
      const isValid = ({ values }: Row) => values.length === width && !(hasHeader && width > 1);
      yield* leading.splice(0).filter(isValid);
    }
    if (width === undefined) leading.push(row);
    else if (!isBlank || row.values.length === width) yield row;
  }
  yield* leading;
}

function checkedFirstRow(row: Row, isHeader: boolean, where: string): Row {
  const [, ...others] = row.values;
  if (others.length >= COLUMNS_MAX) {
    const problem = `${where} has ${columnCount(row)}, and the limit is ${COLUMNS_MAX}`;
    throw invalid(problem, "select the columns that the command needs, for example with cut");
  }
  if (!isHeader || others.length === 0 || others.some((name) => name !== "")) return row;
  const problem = `${where} names only the first of ${columnCount(row)}`;
  throw invalid(problem, "remove the lines above the header, for example with tail -n +2");
}

const columnCount = ({ values }: Row): string =>
  values.length === 1 ? "1 column" : `${values.length} columns`;

/** The last list changes fastest. */
function* combinations([source, ...others]: readonly Source[]): Generator<Values> {
  if (source === undefined) return yield [];
  for (const row of source.rows) for (const rest of combinations(others)) yield [...row, ...rest];
}

function* batches(lines: Values, size: number): Generator<Values> {
  for (let at = 0; at < lines.length; at += size) yield lines.slice(at, at + size);
}

function encoded(rows: Iterable<Values>, layout: ItemLayout): Values {
  const items: string[] = [];
  let totalBytes = 0;
  for (const values of rows) {
    const item = joinValues(values, layout);
    const bytes = Buffer.byteLength(item);
    if (bytes > ITEM_BYTES_MAX) {
      const problem = `the values of run ${items.length + 1} have more than ${ITEM_BYTES_MAX / 1024} KiB`;
      throw invalid(problem, layout.batch ? "use a smaller -n" : "pass a file name instead");
    }
    totalBytes += bytes + 1;
    if (totalBytes > ITEMS_BLOB_BYTES_MAX) {
      throw tooLarge(`the items have more than ${ITEMS_BLOB_BYTES_MAX / 1024 ** 2} MiB`);
    }
    items.push(item);
  }
  return items;
}

const invalid = (problem: string, hint: string): NlFailure =>
  nlFailure("invalid_argument", problem, hint);
