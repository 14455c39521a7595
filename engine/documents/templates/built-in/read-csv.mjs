/** Finds the table in a CSV file. Every guess and every skipped row is reported. */
import Papa from "papaparse/papaparse.min.js";
import { isGap, isNumber } from "./read-numbers.mjs";
import { singleColumnIn } from "./single-column.mjs";

/** In order of preference: a comma is the most likely to be part of a value. */
const DELIMITERS = ["\t", ";", ",", "|"];
const SAMPLE_ROWS = 200;
const NUMBER = /^[-+(\p{Sc}]*\.?\d[\d.,]*(?:e[-+]?\d+)?\s?[%)\p{Sc}]?$/iu;
const YEAR = /^(?:19|20)\d\d$/;
const TOTAL = /^(?:(?:grand |sub-?)?totals?|sum|summe|gesamt)\s*:?$/i;
const SUMMARY = /^(?:grand |sub-?)?(?:total|sum\b|average|avg\b|mean\b|median\b|overall\b)/i;

export function fail(message) {
  console.error(message);
  process.exit(1);
}

/** Returns the columns, each with its non-empty cells and their line numbers. */
export function readCsv(source) {
  const [hint = "", declared] = /^"?sep=(.)"?(?=[\r\n])/i.exec(source) ?? [];
  const text = source.slice(hint.length).replace(/\r\n?/g, "\n");
  const given = process.env.NL_PARAM_delimiter.replace(/^(?:\\t|tab)$/, "\t");
  const delimiter = given === "auto" ? (declared ?? detectDelimiter(text)) : given;
  const rows = parse(text, delimiter, 0);
  if (rows.length === 0) fail("the data has only empty rows");
  const header = findHeader(rows);
  const below = rows.filter(({ line }) => line >= header.line);
  for (const row of below) checkQuotes(row, delimiter);
  const records = recordsOf(below, header);
  const columns = header.cells.map((name, at) => ({
    name: name === "" && at > 0 ? `column ${at + 1}` : name,
    cells: records.flatMap(({ cells, line }) => (cells[at] ? [{ value: cells[at], line }] : [])),
    unit: "line",
  }));
  if (header.cells.length === 1 && below.slice(0, 2).every(hasSeveralValues)) {
    console.error("found only one column: set the separator with -p delimiter=CHARACTER");
  }
  const isUsed = ({ cells }, at) => header.cells[at] !== "" || cells.length > 0;
  return { columns: columns.filter(isUsed), count: records.length, delimiter };
}

const hasSeveralValues = ({ cells }) =>
  /[\s;,|:^~¦§\p{Cc}]/u.test(cells[0]) && !isNumber({ value: cells[0] });

/** The non-empty rows. `width` leaves out the empty cells with which spreadsheets pad a row. */
function parse(text, delimiter, preview) {
  const rows = [];
  let line = 1;
  let isAfterBlank = false;
  const step = ({ data, errors }) => {
    const cells = data.map((cell) => cell.replace(/^\s+"([^"]*)"\s*$/, "$1").trim());
    const width = cells.findLastIndex((cell) => cell !== "") + 1;
    const hasError = errors.length > 0;
    if (width > 0) rows.push({ cells, untrimmed: data, width, line, isAfterBlank, hasError });
    isAfterBlank = width === 0;
    line += data.join("").split("\n").length;
  };
  Papa.parse(text, { delimiter, newline: "\n", preview, step });
  return rows;
}

/** Chooses the separator that gives the most rows the same number of fields. */
function detectDelimiter(text) {
  const scores = DELIMITERS.map((delimiter) => {
    const rows = parse(text, delimiter, SAMPLE_ROWS).filter(({ hasError }) => !hasError);
    const { value, count } = mostCommon(rows.map(({ cells }) => cells.length).filter((n) => n > 1));
    const isInFirstRow = rows[0]?.cells.length === value;
    return isInFirstRow || count * 2 > rows.length ? count + Number(isInFirstRow) : 0;
  });
  const best = Math.max(...scores);
  const delimiter = best === 0 ? "," : DELIMITERS[scores.indexOf(best)];
  if (delimiter === ",") return commasSeparate(text) ? "," : ";";
  console.error(`using the separator ${JSON.stringify(delimiter)}`);
  return delimiter;
}

/** A file with one column has no separator, so spreadsheets do not quote its commas. */
function commasSeparate(text) {
  const single = singleColumnIn(text);
  if (single === null) return true;
  const row = `line ${single.line}: ${JSON.stringify(single.value)}`;
  const [forOne, forTwo] = ["for one column, set -p delimiter=';'", "for two, set -p delimiter=,"];
  if (single.reading === "either") {
    fail(`${row} may be one number with a decimal or thousands comma: ${forOne}; ${forTwo}`);
  }
  const isTwo = single.reading === "two";
  console.error(
    isTwo
      ? `${row} is read as two values, not with a decimal comma; ${forOne}`
      : `${row} is read as one column; ${forTwo}`,
  );
  return isTwo;
}

/** Of equally common numbers, the largest wins. */
function mostCommon(numbers) {
  const groups = [...Map.groupBy(numbers, Number)];
  const [value = 0, group = []] =
    groups.sort(([a, x], [b, y]) => y.length - x.length || b - a)[0] ?? [];
  return { value, count: group.length };
}

