import { isMapping } from "../../lib/collections/is-mapping.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { Fields } from "../document-error.ts";
import { FIELD_DESCRIPTIONS } from "../jobs/field-descriptions.ts";
import { specError } from "../jobs/spec-error.ts";
import { sampleOf } from "../templates/render-template.ts";
import { parseParameters } from "../templates/template.ts";
import { placedError, type TemplateTypeError } from "../templates/typed-jobs.ts";
import { mapping, STEP_PARTS } from "./each-job.ts";
import {
  EXPANDED_SIZE_MAX,
  type ExpandedFlow,
  expandFlow,
  type FlowReading,
  invalid,
} from "./expand-flow.ts";
import { type FlowDocument, NOT_A_FLOW, parseFlow } from "./flow-document.ts";
import { withFlowTemplate } from "./flow-template.ts";

type Reading = Omit<FlowReading, "noun">;

/** Reads a flow file, with its parameters, defaults and templates. */
export async function readFlow(
  document: unknown,
  reading: Reading,
): Promise<Result<FlowDocument & Pick<ExpandedFlow, "fields">, TemplateTypeError>> {
  if (!isMapping(document)) return invalid(NOT_A_FLOW);
  const whole = await withFlowTemplate(document, { ...reading, noun: "flow" });
  if (!whole.ok) return whole;
  const { type, jobs } = whole.value.fields;
  if (typeof type === "string" && jobs === undefined) {
    const message = `template ${type} has a single job, not a flow`;
    return invalid(specError("type", message, `nl submit --type ${type}`));
  }
  const expanded = await expandFlow(whole.value.fields, {
    ...reading,
    written: whole.value.written,
    noun: "flow",
  });
  if (!expanded.ok) return expanded;
  const { fields, written, locate } = expanded.value;
  const parsed = parseFlow(fields, written);
  return parsed.ok ? ok({ ...parsed.value, fields }) : invalid(locate(parsed.error));
}

/** Other fields depend on these, so the flow cannot be checked without them. */
const ESSENTIAL = ["run", "command", "parameters", "result"];

/**
 * Reads a flow with a sample value for each parameter that has none, to find the errors that no
 * value can fix. A field that rejects its sample is left out. Null if that is not possible, or
 * takes more work than the largest flow.
 */
export async function readSampleFlow(
  document: unknown,
  reading: Omit<Reading, "given">,
): Promise<Result<FlowDocument | null, TemplateTypeError>> {
  if (!isMapping(document)) return invalid(NOT_A_FLOW);
  const whole = await withFlowTemplate(document, { ...reading, noun: "flow" });
  if (!whole.ok) return whole;
  const { written } = whole.value;
  let { fields } = whole.value;
  const declared = parseParameters(fields["parameters"] ?? [], written);
  const open = (declared.ok ? declared.value : []).filter((one) => one.default === null);
  const given = Object.fromEntries(open.map((one) => [one.name, sampleOf(one)]));
  for (let size = 0; size < EXPANDED_SIZE_MAX;) {
    const spent = { size: 0 };
    const flow = await readFlow(fields, { ...reading, written, given, spent });
    const path = flow.ok ? null : fieldWithSample(fields, flow.error, Object.keys(given));
    if (path === null) return flow;
    if (ESSENTIAL.includes(path.at(-1) ?? "")) break;
    fields = samePaths(fields, path).reduce(without, fields);
    size += Math.max(spent.size, JSON.stringify(fields).length);
  }
  return ok(null);
}

/** Steps often repeat a value, and each one would take another reading of the whole flow. */
function samePaths(fields: Fields, path: readonly string[]): readonly (readonly string[])[] {
  const [part = "", step = "", field] = path;
  if (field === undefined) return [path];
  const steps = mapping(fields[part]);
  const textIn = (name: string): string => JSON.stringify(mapping(steps[name])[field]);
  const text = textIn(step);
  return Object.keys(steps)
    .filter((name) => textIn(name) === text)
    .map((name) => [part, name, field]);
}

/** The path of the job field that the error is in, if a sample may have caused the error. */
function fieldWithSample(
  fields: Fields,
  error: TemplateTypeError,
  samples: readonly string[],
): readonly string[] | null {
  // An error that quotes a placeholder is about its position, not about its value.
  if (error.kind !== "written" || error.cause.message.includes("${")) return null;
  const parts = placedError(error).field.split(".");
  const [first = ""] = parts;
  const length = STEP_PARTS.includes(first) ? 3 : first === "defaults" ? 2 : 1;
  const path = parts.slice(0, length);
  const name = path.at(-1) ?? "";
  if (!Object.hasOwn(FIELD_DESCRIPTIONS, name) && !ESSENTIAL.includes(name)) return null;
  const value = parts.reduce<unknown>(
    (inner, key) => (isMapping(inner) ? inner[key] : inner),
    fields,
  );
  const text = JSON.stringify(value ?? null);
  return samples.some((sample) => text.includes(`\${${sample}}`)) ? path : null;
}

function without(fields: Fields, [key = "", ...rest]: readonly string[]): Fields {
  const { [key]: value, ...others } = fields;
  return rest.length === 0 ? others : { ...fields, [key]: without(mapping(value), rest) };
}
