/** Summarizes each column of CSV or JSON records: its value count and numeric statistics. */
import { fail, readCsv } from "./read-csv.mjs";
import { decimalMarkOf, isGap, readNumbers } from "./read-numbers.mjs";

const text = decode(await Bun.stdin.bytes());
if (text.trim() === "")
  fail("no data given: use --payload FILE, optionally with a command after --");
const table = readJson(text) ?? readCsv(text);
const decimalMark = decimalMarkOf(table.columns);
console.log(["column", "count", "distinct", "min", "max", "mean", "median", "sum"].join(","));
for (const column of table.columns) console.log(summary(column).map(quoted).join(","));
console.error(`${table.count} records`);

/** Spreadsheets save UTF-8, UTF-16 with a byte order mark, or the Windows code page. */
function decode(bytes) {
  const start = Buffer.from(bytes.subarray(0, 2)).toString("hex");
  const encoding = { fffe: "utf-16le", feff: "utf-16be" }[start] ?? "utf-8";
  if (encoding === "utf-8" && bytes.includes(0)) {
    fail("the data is binary, such as a workbook or an archive: save it as CSV in UTF-8");
  }
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    console.error("the data is not valid Unicode: reading it as Windows-1252");
    return new TextDecoder("windows-1252").decode(bytes);
  }
}

function summary(column) {
  const numbers = readNumbers(column, { decimalMark, delimiter: table.delimiter });
  const cells = numbers === null ? column.cells : column.cells.filter((cell) => !isGap(cell));
  const values = cells.map(({ value }) => (typeof value === "object" ? JSON.stringify(value) : `${value}`));
  const counts = [column.name, values.length, new Set(values).size];
  if (numbers === null) return [...counts, "", "", "", "", ""];
  numbers.sort((a, b) => a - b);
  const sum = numbers.reduce((total, number) => total + number, 0);
  const middle = numbers.length / 2;
  const median = (numbers[Math.ceil(middle) - 1] + numbers[Math.floor(middle)]) / 2;
  return [...counts, ...[numbers[0], numbers.at(-1), sum / numbers.length, median, sum].map(round)];
}

/** Hides floating-point noise, but keeps the units and cents of large numbers. */
function round(number) {
  if (Number.isSafeInteger(number)) return number;
  return Number(number.toPrecision(Math.abs(number) < 1e10 ? 12 : 15));
}

function quoted(value) {
  return /[",\n]/.test(value) ? `"${String(value).replaceAll('"', '""')}"` : value;
}

/** Accepts one JSON document, or JSON Lines. Returns null for CSV, which may start with `[id]`. */
function readJson(source) {
  if (!/^\s*(?:\{\s*["}]|\[\s*[[{"\d\]-])/.test(source)) return null;
  const records = recordsOf(source);
  const columns = new Map();
  for (const [at, record] of records.entries()) {
    const fields = typeof record === "object" ? (record ?? {}) : { value: record };
    for (const [name, value] of Object.entries(fields)) {
      if (!columns.has(name)) columns.set(name, { name, cells: [], unit: "record" });
      if (value !== "" && value !== null) columns.get(name).cells.push({ value, line: at + 1 });
    }
  }
  return { columns: [...columns.values()], count: records.length, delimiter: "" };
}

function recordsOf(source) {
  try {
    return [JSON.parse(source)].flat();
  } catch (error) {
    return source.split("\n").flatMap((line, at) => {
      try {
        return line.trim() === "" ? [] : [JSON.parse(line)];
      } catch {
        return fail(`the data is neither JSON (${error.message}) nor JSON Lines (line ${at + 1})`);
      }
    });
  }
}
