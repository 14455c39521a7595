/** Tells a single column of numbers such as `1,5` from two columns of integers. */
import { isGap, isNumber } from "./read-numbers.mjs";

const SAMPLE_LINES = 200;
const QUOTED = /^"[^"]*"$/;
const COMMA_IN_BRACKETS = /^[^,]*[([][^)\]]*,/;
const ENDS_WITH_UNIT =
  /, (?:in .*|[([].*|[\p{Sc}%°].?|EUR|Euro|USD|GBP|CHF|RUB|PLN|[kmc]?[gm]|[kM]Wh|руб\.?|кг)$/u;
/** Integers have no leading zero, and no negative zero. */
const ODD_AS_INTEGERS = /,0\d|^-0,|^[^,]*$/;

/**
 * Returns null unless each row with a comma can be read as one number. Otherwise returns the first
 * such row, and what the header suggests: `one` column, `two`, or `either`.
 */
export function singleColumnIn(text) {
  const lines = text
    .split("\n", SAMPLE_LINES)
    .map((written, at) => ({ value: written.trim(), line: at + 1 }))
    .filter((row) => !isGap(row) && /[^,]/.test(row.value));
  const first = lines.findIndex(isQuantity);
  const rows = lines.slice(first, lines.findLastIndex(isQuantity) + 1);
  const example = rows.find(({ value }) => value.split(",").length === 2);
  const isTable = first <= 1 || rows.length * 3 > lines.length;
  const hasOtherCommas = rows.some((row) => row.value.includes(",") && !isQuantity(row));
  if (example === undefined || !isTable || hasOtherCommas) return null;
  return { ...example, reading: readingOf(lines[first - 1]?.value, rows) };
}

const isQuantity = ({ value }) => isNumber({ value: value.replace(/(?<=\d) [\p{L}°]{1,4}$/u, "") });

function readingOf(header, rows) {
  const given = process.env.NL_PARAM_decimal;
  if (given === "comma") return "one";
  if (header === undefined || process.env.NL_PARAM_header === "none") return "two";
  if (!header.includes(",") || QUOTED.test(header) || COMMA_IN_BRACKETS.test(header)) return "one";
  // A comma in a phrase has a space after it, but people also type `x, y` above `1,5`.
  const hasSecondSign =
    ENDS_WITH_UNIT.test(header) ||
    header.split(",").length > 2 ||
    rows.some(({ value }) => ODD_AS_INTEGERS.test(value));
  return header.includes(", ") && hasSecondSign ? "either" : "two";
}
