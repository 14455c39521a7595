import { checkError, type FailedCheck } from "../../engine/documents/checks.ts";
import { NlFailure } from "../cli/nl-failure.ts";

const ERRORS_MAX = 20;

/** Throws the errors, if there are any, as one failure. */
export function throwChecks<Check extends FailedCheck>(
  checks: readonly Check[],
  locate: (check: Check) => string,
): void {
  const errors = checks.slice(0, ERRORS_MAX).map((check) => checkError(check, locate(check)));
  const [first, ...others] = new Map(errors.map((error) => [error.message, error])).values();
  if (first === undefined) return;
  const failure = new NlFailure(first);
  failure.others.push(...others);
  throw failure;
}
