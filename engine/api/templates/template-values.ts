import type { Template as TemplateMessage } from "../../../proto/gen/nl/v1/templates.ts";
import { REDACTED } from "../../model/redacted.ts";
import { hideAddress } from "../jobs/job-message.ts";

type Fields = Readonly<Record<string, unknown>>;

/**
 * Hides what `specWithoutSecrets` hides of a job, and the defaults of parameters, which become
 * environment values.
 */
export function templateWithoutValues(template: TemplateMessage): TemplateMessage {
  const definition: unknown = JSON.parse(template.definition);
  const hidden = mapFields(definition, (name, value) => HIDE.get(name)?.(value) ?? value);
  return {
    ...template,
    definition: JSON.stringify(hidden),
    parameters: template.parameters.map((one) => ({ ...one, default: one.default && REDACTED })),
  };
}

const hideValues = (value: unknown): unknown => mapFields(value, () => REDACTED);

const hideParameter = (parameter: unknown): unknown =>
  mapFields(parameter, (name, value) => (name === "default" ? REDACTED : value));

/** An address, a mapping with `to`, or a list of either. */
function hideNotify(notify: unknown): unknown {
  if (typeof notify === "string") return hideAddress(notify);
  if (Array.isArray(notify)) return notify.map(hideNotify);
  return mapFields(notify, (name, value) => (name === "to" ? hideNotify(value) : value));
}

const HIDE = new Map<string, (value: unknown) => unknown>([
  ["env", hideValues],
  ["files", hideValues],
  ["stdin", () => REDACTED],
  ["upload", () => REDACTED],
  ["notify", hideNotify],
  ["parameters", (list) => (Array.isArray(list) ? list.map(hideParameter) : REDACTED)],
]);

/** Anything but a mapping is hidden whole. */
function mapFields(fields: unknown, change: (name: string, value: unknown) => unknown): unknown {
  if (typeof fields !== "object" || fields === null || Array.isArray(fields)) return REDACTED;
  const entries = Object.entries(fields as Fields);
  return Object.fromEntries(entries.map(([name, value]) => [name, change(name, value)]));
}
