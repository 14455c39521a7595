import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { FLOW_JOBS_MAX, SCHEDULE_JOBS_MAX } from "../../model/job-spec.ts";
import type { Fields, Written } from "../document-error.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { fixedFieldError } from "../templates/fixed-fields.ts";
import { type Values, valuesOf } from "../templates/parameter-values.ts";
import { variableOf } from "../templates/placeholder.ts";
import { fillJob } from "../templates/render-template.ts";
import { type Parameter, parseParameters } from "../templates/template.ts";
import { type FindTemplate, type TemplateTypeError, typedJob } from "../templates/typed-jobs.ts";
import { mapping, STEP_PARTS } from "./each-job.ts";
import { defaultsError, inheritedDefaults, withStepDefaults } from "./step-defaults.ts";

export type FlowReading = {
  readonly written: Written;
  readonly find: FindTemplate;
  /** Parameter values by name. The other parameters take their defaults. */
  readonly given: Readonly<Record<string, string>>;
  /** What errors call the document. */
  readonly noun: "flow" | "schedule";
  /** Receives the size of the expanded steps, even after an error. It must start at 0. */
  readonly spent?: { size: number };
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

export const invalid = (cause: SpecError, path: readonly string[] = []): Expansion<never> =>
  err({ kind: "written", path, cause });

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
  const wrong =
    defaultsError(defaults) ?? stepCountError(rest, reading.noun) ?? fixedFieldError(document);
  if (wrong !== null) return invalid(wrong);
  const scope =
    declared === undefined ? null : { parameters: parameters.value, values: values.value };
  const shared = fill(pick(rest, ["name", "notify", "timeout"]), scope);
  if (!shared.ok) return invalid(shared.error);
  const fields: Record<string, unknown> = { ...rest, ...shared.value };
  const { spent = { size: 0 } } = reading;
  const written: Written = (path) => reading.written(originOf(document, path));
  for (const part of STEP_PARTS) {
    const steps = rest[part];
    if (!isMapping(steps)) continue;
    const context = {
      ...reading,
      written,
      scope,
      defaults: mapping(defaults),
      path: [part],
      spent,
    };
    const expanded = await expandSteps(steps, context);
    if (!expanded.ok) return expanded;
    fields[part] = expanded.value;
  }
  return ok({
    fields,
    parameters: parameters.value,
    written,
    locate: (error) => ({ ...error, field: fieldOrigin(document, error.field) }),
  });
}

/** Checked before the steps are expanded, which takes time for each. */
function stepCountError(document: Fields, noun: FlowReading["noun"]): SpecError | null {
  const count = STEP_PARTS.flatMap((part) => Object.keys(mapping(document[part]))).length;
  const countMax = noun === "flow" ? FLOW_JOBS_MAX : SCHEDULE_JOBS_MAX;
  if (count <= countMax) return null;
  const message = `must have at most ${countMax} entries, not ${count}`;
  return specError("jobs", message, "for many similar jobs, use an array: array: 200");
}

type StepContext = FlowReading & {
  readonly scope: Scope;
  readonly defaults: Fields;
  readonly path: readonly string[];
  readonly spent: { size: number };
};

/**
 * Twice what a log entry holds. It bounds the work, because each step copies its defaults, its
 * template and the parameter values.
 */
export const EXPANDED_SIZE_MAX = 1024 * 1024;

/** Even a step without fields takes time to parse. */
const STEP_SIZE_MIN = 512;

async function expandSteps(steps: Fields, context: StepContext): Promise<Expansion<Fields>> {
  const expanded: [string, unknown][] = [];
  for (const [name, step] of Object.entries(steps)) {
    const path = [...context.path, name];
    const one = isMapping(step) ? await expandStep(step, { ...context, path }) : ok(step);
    if (!one.ok) return one;
    expanded.push([name, one.value]);
    if (context.spent.size > EXPANDED_SIZE_MAX) {
      const message = "is too large with the defaults and parameter values in every step";
      return invalid(specError("", message, "move large data to an upload"), context.path);
    }
  }
  return ok(Object.fromEntries(expanded));
}

/** About the number of bytes that a value takes in a spec. */
function expandedSize(value: unknown): number {
  if (typeof value !== "object" || value === null) return String(value).length + 4;
  const parts: readonly unknown[] = Array.isArray(value) ? value : Object.entries(value);
  return parts.reduce<number>((size, part) => size + expandedSize(part), 0);
}

const TEMPLATE_FIELDS = ["type", "parameters", "payload"];

/** A step's own fields override those of its template, which override the defaults. */
async function expandStep(step: Fields, context: StepContext): Promise<Expansion<Fields>> {
  const { scope, path, written } = context;
  const { type, ...own } = withStepDefaults(pick(context.defaults, TEMPLATE_FIELDS), step);
  const defaults = inheritedDefaults(omit(context.defaults, TEMPLATE_FIELDS), own);
  const hasProgram = (own["run"] ?? own["command"]) !== undefined;
  const find = hasProgram ? withoutProgram(context.find) : context.find;
  const found = typeof type === "string" ? await find(type) : ok(null);
  if (!found.ok) return found;
  // Whether an argument is code depends on the entrypoint, and whether a name is a variable
  // on `env`, wherever those are set.
  const inherited = pick(found.value?.template.job ?? {}, ["entrypoint", "env", "secrets"]);
  const whole = withStepDefaults(withStepDefaults(defaults, inherited), own);
  const [filledDefaults, filled] = [fill(defaults, scope, whole), fill(own, scope, whole)];
  if (!filledDefaults.ok) return invalid(filledDefaults.error, ["defaults"]);
  if (!filled.ok) return invalid(filled.error, path);
  const typed =
    type === undefined
      ? filled
      : await typedJob({ type, ...filled.value }, { written, path, find, hasName: true });
  if (!typed.ok) return typed;
  // The program of a template reads the template's parameters, which may have the same names.
  const runsTemplate = type !== undefined && !hasProgram;
  const job = withVariables(
    withStepDefaults(filledDefaults.value, typed.value),
    scope,
    runsTemplate,
  );
  context.spent.size += Math.max(
    STEP_SIZE_MIN,
    expandedSize(job),
    expandedSize([whole, found.value?.template.job]),
  );
  // A gate writes no files, so required outputs from the defaults would fail it.
  return ok(isGate(job) ? omit(job, ["outputs"]) : job);
}

const isGate = ({ approve, run, command }: Fields): boolean =>
  Boolean(approve) && (run ?? command) === undefined;

/** A template's program that the step replaces is neither rendered nor counted. */
const withoutProgram =
  (find: FindTemplate): FindTemplate =>
  async (name) => {
    const found = await find(name);
    if (!found.ok) return found;
    const { template } = found.value;
    const job = { ...omit(template.job, ["run"]), command: ["true"] };
    return ok({ ...found.value, template: { ...template, job } });
  };

function withVariables(job: Fields, scope: Scope, keepsOwn: boolean): Fields {
  const { env = {} } = job;
  if (scope === null || !isMapping(env)) return job;
  const variables = Object.fromEntries(
    [...scope.values].map(([name, value]) => [variableOf(name), value]),
  );
  return { ...job, env: keepsOwn ? { ...variables, ...env } : { ...env, ...variables } };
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
