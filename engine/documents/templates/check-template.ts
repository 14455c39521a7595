import { ok, type Result } from "../../lib/result.ts";
import { invalid } from "../flows/expand-flow.ts";
import type { FlowDocument } from "../flows/flow-document.ts";
import { readSampleFlow } from "../flows/read-flow.ts";
import { templateError } from "./render-template.ts";
import { declarationOf, isFlowTemplate, type Template } from "./template.ts";
import type { FindTemplate, TemplateTypeError } from "./typed-jobs.ts";

/**
 * Finds the errors of a template that no parameter value can fix. For a flow, returns a sample
 * whose dependencies the caller can check.
 */
export async function checkTemplate(
  template: Template,
  find: FindTemplate,
): Promise<Result<FlowDocument | null, TemplateTypeError>> {
  if (isFlowTemplate(template)) {
    const flow = { ...template.job, parameters: template.parameters.map(declarationOf) };
    return await readSampleFlow(flow, { find, written: () => null });
  }
  const error = templateError(template);
  return error === null ? ok(null) : invalid(error);
}
