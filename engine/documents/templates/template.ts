import { z } from "zod";
import { isMapping } from "../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { type Written, writtenUnder } from "../document-error.ts";
import { mapping } from "../flows/each-job.ts";
import { firstIssue } from "../jobs/parse-job-spec.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import { readJson } from "../json-document.ts";
import { valueError } from "./parameter-values.ts";
import { defaultText, withWrittenValues } from "./written-values.ts";

/** Imports zod, as `parse-job-spec.ts` does: load it lazily. */

const TYPES = ["string", "integer", "number", "boolean", "choice", "json"] as const;

export type Parameter = {
  readonly name: string;
  readonly type: (typeof TYPES)[number];
  /** A string, like every parameter value; null if there is no default. */
  readonly default: string | null;
  readonly required: boolean;
  /** The allowed values of a `choice`. */
  readonly choices: readonly string[];
  readonly description: string;
};

/** A job file or a flow file with parameters. */
export type Template = {
  readonly description: string;
  readonly parameters: readonly Parameter[];
  /** Where the bytes of a payload go: `stdin`, or the path of a file. */
  readonly payload: string;
  /** The fields of a job or a flow, with placeholders in their values. */
  readonly job: Readonly<Record<string, unknown>>;
  readonly written: Written;
};

const NAME = /^[A-Za-z][A-Za-z0-9_]{0,39}$/;
const PARAMETERS_MAX = 64;

export const parameterSchema = z.strictObject({
  name: z.string(),
  type: z.enum(TYPES).default("string"),
  default: z.unknown().optional(),
  required: z.boolean().optional(),
  choices: z.array(z.string()).default([]),
  description: z.string().default(""),
});

const head = z.object({
  description: z.string().default(""),
  parameters: z.array(parameterSchema).default([]),
  payload: z.string().default("stdin"),
});

const FIELDS = Object.keys(parameterSchema.shape).join(", ");

/** Parses a template except for its job, which can be validated only with parameter values. */
export function parseTemplate(
  input: Readonly<Record<string, unknown>>,
  written: Written = () => null,
): Result<Template, SpecError> {
  const result = head.safeParse(input, { reportInput: true });
  if (!result.success) {
    const [issue] = result.error.issues;
    if (issue?.code !== "unrecognized_keys") return err(firstIssue(result.error.issues, written));
    const field = [...issue.path, issue.keys[0]].join(".");
    return err(specError(field, "is not a field of a parameter", `known fields: ${FIELDS}`));
  }
  const { description, payload } = result.data;
  if (payload !== "stdin" && !payload.startsWith("/")) {
    return err(specError("payload", "must be stdin or the path of a file", "payload: /work/input"));
  }
  const parameters = readParameters(result.data.parameters, written);
  if (!parameters.ok) return parameters;
  const { description: _, parameters: __, payload: ___, ...job } = input;
  const template = { description, payload, parameters: parameters.value, job, written };
  return isFlowTemplate(template) && payload !== "stdin"
    ? err(specError("payload", "cannot be combined with jobs", "use a parameter instead"))
    : ok(template);
}

export const isFlowTemplate = ({ job }: Template): boolean => job["jobs"] !== undefined;

/** Parses the `parameters` of a flow or schedule, which are declared as in a template. */
export function parseParameters(
  input: unknown,
  written: Written,
): Result<readonly Parameter[], SpecError> {
  if (!Array.isArray(input)) {
    const example = "parameters: [{name: region, default: eu}]";
    return err(specError("parameters", "must be a list of declarations next to jobs", example));
  }
  const template = parseTemplate({ parameters: input }, written);
  return template.ok ? ok(template.value.parameters) : template;
}

/** A parameter as a file declares it. */
export const declarationOf = ({ default: value, ...rest }: Parameter): object =>
  value === null ? rest : { ...rest, default: value };

/** A document that `parseTemplate` reads as this template. */
export function definitionOfTemplate(template: Template): Record<string, unknown> {
  const { job, payload, parameters, written } = template;
  return {
    ...mapping(withWrittenValues(job, written)),
    payload,
    parameters: parameters.map(declarationOf),
  };
}

function readParameters(
  given: readonly z.infer<typeof parameterSchema>[],
  written: Written,
): Result<readonly Parameter[], SpecError> {
  if (given.length > PARAMETERS_MAX) {
    return err(
      specError(
        "parameters",
        `must have at most ${PARAMETERS_MAX} entries`,
        "use a parameter of type json for more values",
      ),
    );
  }
  const parameters: Parameter[] = [];
  for (const [at, one] of given.entries()) {
    const { default: value, required, ...rest } = one;
    const source = writtenUnder(written, "parameters", `${at}`, "default");
    const text = value === undefined ? null : defaultText(one.type, value, source);
    const whole = { ...rest, default: text, required: required ?? text === null };
    const error = parameterError(whole, parameters);
    if (error !== null) {
      return err(specError(`parameters.${at}.${error.field}`, error.message, error.suggestion));
    }
    parameters.push(whole);
  }
  return ok(parameters);
}

function parameterError(one: Parameter, before: readonly Parameter[]): SpecError | null {
  const { name, type, choices } = one;
  if (!NAME.test(name)) {
    return specError(
      "name",
      "is not a valid parameter name",
      "use a letter followed by at most 39 letters, digits or _",
    );
  }
  if (before.some((other) => other.name === name))
    return specError("name", `${name} is defined twice`);
  if ((type === "choice") !== choices.length > 0) {
    return specError(
      "choices",
      "must be set if and only if the type is choice",
      "type: choice, choices: [a, b]",
    );
  }
  if (one.default === null) return null;
  const error = valueError(one, one.default);
  return error === null ? null : specError("default", error);
}

/** Parses the stored JSON of a template. */
export function readTemplate(definition: string): Result<Template, SpecError> {
  try {
    const input: unknown = JSON.parse(definition);
    let syntax: ReturnType<typeof readJson> | undefined;
    // The text is parsed a second time only if the spelling of a value matters.
    const written: Written = (path) => {
      syntax ??= readJson(definition);
      return syntax?.ok ? syntax.value.written(path) : null;
    };
    if (isMapping(input)) return parseTemplate(input, written);
  } catch {
    // Reported below, like any other value that is not a mapping.
  }
  return err(specError("", "is not a JSON object", '{"run": "echo hello"}'));
}
