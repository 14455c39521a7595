import { err, ok, type Result } from "../../lib/result.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { isJson } from "../../lib/text/try-parse-json.ts";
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
        return err(specError(name, `is required: ${typeOf(parameter).noun}`, `-p ${name}=…`));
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
  const { noun, isValid } = typeOf(parameter);
  return isValid(value) ? null : `must be ${noun}, not ${JSON.stringify(shortened(value))}`;
}

type ValueType = { readonly noun: string; readonly isValid: (value: string) => boolean };

const TYPES: Readonly<Record<Exclude<Parameter["type"], "choice">, ValueType>> = {
  string: { noun: "a string", isValid: (value) => !value.includes("\0") },
  integer: { noun: "an integer", isValid: (value) => /^-?\d+$/.test(value) },
  number: {
    noun: "a number",
    isValid: (value) => /^-?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?$/.test(value),
  },
  boolean: {
    noun: "a boolean, true or false",
    isValid: (value) => value === "true" || value === "false",
  },
  json: { noun: "a JSON value", isValid: isJson },
};

const typeOf = ({ type, choices }: Parameter): ValueType =>
  type === "choice"
    ? { noun: `one of ${choices.join(", ")}`, isValid: (value) => choices.includes(value) }
    : TYPES[type];

const QUOTED_LENGTH_MAX = 60;

const shortened = (value: string): string =>
  value.length > QUOTED_LENGTH_MAX ? `${value.slice(0, QUOTED_LENGTH_MAX)}…` : value;
