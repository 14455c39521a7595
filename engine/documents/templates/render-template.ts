import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { parseExactJson } from "../../lib/text/exact-json.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { parseJobSpec, pathsOfNumbers } from "../jobs/parse-job-spec.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { TOO_LARGE_HINT, validateSpec } from "../jobs/spec-rules.ts";
import { BadPlaceholder, type Filling, fillPlaceholders } from "./fill-placeholders.ts";
import { fixedFieldError } from "./fixed-fields.ts";
import { type Values, valuesOf } from "./parameter-values.ts";
import { variableOf } from "./placeholder.ts";
import { isFlowTemplate, type Parameter, type Template } from "./template.ts";

export type Given = {
  readonly parameters: Readonly<Record<string, string>>;
  /** Passed to the job unchanged; null if there is none. */
  readonly payload: Uint8Array | null;
};

/**
 * Renders a template to a job spec. An error in a parameter has the parameter's name as its field.
 */
export function renderTemplate(template: Template, given: Given): Result<JobSpec, SpecError> {
  if (isFlowTemplate(template)) {
    return err(specError("", "is a flow, not a single job", "nl flow run --type NAME"));
  }
  const { parameters } = template;
  const inPayload = parametersIn(given.payload, parameters);
  const values = valuesOf(parameters, { ...inPayload, ...given.parameters });
  if (!values.ok) return values;
  const spec = jobWith(template, values.value);
  if (!spec.ok) return spec;
  const variables = [...values.value].map(([name, value]) => [variableOf(name), value]);
  const env = { ...spec.value.env, ...Object.fromEntries(variables) };
  const whole = withPayload({ ...spec.value, env }, template.payload, given.payload);
  const valid = whole.ok ? validateSpec(whole.value) : whole;
  if (valid.ok || valid.error.suggestion !== TOO_LARGE_HINT) return valid;
  if (Object.keys(inPayload).length === 0) return valid;
  const suggestion = "parameters in a payload are stored twice, so pass them with -p NAME=VALUE";
  return err({ ...valid.error, suggestion });
}

/**
 * Finds errors that no parameter value can fix, by rendering with a sample value of each type.
 * Only errors in fields without placeholders are reported.
 */
export function templateError(template: Template): SpecError | null {
  const values = new Map(template.parameters.map((one) => [one.name, sampleOf(one)]));
  const spec = jobWith(template, values);
  if (spec.ok) return null;
  const field = spec.error.field.split(".")[0] ?? "";
  const hasPlaceholder = JSON.stringify(template.job[field] ?? "").includes("${");
  return hasPlaceholder && !spec.error.message.includes("${") ? null : spec.error;
}

export function sampleOf({ type, choices, default: value }: Parameter): string {
  if (value !== null) return value;
  if (type === "boolean") return "true";
  return type === "string" ? "text" : (choices[0] ?? "1");
}

/** Numbers, booleans and choices that are plain words cannot break out of the code around them. */
const isFreeText = ({ type, choices }: Parameter): boolean =>
  type === "string" || type === "json" || choices.some((choice) => /[^\w.,:/@+=-]/.test(choice));

function jobWith(template: Template, values: Values): Result<JobSpec, SpecError> {
  const { job, parameters, payload, written } = template;
  const fixed = fixedFieldError({ ...job, parameters, payload });
  if (fixed !== null) return err(fixed);
  const filled = fillJob(job, { parameters, values, whole: job });
  return filled.ok ? parseJobSpec(filled.value, written) : filled;
}

type Fields = Template["job"];

/** Many steps may have the same script, and the same rewriting of it. */
const checkedScripts = new WeakMap<readonly Parameter[], Filling["scripts"]>();
const uncheckedScripts: typeof checkedScripts = new WeakMap();

/** Fills the placeholders in some fields of the job `whole`. */
export function fillJob(
  fields: Fields,
  scope: {
    readonly parameters: readonly Parameter[];
    readonly values: Values;
    readonly whole: Fields;
  },
): Result<Fields, SpecError> {
  if (!JSON.stringify(fields).includes("${")) return ok(fields);
  const { parameters, values, whole } = scope;
  const isUnsafe = whole["unsafe_placeholders"] === true;
  const guarded = isUnsafe ? [] : parameters;
  const freeTexts = new Set(guarded.filter(isFreeText).map(({ name }) => name));
  const scanned = isUnsafe ? uncheckedScripts : checkedScripts;
  const scripts = scanned.getOrInsertComputed(parameters, () => new Map());
  const filling = { values, freeTexts, whole, scripts };
  try {
    // Every value starts as a string, and becomes a number where the schema requires one.
    const texts = fillPlaceholders(fields, { ...filling, numbers: new Set() });
    const numbers = pathsOfNumbers(texts);
    return ok(numbers.size === 0 ? texts : fillPlaceholders(fields, { ...filling, numbers }));
  } catch (error) {
    if (error instanceof BadPlaceholder) return err(error.specError);
    throw error;
  }
}

/** Clients that can send only a payload pass parameters in it. */
function parametersIn(
  payload: Uint8Array | null,
  parameters: readonly Parameter[],
): Readonly<Record<string, string>> {
  const fields = payload === null ? null : objectIn(payload);
  const names = parameters.map(({ name }) => name);
  if (fields === null || !Object.keys(fields).every((name) => names.includes(name))) return {};
  const texts = Object.entries(fields).map(([name, value]) => {
    if (typeof value === "string") return [name, value];
    const text = JSON.stringify(value);
    // JSON writers spell whole numbers as 1.0 or 1e3, too.
    const isInteger = parameters.some((one) => one.name === name && one.type === "integer");
    return [name, isInteger && Number.isSafeInteger(Number(text)) ? `${Number(text)}` : text];
  });
  return Object.fromEntries(texts);
}

function objectIn(payload: Uint8Array): object | null {
  if (!/^\s*\{/.test(new TextDecoder().decode(payload))) return null;
  // Data that is not JSON may also start with a brace.
  return orNull(() => parseExactJson(payload) as object);
}

function withPayload(
  spec: JobSpec,
  target: string,
  payload: Uint8Array | null,
): Result<JobSpec, SpecError> {
  if (payload === null) return ok(spec);
  const content = payload.toBase64();
  if (target !== "stdin") {
    const file = { path: target, content, executable: true };
    return ok({ ...spec, files: [...spec.files, file] });
  }
  if (spec.stdin === "") return ok({ ...spec, stdin: content });
  return err(
    specError(
      "stdin",
      "is set by the template, which therefore accepts no payload",
      "payload: /work/in",
    ),
  );
}
