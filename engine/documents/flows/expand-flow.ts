import { err, ok, type Result } from "../../lib/result.ts";
import type { Written } from "../document-error.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { type Values, valuesOf } from "../templates/parameter-values.ts";
import { variableOf } from "../templates/placeholder.ts";
import { fillJob } from "../templates/render-template.ts";
import { type Parameter, parseParameters } from "../templates/template.ts";
import { type FindTemplate, type TemplateTypeError, typedJob } from "../templates/typed-jobs.ts";
import { isMapping, mapping, STEP_PARTS } from "./each-job.ts";
import { defaultsError, withStepDefaults } from "./step-defaults.ts";

type Fields = Readonly<Record<string, unknown>>;

export type FlowReading = {
  readonly written: Written;
  readonly find: FindTemplate;
  /** Parameter values by name. The other parameters take their defaults. */
  readonly given: Readonly<Record<string, string>>;
  /** What errors call the document. */
  readonly noun: "flow" | "schedule";
};

/** A flow or schedule whose steps are plain jobs: no `parameters`, `defaults` or `type` is left. */
export type ExpandedFlow = {
  readonly fields: Fields;
  readonly written: Written;
  readonly parameters: readonly Parameter[];
  /** Moves an error in a step to `defaults`, if that is where the value was written. */
  readonly locate: (error: SpecError) => SpecError;
};

/** Null in a document without `parameters`, where `${…}` is ordinary text. */
type Scope = { readonly parameters: readonly Parameter[]; readonly values: Values } | null;

type Expansion<T> = Result<T, TemplateTypeError>;

export const invalid = (fault: SpecError, path: readonly string[] = []): Expansion<never> =>
  err({ kind: "written", path, fault });

/** Fills the placeholders of each step, expands its template and adds the defaults, in that order. */
export async function expandFlow(
  document: Fields,
  reading: FlowReading,
): Promise<Expansion<ExpandedFlow>> {
  const { parameters: declared, defaults = {}, ...rest } = document;
  const parameters = parseParameters(declared === undefined ? [] : declared, reading.written);
  if (!parameters.ok) return invalid(parameters.error);
  const values = valuesOf(parameters.value, reading.given, reading.noun);
  if (!values.ok) return invalid(values.error);
  const wrongDefaults = defaultsError(defaults);
  if (wrongDefaults !== null) return invalid(wrongDefaults);
  const scope =
    declared === undefined ? null : { parameters: parameters.value, values: values.value };
  const shared = fill(pick(rest, ["name", "notify"]), scope);
  if (!shared.ok) return invalid(shared.error);
  const fields: Record<string, unknown> = { ...rest, ...shared.value };
  for (const part of STEP_PARTS) {
    const steps = rest[part];
    if (!isMapping(steps)) continue;
    const context = { ...reading, scope, defaults: mapping(defaults), path: [part] };
    const expanded = await expandSteps(steps, context);
    if (!expanded.ok) return expanded;
    fields[part] = expanded.value;
  }
  return ok({
    fields,
    parameters: parameters.value,
    written: (path) => reading.written(originOf(document, path)),
    locate: (error) => ({ ...error, field: fieldOrigin(document, error.field) }),
  });
}

type StepContext = FlowReading & {
  readonly scope: Scope;
  readonly defaults: Fields;
  readonly path: readonly string[];
};

/** Far above what a log entry holds. It bounds the work, because each step copies the defaults. */
const EXPANDED_LENGTH_MAX = 4 * 1024 * 1024;

async function expandSteps(steps: Fields, context: StepContext): Promise<Expansion<Fields>> {
  const expanded: [string, unknown][] = [];
  const defaultsLength = JSON.stringify(context.defaults).length;
  let length = 0;
  for (const [name, step] of Object.entries(steps)) {
    const path = [...context.path, name];
    const one = isMapping(step) ? await expandStep(step, { ...context, path }) : ok(step);
    if (!one.ok) return one;
    expanded.push([name, one.value]);
    length += defaultsLength + JSON.stringify(one.value ?? null).length;
    if (length > EXPANDED_LENGTH_MAX) {
      const message = "is too large with the defaults and parameter values in every step";
      return invalid(specError("", message, "move large data to an upload"), context.path);
    }
  }
  return ok(Object.fromEntries(expanded));
}

const TEMPLATE_FIELDS = ["type", "parameters", "payload"];

/** A step's own fields override those of its template, which override the defaults. */
async function expandStep(step: Fields, context: StepContext): Promise<Expansion<Fields>> {
  const { scope, path, find, written } = context;
  const { type, ...own } = withStepDefaults(pick(context.defaults, TEMPLATE_FIELDS), step);
  const defaults = omit(context.defaults, TEMPLATE_FIELDS);
  const found = typeof type === "string" ? await find(type) : ok(null);
  if (!found.ok) return found;
  // Whether an argument is code depends on the entrypoint, wherever that is set.
  const inherited = pick(found.value?.template.job ?? {}, ["entrypoint"]);
  const whole = withStepDefaults({ ...defaults, ...inherited }, own);
  const [filledDefaults, filled] = [fill(defaults, scope, whole), fill(own, scope, whole)];
  if (!filledDefaults.ok) return invalid(filledDefaults.error, ["defaults"]);
  if (!filled.ok) return invalid(filled.error, path);
  const typed =
    type === undefined
      ? filled
      : await typedJob({ type, ...filled.value }, { written, path, find, hasName: true });
  if (!typed.ok) return typed;
  const job = withStepDefaults(filledDefaults.value, typed.value);
  const { env = {} } = job;
  if (scope === null || !isMapping(env)) return ok(job);
  const variables = Object.fromEntries(
    [...scope.values].map(([name, value]) => [variableOf(name), value]),
  );
  // The program of a template reads the template's parameters, which may have the same names.
  const runsTemplate = type !== undefined && (own["run"] ?? own["command"]) === undefined;
  return ok({ ...job, env: runsTemplate ? { ...variables, ...env } : { ...env, ...variables } });
}

const fill = (fields: Fields, scope: Scope, whole = fields): Result<Fields, SpecError> =>
  scope === null ? ok(fields) : fillJob(fields, { ...scope, whole });

/** The path at which the document has the value that its expanded form has at `path`. */
function originOf(document: Fields, path: readonly string[]): readonly string[] {
  const [part = "", name = "", ...inner] = path;
  if (!STEP_PARTS.includes(part) || inner.length === 0) return path;
  const step = mapping(document[part])[name];
  return depthOf(document["defaults"], inner) > depthOf(step, inner)
    ? ["defaults", ...inner]
    : path;
}

/** The name of a step may contain dots. */
function fieldOrigin(document: Fields, field: string): string {
  for (const part of STEP_PARTS) {
    const names = Object.keys(mapping(document[part])).sort((a, b) => b.length - a.length);
    const name = names.find((one) => field.startsWith(`${part}.${one}.`));
    if (name === undefined) continue;
    const inner = field.slice(`${part}.${name}.`.length).split(".");
    return originOf(document, [part, name, ...inner]).join(".");
  }
  return field;
}

/** How many keys of `path` exist in `value`. A list counts as one value. */
function depthOf(value: unknown, [key, ...rest]: readonly string[]): number {
  if (key === undefined || !isMapping(value) || !Object.hasOwn(value, key)) return 0;
  return 1 + depthOf(value[key], rest);
}

export const pick = (fields: Fields, names: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => names.includes(name)));

const omit = (fields: Fields, names: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
