import { nearest } from "../../lib/nearest.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { isJson } from "../../lib/try-parse-json.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";
import type { Parameter } from "./template.ts";

export type Values = ReadonlyMap<string, string>;

/**
 * Resolves each parameter to its given or default value. An error names the parameter and its type.
 */
export function valuesOf(
  parameters: readonly Parameter[],
  given: Readonly<Record<string, string>>,
  noun = "template",
): Result<Values, SpecError> {
  const names = parameters.map(({ name }) => name);
  const unknown = Object.keys(given).find((name) => !names.includes(name));
  if (unknown !== undefined) return err(unknownParameter(unknown, names, noun));
  const values = new Map<string, string>();
  for (const parameter of parameters) {
    const { name, required } = parameter;
    const value = Object.hasOwn(given, name) ? given[name] : parameter.default;
    if (value === null || value === undefined) {
      if (required)
        return err(specError(name, `is required: ${describeType(parameter)}`, `-p ${name}=…`));
      values.set(name, "");
      continue;
    }
    const error = valueError(parameter, value);
    if (error !== null) return err(specError(name, error, `-p ${name}=…`));
    values.set(name, value);
  }
  return ok(values);
}

function unknownParameter(name: string, names: readonly string[], noun: string): SpecError {
  const close = nearest(name, names);
  const known =
    names.length === 0 ? `the ${noun} has no parameters` : `known parameters: ${names.join(", ")}`;
  return specError(
    name,
    `is not a parameter of this ${noun}`,
    close === null ? known : `did you mean ${close}?`,
  );
}

/** Null if the value is valid for the parameter. */
export function valueError(parameter: Parameter, value: string): string | null {
  return isFine(parameter, value)
    ? null
    : `must be ${describeType(parameter)}, not ${JSON.stringify(shortened(value))}`;
}

function isFine({ type, choices }: Parameter, value: string): boolean {
  switch (type) {
    case "integer":
      return /^-?\d+$/.test(value);
    case "number":
      return /^-?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?$/.test(value);
    case "boolean":
      return value === "true" || value === "false";
    case "choice":
      return choices.includes(value);
    case "json":
      return isJson(value);
    default:
      return !value.includes("\0");
  }
}

function describeType({ type, choices }: Parameter): string {
  switch (type) {
    case "integer":
      return "an integer";
    case "number":
      return "a number";
    case "boolean":
      return "a boolean, true or false";
    case "choice":
      return `one of ${choices.join(", ")}`;
    case "json":
      return "a JSON value";
    default:
      return "a string";
  }
}

const QUOTED_LENGTH_MAX = 60;

const shortened = (value: string): string =>
  value.length > QUOTED_LENGTH_MAX ? `${value.slice(0, QUOTED_LENGTH_MAX)}…` : value;
