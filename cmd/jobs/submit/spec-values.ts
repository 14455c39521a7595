import { notOneOf, type SpecError, specError } from "../../../engine/documents/jobs/spec-error.ts";
import type { Result } from "../../../engine/lib/result.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { NlFailure } from "../../cli/nl-failure.ts";

/** A spec with what the flags say; the rest stays as it is. */
export type SpecChange = (spec: JobSpec) => JobSpec;

/** Null: the flag was not given. */
export function parsed(
  field: string,
  text: string | null,
  parse: (text: string) => Result<number, string>,
): number | null {
  if (text === null) return null;
  const value = parse(text);
  if (value.ok) return value.value;
  throw rejection(specError(field, value.error));
}

export function oneOf<T extends string>(
  field: string,
  text: string | null,
  words: readonly T[],
): T | null {
  if (text === null) return null;
  const known = words.find((word) => word === text);
  if (known === undefined) throw rejection(notOneOf(field, words, text));
  return known;
}

/** The spec, or the failure thrown: its message begins with the field. */
export function orReject(checked: Result<JobSpec, SpecError>): JobSpec {
  if (checked.ok) return checked.value;
  throw rejection(checked.error);
}

export function rejection({ field, message, suggestion }: SpecError): NlFailure {
  const where = field === "" ? "" : `${field}: `;
  return new NlFailure(nlError("invalid_spec", `${where}${message}`, suggestion));
}
