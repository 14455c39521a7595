import type { JobSpec } from "../../model/job-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** The rules of `carry` and `empty_on_exit` that concern one job. */
export function checkCarry(spec: JobSpec): SpecError | null {
  const { carry, emptyOnExit, result, array, isFinally, allowFailure } = spec;
  if (!carry && emptyOnExit === 0) return null;
  const field = carry ? "carry" : "empty_on_exit";
  if (array !== null)
    return specError(field, "cannot be used with array", "set it on a step before or after it");
  if (isFinally) return specError(field, "cannot be used in finally", "set it on a step in jobs");
  if (!carry) return null;
  if (result === "") return specError(field, "requires a result", "result: {from: stdout}");
  return allowFailure
    ? specError(field, "cannot be used with allow_failure", "remove one of them")
    : null;
}
