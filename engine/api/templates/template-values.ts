import type {
  Template as TemplateMessage,
  TemplateParameter,
} from "../../../proto/gen/nl/v1/templates.ts";
import type { Parameter } from "../../documents/templates/template.ts";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { CONFIDENTIAL_FIELDS } from "../../model/job-fields/field-list.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { hideAddress } from "../jobs/job-message.ts";

/**
 * Hides what `specWithoutSecrets` and `specWithoutCommand` hide of a job, and the defaults of
 * parameters, which become environment values.
 */
export function templateWithoutValues(template: TemplateMessage): TemplateMessage {
  const definition: unknown = JSON.parse(template.definition);
  return {
    ...template,
    definition: JSON.stringify(hideJob(definition)),
    parameters: template.parameters.map(withoutDefault),
  };
}

export const parameterMessage = (one: Parameter): TemplateParameter => ({
  ...one,
  default: one.default ?? "",
  choices: [...one.choices],
});

export const withoutDefault = (one: TemplateParameter): TemplateParameter => ({
  ...one,
  default: one.default && REDACTED,
});

const hideJob = (job: unknown): unknown =>
  mapFields(job, (name, value) => HIDE.get(name)?.(value) ?? value);

/** The `payload` of a step is data; that of a template only says where data goes. */
const hideStep = (step: unknown): unknown =>
  mapFields(hideJob(step), (name, value) => (name === "payload" ? REDACTED : value));

const hideSteps = (steps: unknown): unknown => mapFields(steps, (_, step) => hideStep(step));

const hideValues = (value: unknown): unknown => mapFields(value, () => REDACTED);

const hideParameter = (parameter: unknown): unknown =>
  mapFields(parameter, (name, value) => (name === "default" ? REDACTED : value));

const hideItems = (array: unknown): unknown =>
  typeof array === "number"
    ? array
    : mapFields(array, (name, value) => (/^items(?!_from$)/.test(name) ? REDACTED : value));

/** An address, a mapping with `to`, or a list of either. */
function hideNotify(notify: unknown): unknown {
  if (typeof notify === "string") return hideAddress(notify);
  if (Array.isArray(notify)) return notify.map(hideNotify);
  return mapFields(notify, (name, value) => (name === "to" ? hideNotify(value) : value));
}

const HIDE = new Map<string, (value: unknown) => unknown>([
  // A later entry replaces an earlier one with the same name.
  ...CONFIDENTIAL_FIELDS.map(({ path }) => [path, () => REDACTED] as const),
  ["run", () => REDACTED],
  ["command", () => [REDACTED]],
  ["entrypoint", () => [REDACTED]],
  ["array", hideItems],
  ["env", hideValues],
  ["files", hideValues],
  ["notify", hideNotify],
  ["defaults", hideStep],
  ["jobs", hideSteps],
  ["finally", hideSteps],
  ["parameters", (list) => (Array.isArray(list) ? list.map(hideParameter) : REDACTED)],
]);

/** Anything but a mapping is hidden whole. */
function mapFields(fields: unknown, change: (name: string, value: unknown) => unknown): unknown {
  if (!isMapping(fields)) return REDACTED;
  const entries = Object.entries(fields);
  return Object.fromEntries(entries.map(([name, value]) => [name, change(name, value)]));
}
