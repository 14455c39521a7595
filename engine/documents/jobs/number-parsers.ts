import { ok, type Result } from "../../lib/result.ts";
import type { NumberField } from "../../model/job-fields/field.ts";
import { parseDuration } from "../durations.ts";
import { parseCpu, parseSize } from "../sizes.ts";

/** Parsers for the numeric types of field, shared by job files and flags. */
export const NUMBER_PARSERS: Readonly<
  Record<NumberField["type"], (value: unknown) => Result<number, string>>
> = {
  number: (value) => ok(Number(value)),
  duration: parseDuration,
  size: parseSize,
  cpu: parseCpu,
};
