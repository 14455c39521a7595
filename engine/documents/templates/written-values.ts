import { isMapping } from "../../lib/collections/is-mapping.ts";
import { rawNumber } from "../../lib/text/exact-json.ts";
import { type Written, writtenUnder } from "../document-error.ts";
import { STEP_PARTS } from "../flows/each-job.ts";

/**
 * Converts the values of a document to text with the digits that were written. As a double, 3.10
 * would become 3.1, and a 64-bit id would be rounded.
 */

/** A value as a string, the only form that a command line can supply. */
export function valueText(value: unknown, written: Written): string {
  if (typeof value === "string") return value;
  return (typeof value === "number" ? written([]) : null) ?? jsonText(value, written);
}

/** The default of a parameter, in a spelling that its type accepts. */
export function defaultText(type: unknown, value: unknown, written: Written): string {
  // `1e3` and `1.0` are integers too.
  if (type === "integer" && Number.isSafeInteger(value)) return `${value}`;
  const isNumeric = type === "integer" || type === "number" || type === "json";
  return isNumeric && typeof value === "number"
    ? jsonText(value, written)
    : valueText(value, written);
}

/**
 * A template or one of its steps, for `JSON.stringify`. A value whose digits would change becomes a
 * string, which means the same and survives every reader of JSON.
 */
export const withWrittenValues = (template: unknown, written: Written): unknown =>
  mapValues(template, written, exactField);

function exactField(value: unknown, written: Written, field: string): unknown {
  if (field === "payload") return exactValue(value, written);
  if (field === "parameters") {
    return mapValues(value, written, Array.isArray(value) ? exactDeclaration : exactValue);
  }
  if (field === "array") return mapValues(value, written, exactItems);
  if (field === "defaults") return withWrittenValues(value, written);
  return STEP_PARTS.includes(field) ? mapValues(value, written, withWrittenValues) : value;
}

const exactItems = (items: unknown, written: Written, field: string): unknown =>
  field === "items" ? mapValues(items, written, exactValue) : items;

function exactDeclaration(declared: unknown, written: Written): unknown {
  if (!isMapping(declared) || declared["default"] === undefined) return declared;
  const { type, default: value } = declared;
  const text = defaultText(type, value, writtenUnder(written, "default"));
  return text === JSON.stringify(value) ? declared : { ...declared, default: text };
}

function exactValue(value: unknown, written: Written): unknown {
  const text = valueText(value, written);
  if (text === JSON.stringify(value)) return value;
  // Inside the text of a JSON value, a placeholder would be filled without escaping.
  return text.includes("${") ? withDigits(value, written) : text;
}

const jsonText = (value: unknown, written: Written): string =>
  JSON.stringify(withDigits(value, written));

function withDigits(value: unknown, written: Written): unknown {
  if (typeof value !== "number") return mapValues(value, written, withDigits);
  const digits = jsonNumber(written([]) ?? "");
  return digits !== null && Number(digits) === value ? rawNumber(digits) : value;
}

/** YAML also has `+1`, `007`, `.5`, `5.` and `0x1F`. Null if the text is not a finite number. */
function jsonNumber(text: string): string | null {
  if (/^0(?:x[\da-fA-F]+|o[0-7]+)$/.test(text)) return `${BigInt(text)}`;
  const [found, sign = "", whole = "", fraction = "", exponent = ""] =
    /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?([eE][-+]?\d+)?$/.exec(text) ?? [];
  if (found === undefined) return null;
  return `${sign}${whole.replace(/^0+/, "") || "0"}${fraction && `.${fraction}`}${exponent}`;
}

/** Changes each member of a list or mapping. Anything else is returned as it is. */
function mapValues(
  value: unknown,
  written: Written,
  change: (member: unknown, written: Written, key: string) => unknown,
): unknown {
  const changed = (member: unknown, key: string): unknown =>
    change(member, writtenUnder(written, key), key);
  if (Array.isArray(value)) return value.map((member, at) => changed(member, `${at}`));
  if (!isMapping(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, changed(one, key)]));
}
