import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type TemplateCalls = ReturnType<typeof templateCalls>;

/** Templates are job files with parameters. Reads accept `NAME@VERSION` as the name. */
export const templateCalls = (calls: UnaryCalls) => ({
  /** `definition` is JSON. Putting an identical definition changes nothing. */
  putTemplate: (request: {
    readonly name: string;
    readonly definition: string;
    /** Only reports what would change. */
    readonly onlyCheck?: boolean;
    readonly project?: string | undefined;
    /** Makes the caller its owner. */
    readonly takeOver?: boolean;
  }) => calls.call(TemplatesService.putTemplate, { onlyCheck: false, ...request }),
  getTemplate: (name: string) => calls.call(TemplatesService.getTemplate, { name }),
  listTemplates: () => calls.call(TemplatesService.listTemplates, {}),
  removeTemplate: (name: string) => calls.call(TemplatesService.removeTemplate, { name }),
  /** Returns the rendered job without submitting it. */
  renderTemplate: (request: {
    readonly name: string;
    readonly parameters: Readonly<Record<string, string>>;
    readonly payload?: Uint8Array;
  }) =>
    calls.call(TemplatesService.renderTemplate, {
      ...request,
      parameters: { ...request.parameters },
    }),
});
