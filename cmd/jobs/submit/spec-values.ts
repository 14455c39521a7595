import { notOneOf, type SpecError } from "../../../engine/documents/jobs/spec-error.ts";
import type { Result } from "../../../engine/lib/result.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { type NlFailure, nlFailure } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SpecArgs } from "./spec-flags.ts";

/** Applies flags to a spec, leaving the other fields unchanged. */
export type SpecChange = (spec: JobSpec) => JobSpec;

export function oneOf<T extends string>(field: string, text: string, words: readonly T[]): T {
  const known = words.find((word) => word === text);
  if (known === undefined) throw rejection(notOneOf(field, words, text));
  return known;
}

/** Returns the spec, or throws a failure whose message starts with the field. */
export function orReject<T>(checked: Result<T, SpecError>): T {
  if (checked.ok) return checked.value;
  throw rejection(checked.error);
}

export function rejection({ field, message, suggestion }: SpecError): NlFailure {
  const where = field === "" ? "" : `${field}: `;
  return nlFailure("invalid_spec", `${where}${message}`, suggestion);
}

export function pairs(
  flag: string,
  texts: readonly string[],
  form = "KEY=VALUE",
): Readonly<Record<string, string>> {
  const table: [string, string][] = texts.map((pair) => {
    const equals = pair.indexOf("=");
    if (equals <= 0) throw new UsageError(`"${pair}" is not ${form}`, `${flag} ${form}`);
    return [pair.slice(0, equals), pair.slice(equals + 1)];
  });
  return Object.fromEntries(table);
}

export const isIdGiven = (args: Pick<SpecArgs, "id" | "idempotency-key">): boolean =>
  args.id !== undefined || args["idempotency-key"] !== undefined;
