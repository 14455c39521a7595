import { err, ok, type Result } from "../lib/result.ts";
import { DESCRIPTION_FORMAT } from "../model/job-fields/description-format.ts";
import { type SpecError, specError } from "./jobs/spec-error.ts";

/** The `description` of a flow or a schedule. An empty one is left out. */
export function parseDescription(
  input: unknown = "",
): Result<{ readonly description?: string }, SpecError> {
  const { pattern, message, hint } = DESCRIPTION_FORMAT;
  if (typeof input !== "string" || !pattern.test(input)) {
    return err(specError("description", message, hint));
  }
  return ok(input === "" ? {} : { description: input });
}
