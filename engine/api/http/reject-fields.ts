import { checkError } from "../../documents/checks.ts";
import { fieldErrors } from "../../documents/field-checks.ts";
import type { NlError } from "../../model/error-code.ts";

/** The first error in the fields of a request's job, flow, schedule or template. */
export function rejectFields(document: unknown): NlError | null {
  const [first] = fieldErrors(document);
  return first === undefined ? null : checkError(first, first.path.join("."));
}
