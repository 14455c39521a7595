import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import {
  type FindTemplate,
  placedError,
  type TemplateTypeError,
  templatesBy,
} from "../../documents/templates/typed-jobs.ts";
import type { NlError } from "../../model/error-code.ts";
import { badSpec } from "../http/input.ts";
import { type Call, callApi } from "../http/route.ts";

/** Fetches templates as the caller, each at most once per request. */
export const templatesFor = (call: Call): FindTemplate =>
  templatesBy((name) => callApi(call, TemplatesService.getTemplate, { name }));

export const documentError = (error: TemplateTypeError): NlError =>
  error.kind === "refused" ? error.error : badSpec(placedError(error));
