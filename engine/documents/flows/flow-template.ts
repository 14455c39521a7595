import { isMapping } from "../../lib/collections/is-mapping.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { Fields, Written } from "../document-error.ts";
import { specError } from "../jobs/spec-error.ts";
import { valuesOf } from "../templates/parameter-values.ts";
import { declarationOf, isFlowTemplate } from "../templates/template.ts";
import { givenTexts, labelsOfType, type TemplateTypeError } from "../templates/typed-jobs.ts";
import { mapping } from "./each-job.ts";
import { type FlowReading, invalid } from "./expand-flow.ts";
import { withStepDefaults } from "./step-defaults.ts";

/**
 * Replaces `type: NAME` with the fields of that template, if it has `jobs`. The values in
 * `parameters` become the defaults of its declarations. Any other document is returned unchanged.
 */
export async function withFlowTemplate(
  document: Fields,
  { find, written, noun }: Omit<FlowReading, "given">,
): Promise<Result<{ readonly fields: Fields; readonly written: Written }, TemplateTypeError>> {
  const { type, parameters = {}, ...own } = document;
  const unchanged = ok({ fields: document, written });
  if (typeof type !== "string" || own["jobs"] !== undefined) return unchanged;
  const found = await find(type);
  if (!found.ok) return found;
  const { template, version } = found.value;
  if (!isFlowTemplate(template)) return unchanged;
  if (!isMapping(parameters)) {
    return invalid(specError("parameters", "must be a mapping", "parameters: {region: eu}"));
  }
  const given = givenTexts(parameters, written);
  const optional = template.parameters.map((one) => ({ ...one, required: false }));
  const checked = valuesOf(optional, given);
  if (!checked.ok) return invalid(checked.error, ["parameters"]);
  const declarations = template.parameters.map((one) => {
    const value = Object.hasOwn(given, one.name) ? given[one.name] : undefined;
    return declarationOf(value === undefined ? one : { ...one, default: value, required: false });
  });
  const { name = type.split("@")[0], ...fields } = template.job;
  const labelled = withStepDefaults(mapping(fields["defaults"]), {
    labels: labelsOfType(type, version),
  });
  const { defaults = {} } = own;
  const whole = {
    ...(noun === "flow" && { name }),
    ...fields,
    ...own,
    parameters: declarations,
    defaults: isMapping(defaults) ? withStepDefaults(labelled, defaults) : defaults,
  };
  return ok({ fields: whole, written: (path) => written(path) ?? template.written(path) });
}
