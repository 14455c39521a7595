import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import type { SpecDocument } from "../../documents/document-error.ts";
import {
  type FindTemplate,
  placedError,
  type TemplateTypeError,
  templatesBy,
  withTypes,
} from "../../documents/templates/typed-jobs.ts";
import { err, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { badSpec } from "../http/input.ts";
import { type Call, callApi } from "../http/route.ts";

/** Fetches templates as the caller, each at most once per request. */
export const templatesFor = (call: Call): FindTemplate =>
  templatesBy((name) => callApi(call, TemplatesService.getTemplate, { name }));

/** Expands a job that has `type: NAME` with the fields of that template. */
export async function typedDocument(
  document: SpecDocument,
  find: FindTemplate,
): Promise<Result<SpecDocument, NlError>> {
  const typed = await withTypes(document, find);
  return typed.ok ? typed : err(documentError(typed.error));
}

export const documentError = (error: TemplateTypeError): NlError =>
  error.kind === "refused" ? error.error : badSpec(placedError(error));
