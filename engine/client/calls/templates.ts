import {
  type ListTemplatesResponse,
  type PutTemplateResponse,
  type RenderTemplateResponse,
  type Template,
  TemplatesService,
} from "../../../proto/gen/nl/v1/templates.ts";
import type { Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnaryCalls } from "../unary-calls.ts";

type Answer<T> = Promise<Result<T, NlError>>;

/** Templates are job files with parameters. Reads accept `NAME@VERSION` as the name. */
export type TemplateCalls = {
  /** `definition` is JSON. Putting an identical definition changes nothing. */
  putTemplate(request: {
    readonly name: string;
    readonly definition: string;
    /** Only reports what would change. */
    readonly onlyCheck?: boolean;
  }): Answer<PutTemplateResponse>;
  getTemplate(name: string): Answer<Template>;
  listTemplates(): Answer<ListTemplatesResponse>;
  removeTemplate(name: string): Answer<{ readonly index: number }>;
  /** Returns the rendered job without submitting it. */
  renderTemplate(request: {
    readonly name: string;
    readonly parameters: Readonly<Record<string, string>>;
    readonly payload?: Uint8Array;
  }): Answer<RenderTemplateResponse>;
};

export const templateCalls = (calls: UnaryCalls): TemplateCalls => ({
  putTemplate: (request) =>
    calls.call(TemplatesService.putTemplate, { onlyCheck: false, ...request }),
  getTemplate: (name) => calls.call(TemplatesService.getTemplate, { name }),
  listTemplates: () => calls.call(TemplatesService.listTemplates, {}),
  removeTemplate: (name) => calls.call(TemplatesService.removeTemplate, { name }),
  renderTemplate: (request) =>
    calls.call(TemplatesService.renderTemplate, {
      ...request,
      parameters: { ...request.parameters },
    }),
});