/** The header is the first row that is as wide as the table; narrower ones are titles. */
function findHeader(rows) {
  const given = process.env.NL_PARAM_header;
  if (given !== "auto") return givenHeader(rows, given);
  const sample = rows.slice(0, SAMPLE_ROWS);
  const { value: width } = mostCommon(sample.map((row) => row.width));
  const header = (width === 1 && belowTitle(sample)) || rows.find((row) => row.width >= width);
  const below = rows[rows.indexOf(header) + 1]?.cells ?? [];
  const number = header.cells.find((cell, at) => isValue(cell, below[at] ?? ""));
  const remedy = "give the header's line with -p header=N, or -p header=none";
  if (header === rows[0]) {
    if (number !== undefined)
      console.error(
        `line ${header.line} is used as the header, although it has the value ${number}: ` +
          `${remedy}`,
      );
  } else if (number === undefined || YEAR.test(number)) {
    console.error(`line ${header.line} is the header: skipped the lines above it`);
  } else if (header === rows[1] && rows[0].width > 1 && rows[0].cells.length >= width) {
    // The last columns have no names.
    return rows[0];
  } else {
    fail(
      `line ${header.line} has more fields than the lines above it: ` +
        `quote values that contain the separator, or set -p delimiter= or -p header=`,
    );
  }
  return header;
}

/** A title is as wide as a single column, so only a blank line or `#` sets it apart. */
function belowTitle(rows) {
  const at = rows.findIndex(({ cells }) => isNumber({ value: cells[0] })) - 1;
  return at > 0 && (rows[at].isAfterBlank || rows[at - 1].cells[0].startsWith("#")) && rows[at];
}

/** A year or a gap can also be a column's name, so the cell below decides. */
function isValue(cell, below) {
  if (YEAR.test(cell)) return YEAR.test(below);
  return NUMBER.test(cell) || (/\w/.test(cell) && isGap({ value: cell }) && NUMBER.test(below));
}

function givenHeader(rows, given) {
  if (given === "none") {
    const length = rows.reduce((most, { width }) => Math.max(most, width), 0);
    return { cells: Array.from({ length }, (_, at) => `column ${at + 1}`), width: length, line: 0 };
  }
  const header = rows.find(({ line }) => `${line}` === given);
  return header ?? fail(`header=${given}: must be auto, none or the number of a line with text`);
}

function checkQuotes({ untrimmed: cells, line, hasError }, delimiter) {
  if (hasError) {
    fail(
      `line ${line}: a field starts with a quote but does not end with one; ` +
        `quote the whole field, and double the quotes in it`,
    );
  }
  const mayHideRows = (cell) =>
    cell.includes("\n") && cell.split(delimiter).length >= Math.max(cells.length, 2);
  if (cells.some(mayHideRows)) {
    console.error(
      `line ${line}: a quoted field spans lines that look like rows; check for a stray quote`,
    );
  }
}

function recordsOf(rows, header) {
  const names = header.cells.slice(0, header.width).join("\n");
  const reasonToSkip = ({ cells, width }) => {
    if (cells.slice(0, width).join("\n") === names && header.width > 1) return "a repeated header";
    return cells.length === 1 && header.width > 1 && cells[0].startsWith("#") ? "a comment" : "";
  };
  const records = rows.filter((row) => {
    const reason = row === header ? "" : reasonToSkip(row);
    if (reason !== "") console.error(`line ${row.line}: skipped ${reason}`);
    return row !== header && reason === "";
  });
  const long = records.find(({ width }) => width > header.cells.length);
  if (long !== undefined) {
    fail(
      `line ${long.line} has ${long.width} fields, but the header has ${header.cells.length}: ` +
        `quote values that contain the separator, or set -p delimiter= or -p header=`,
    );
  }
  reportUneven(records, header);
  const kept = withoutTotal(records);
  const footer = kept.length > 2 ? footerOf(kept) : undefined;
  if (footer !== undefined) {
    console.error(`line ${footer.line} may start a footer or hold totals, but is counted`);
  }
  return kept;
}

/** An unquoted separator shifts the values after it, unnoticed if the row's last field is empty. */
function reportUneven(records, header) {
  const short = records.filter(({ cells }) => cells.length < header.width);
  if (short.length > 0) {
    console.error(
      `rows with fewer fields than the header: ${short.length}, the first on line ${short[0].line}`,
    );
  }
  const doubt = "check for a separator in an unquoted value";
  const long = records.filter(({ cells }) => cells.length > header.cells.length);
  if (long.length > 0 && long.length < records.length) {
    console.error(`line ${long[0].line} has more fields than the header: ${doubt}`);
  }
  const wide = records.find(({ width }) => width > header.width);
  if (wide !== undefined) {
    console.error(
      `line ${wide.line} has a value in column ${wide.width}, which has no name: ${doubt}`,
    );
  }
}

/** The only row after a blank line, or a last row that alone has no label or that of a summary. */
function footerOf(records) {
  const detached = records.slice(1).filter(({ isAfterBlank }) => isAfterBlank);
  if (detached.length === 1) return detached[0];
  const unnamed = records.find(({ cells }) => cells[0] === "" || SUMMARY.test(cells[0]));
  return unnamed === records.at(-1) ? unnamed : undefined;
}

/** A last row of totals would double every sum. Elsewhere, "total" may be an ordinary value. */
function withoutTotal(records) {
  const totals = records.filter(
    ({ cells }) => TOTAL.test(cells.find(Boolean)) && cells.filter(Boolean).length > 1,
  );
  const [first] = totals;
  if (first === undefined) return records;
  const isLast =
    records.length > 1 &&
    totals.length === 1 &&
    first === records.findLast(({ width }) => width > 1);
  const action = isLast ? "skipped a row of totals" : "looks like a row of totals, but is counted";
  console.error(`line ${first.line}: ${action}`);
  return isLast ? records.filter((row) => row !== first) : records;
}
