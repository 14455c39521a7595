import { err, type Result } from "../../lib/result.ts";
import {
  type Format,
  isNumeric,
  type ListField,
  type NumberField,
} from "../../model/job-fields/field.ts";
import { ALL_FIELDS, type FieldEntry, valueIn } from "../../model/job-fields/field-list.ts";
import { formatNumber } from "../../model/job-fields/format-value.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NUMBER_PARSERS } from "./number-parsers.ts";
import { type SpecError, specError } from "./spec-error.ts";

const EXIT_CODE_MAX = 255;
const TIB = 1_024 ** 4;

/** Rows of one shape, which the runtime reads much faster than the fields themselves. */
const ROWS = ALL_FIELDS.filter(
  ({ field }) => isNumeric(field) || ["text", "list", "exit-codes"].includes(field.type),
).map((entry) => ({
  entry,
  key: entry.key,
  isNested: entry.group !== null,
  unset: entry.field.default,
}));

/** Checks the ranges, lengths and formats that the table of job fields declares. */
export function checkFields(spec: JobSpec): SpecError | null {
  for (const { entry, key, isNested, unset } of ROWS) {
    const value = isNested ? valueIn(spec, entry) : spec[key as keyof JobSpec];
    if (value === unset || value === undefined || (Array.isArray(value) && value.length === 0))
      continue;
    const error = checkField(entry, value);
    if (error !== null) return error;
  }
  return null;
}

/** Reads a number with its unit, from a file or a flag. `checkFields` checks the range later. */
export function parseNumberField(
  path: string,
  field: NumberField,
  input: unknown,
): Result<number, SpecError> {
  const number = NUMBER_PARSERS[field.type](input);
  if (!number.ok) return err(specError(path, number.error));
  const error = field.rejectsZero && number.value === 0 ? checkRange(path, field, 0) : null;
  return error === null ? number : err(error);
}

function checkField({ field, path }: FieldEntry, value: unknown): SpecError | null {
  if (isNumeric(field)) return checkRange(path, field, value as number);
  if (field.type === "text") return checkFormat(path, field.format, value as string);
  if (field.type === "list") return checkList(path, field, value as readonly string[]);
  return checkExitCodes(path, value as readonly number[]);
}

function checkRange(path: string, field: NumberField, value: number): SpecError | null {
  return isWithin(value, field.min, field.max)
    ? null
    : specError(path, `must be ${describeRange(field)}`, field.hint?.(value));
}

function describeRange({ type, min, max }: NumberField): string {
  if (type === "number") return `a whole number from ${min} to ${max}`;
  if (type === "cpu") return `from ${min}m to ${formatNumber(type, max)} cores`;
  const upper = type === "size" && max % TIB === 0 ? `${max / TIB}Ti` : formatNumber(type, max);
  return `from ${formatNumber(type, min)} to ${upper}`;
}

const checkFormat = (path: string, format: Format | undefined, text: string): SpecError | null =>
  format === undefined || format.pattern.test(text)
    ? null
    : specError(path, format.message, format.hint);

function checkList(path: string, field: ListField, items: readonly string[]): SpecError | null {
  if (field.maxItems !== undefined && items.length > field.maxItems)
    return tooMany(path, field.maxItems);
  for (const item of items) {
    const error = checkFormat(path, field.format, item);
    if (error !== null) return error;
  }
  return null;
}

function checkExitCodes(path: string, codes: readonly number[]): SpecError | null {
  if (codes.length > EXIT_CODE_MAX) return tooMany(path, EXIT_CODE_MAX);
  return codes.every((code) => isWithin(code, 1, EXIT_CODE_MAX))
    ? null
    : specError(path, `must be exit codes from 1 to ${EXIT_CODE_MAX}`);
}

export const tooMany = (path: string, max: number, hint = ""): SpecError =>
  specError(path, `has more than ${max} entries`, hint);

export const isWithin = (value: number, min: number, max: number): boolean =>
  Number.isSafeInteger(value) && value >= min && value <= max;
