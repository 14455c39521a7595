import type { SpecDocument } from "../../engine/documents/document-error.ts";
import { fieldErrors } from "../../engine/documents/field-checks.ts";
import { fixedFieldError } from "../../engine/documents/templates/fixed-fields.ts";
import { locateError, locationOf } from "../jobs/submit/locate-error.ts";
import type { SpecArgs } from "../jobs/submit/spec-flags.ts";
import { throwChecks } from "./throw-checks.ts";

/**
 * Throws the errors of a file as it was written. Call it before the file's paths and templates are
 * resolved.
 */
export function checkDocument(document: SpecDocument, where: string, args: SpecArgs): void {
  const error = fixedFieldError(document.value);
  if (error !== null) throw locateError(document, [], { where, error });
  const errors = fieldErrors(document.value, args.accept ?? null);
  throwChecks(errors, ({ path }) => locationOf(document, path, where));
}
