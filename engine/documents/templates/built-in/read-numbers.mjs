/** Reads a column's numbers as spreadsheets write them, or reports why it has no statistics. */

const GAP =
  /^(?:n\/?a|n\.a\.|nan|null|none|nil|missing|<na>|\\N|[-\u2013\u2014?.]+|#[\w/]+[!?]|#N\/[AV]|)$/i;
const UNIT = /^(?:\p{Sc}|USD|EUR|GBP|CHF)\s*|\s*(?:\p{Sc}|USD|EUR|GBP|CHF|%)$/u;

/** By decimal mark. Groups have three digits, or two in India. */
const FORMATS = {
  point: /^(\d*|[1-9]\d{0,2}(?:(?:[,\s'\u2019]\d{3})+|(?:,\d\d)+,\d{3}))(?:\.(\d*))?(e[-+]?\d+)?$/i,
  comma: /^(\d*|[1-9]\d{0,2}(?:[.\s'\u2019]\d{3})+)(?:,(\d+))?(e[-+]?\d+)?$/i,
};

/** The decimal mark that was given, or that all unambiguous columns use; otherwise empty. */
export function decimalMarkOf(columns) {
  const given = process.env.NL_PARAM_decimal;
  if (given !== "auto") return given;
  const marks = columns.map(({ cells }) => marksFitting(cells.filter((cell) => !isGap(cell))));
  const certain = new Set(marks.filter((fitting) => fitting.length === 1).flat());
  return certain.size === 1 ? [...certain][0] : "";
}

/** Returns null unless every cell is a number or a gap. */
export function readNumbers({ name, cells, unit }, table) {
  const report = (message) => console.error(`column ${name}: ${message}`);
  const example = ({ value, line }) => `${JSON.stringify(value)} (${unit} ${line})`;
  const filled = cells.filter((cell) => !isGap(cell));
  if (filled.length === 0) return null;
  const marks = marksFitting(filled);
  const units = new Set(filled.map(({ value }) => partsOf(value).unit).filter(Boolean));
  const cause =
    marks.length === 0 ? whyNotNumbers(filled, unit, example) : whyNoCommonUnit(filled, units, example);
  if (marks.length === 0 || cause !== "") {
    if (cause !== "") report(`no statistics: ${cause}`);
    return null;
  }
  const mark = chooseMark(filled, marks, { ...table, report, example });
  if (mark === null) return null;
  if (units.size === 1) report(`the numbers are in ${[...units][0]}`);
  const gap = cells.find(isGap);
  if (gap !== undefined)
    report(`skipped gaps: ${cells.length - filled.length}, such as ${example(gap)}`);
  const numbers = filled.map(({ value }) => numberOf(value, mark));
  if (endsWithSum(numbers)) {
    report(`${unit} ${filled.at(-1).line} equals the sum of the values above it, but is counted`);
  }
  return numbers;
}

/** Detects totals under any label. With fewer than three terms, a match is often a coincidence. */
function endsWithSum(numbers) {
  const terms = numbers.slice(0, -1).filter(Boolean);
  const sum = terms.reduce((total, number) => total + number, 0);
  return terms.length >= 3 && Math.abs(sum - numbers.at(-1)) < Math.abs(sum) * 1e-9;
}

/** Empty if the numbers can be added. Next to 5%, 0.07 may mean 7% or 0.07%. */
function whyNoCommonUnit(cells, units, example) {
  if (units.size > 1) return `mixes ${[...units].join(" and ")}`;
  const isBare = ({ value }) => partsOf(value).unit === "" && /[1-9]/.test(value);
  const bare = units.has("%") ? cells.find(isBare) : undefined;
  return bare === undefined ? "" : `${example(bare)} has no %, unlike other values`;
}

function chooseMark(cells, marks, { decimalMark, delimiter, report, example }) {
  const ambiguous =
    marks.length === 1
      ? undefined
      : cells.find(({ value }) => numberOf(value, "point") !== numberOf(value, "comma"));
  if (marks.length === 2 && ambiguous === undefined) return "point";
  const mark = marks.length === 1 ? marks[0] : decimalMark;
  if (mark === "comma") report("read with a decimal comma");
  if (mark === "comma" || ambiguous === undefined) return mark;
  const remedy = "set -p decimal=point or -p decimal=comma";
  const hasComma = cells.some(({ value }) => String(value).includes(","));
  if (mark === "" && hasComma) {
    report(`no statistics: ${example(ambiguous)} is ambiguous; ${remedy}`);
    return null;
  }
  // Where the point groups thousands, spreadsheets do not separate with commas.
  const isDoubtful = hasComma || (mark === "" && delimiter !== "," && delimiter !== "");
  if (isDoubtful) report(`assuming a decimal point in ${example(ambiguous)}; ${remedy}`);
  return "point";
}

/** Empty for a column of text. */
function whyNotNumbers(cells, unit, example) {
  if (cells.some(({ value }) => typeof value === "object")) {
    return "it has nested JSON; pass a list of flat records";
  }
  const numeric = cells.filter(({ value }) => /^\W*\d[\d.,\s]*[\p{L}%]{0,4}"?$/u.test(value));
  const wrong = cells.filter((cell) => !isNumber(cell));
  if (wrong.length === 0) return "it mixes decimal points and decimal commas";
  const isText = wrong.length === cells.length && numeric.length * 2 < cells.length;
  if (isText) return "";
  const [first] = wrong;
  const mayBeHeader = wrong.length === 1 && first === cells[0] && unit === "line" && /^\D+$/.test(first.value);
  const hint = mayBeHeader ? `; if it is the header, set -p header=${first.line}` : "";
  return `${example(first)} is not a number${hint}`;
}

export const isGap = ({ value }) => typeof value === "string" && GAP.test(value.trim());

export const isNumber = (cell) => marksFitting([cell]).length > 0;

function marksFitting(cells) {
  const given = process.env.NL_PARAM_decimal;
  const marks = given === "auto" ? Object.keys(FORMATS) : [given];
  return marks.filter((mark) => cells.every(({ value }) => Number.isFinite(numberOf(value, mark))));
}

function numberOf(value, mark) {
  if (typeof value !== "string") return typeof value === "object" ? Number.NaN : Number(value);
  const { sign, digits } = partsOf(value);
  const [, whole = "", fraction = "", exponent = ""] = FORMATS[mark].exec(digits) ?? [];
  return sign * Number(`${whole.replace(/\D/g, "")}.${fraction}${exponent}`);
}

/** Accounts write a negative number as `(5)` or `5-`, and put the sign on either side of `$`. */
function partsOf(value) {
  const text = String(value)
    .trim()
    .replace(/^'/, "")
    .replace(/[\u2212\u2013]/, "-");
  const signed = text.replace(/^\((.*)\)$|^(.*\d)-$/, "-$1$2").replace(/^(\p{Sc}\s*)-/u, "-$1");
  const unsigned = signed.replace(/^[-+]/, "");
  const unit = UNIT.exec(unsigned)?.[0].trim() ?? "";
  return { sign: signed.startsWith("-") ? -1 : 1, digits: unsigned.replace(UNIT, ""), unit };
}
