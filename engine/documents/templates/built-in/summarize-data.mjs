/** Summarizes each column of CSV or JSON records: its value count and numeric statistics. */

const text = (await Bun.stdin.text()).replace(/^\uFEFF/, "");
if (text.trim() === "") {
  console.error("no data given: use --payload FILE, optionally with a command after --");
  process.exit(1);
}
const records = /^\s*[[{]/.test(text) ? fromJson(text) : fromCsv(text);
const columns = new Map();
for (const record of records) {
  for (const [name, value] of Object.entries(record)) {
    if (!columns.has(name)) columns.set(name, []);
    if (value !== "" && value !== null && value !== undefined) columns.get(name).push(value);
  }
}
console.log(["column", "count", "distinct", "min", "max", "mean", "median", "sum"].join(","));
for (const [name, values] of columns) console.log(summary(name, values).map(quoted).join(","));
console.error(`${records.length} records`);

function summary(name, values) {
  const distinct = new Set(values.map(String)).size;
  const numbers = values.map(Number).filter(Number.isFinite);
  if (numbers.length < values.length || numbers.length === 0) {
    return [name, values.length, distinct, "", "", "", "", ""];
  }
  numbers.sort((a, b) => a - b);
  const sum = numbers.reduce((total, number) => total + number, 0);
  const middle = numbers.length / 2;
  const median = (numbers[Math.ceil(middle) - 1] + numbers[Math.floor(middle)]) / 2;
  const exact = [numbers[0], numbers.at(-1), sum / numbers.length, median, sum];
  return [name, values.length, distinct, ...exact.map((number) => Number(number.toPrecision(12)))];
}

function quoted(value) {
  return /[",\n]/.test(value) ? `"${String(value).replaceAll('"', '""')}"` : value;
}

/** Accepts one JSON document, or JSON Lines. */
function fromJson(source) {
  try {
    return [JSON.parse(source)].flat();
  } catch {
    return source.split("\n").filter((line) => line.trim() !== "").map((line) => JSON.parse(line));
  }
}

function fromCsv(source) {
  const delimiter = process.env.NL_PARAM_delimiter.replace("\\t", "\t");
  const rows = [[""]];
  let isQuoted = false;
  for (let at = 0; at < source.length; at++) {
    const [character, row] = [source[at], rows.at(-1)];
    if (isQuoted && character === '"' && source[at + 1] === '"') at += 1;
    else if (character === '"') {
      isQuoted = !isQuoted;
      continue;
    }
    if (isQuoted) row[row.length - 1] += character;
    else if (character === delimiter) row.push("");
    else if (character === "\n") rows.push([""]);
    else if (character !== "\r") row[row.length - 1] += character;
  }
  const [names, ...data] = rows.filter((row) => row.length > 1 || row[0] !== "");
  return data.map((row) => Object.fromEntries(names.map((name, at) => [name, row[at] ?? ""])));
}
