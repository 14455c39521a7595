import { unreachable } from "../../lib/assert.ts";
import { type Field, isNumeric, type NumberField } from "./field.ts";

const DURATIONS = Object.entries({ d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 });
const SIZES = Object.entries({ Gi: 1_024 ** 3, Mi: 1_024 ** 2, Ki: 1_024 });

/** The exact value as a job file writes it, in the largest unit that divides it. */
export function formatNumber(type: NumberField["type"], value: number): string | number {
  switch (type) {
    case "number":
      return value;
    case "cpu":
      return value / 1_000;
    case "duration":
      return inLargestUnit(value, DURATIONS) ?? `${value}ms`;
    case "size":
      return inLargestUnit(value, SIZES) ?? value;
    default:
      return unreachable(type);
  }
}

function inLargestUnit(value: number, units: readonly [string, number][]): string | null {
  const unit = units.find(([, length]) => value > 0 && value % length === 0);
  return unit === undefined ? null : `${value / unit[1]}${unit[0]}`;
}

/** Appends a numeric default to a description, unless the default only means "not set". */
export const describeField = (field: Field, description = field.description): string =>
  isNumeric(field) && field.default >= field.min
    ? `${description} (default ${formatNumber(field.type, field.default)})`
    : description;
