import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import type { SpecDocument } from "../../documents/document-error.ts";
import { type FindTemplate, templatesBy, withTypes } from "../../documents/templates/typed-jobs.ts";
import { err, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { badSpec } from "../http/input.ts";
import { type Call, callApi } from "../http/route.ts";

/** Fetches templates as the caller, each at most once per request. */
export const templatesFor = (call: Call): FindTemplate =>
  templatesBy((name) => callApi(call, TemplatesService.getTemplate, { name }));

/** Expands the document's jobs that have `type: NAME` with the fields of that template. */
export async function typedDocument(
  document: SpecDocument,
  find: FindTemplate,
  options: Parameters<typeof withTypes>[2] = {},
): Promise<Result<SpecDocument, NlError>> {
  const typed = await withTypes(document, find, options);
  if (typed.ok) return typed;
  const { error } = typed;
  if (error.kind === "refused") return err(error.error);
  const field = [...error.path, error.fault.field].filter(Boolean).join(".");
  return err(badSpec({ ...error.fault, field }));
}
