import type { JobSpec } from "../../model/job-spec.ts";
import { type SpecError, specError } from "./spec-error.ts";

/** No underscores, so that two names never give the same environment variable. */
const NAME = /^[a-z][a-z0-9-]{0,62}$/;

/** What nl counts by itself, with the job field for it. */
const BUILT_IN: ReadonlyMap<string, string> = new Map([
  ["gpu", "gpus"],
  ["gpus", "gpus"],
  ["cpu", "cpu"],
  ["memory", "memory"],
]);

/** An attempt gets the number of each of its units in a variable. */
const CLAIM_MAX = 1_000;
export const RESOURCE_AMOUNT_MAX = 1_000_000;

/** One sentence, or null if a resource can have this name. */
export function resourceNameError(name: string): string | null {
  const field = BUILT_IN.get(name);
  if (field !== undefined) return `${name} is built in, and jobs request it with --${field}`;
  return NAME.test(name)
    ? null
    : `"${name}" is not a resource name: use lower-case letters, digits and hyphens, starting with a letter`;
}

export function checkReserve({ reserve }: JobSpec): SpecError | null {
  const rejected = (message: string) => specError("reserve", message, "reserve: {licence: 1}");
  const seen = new Set<string>();
  for (const text of reserve) {
    const [, name = "", amount = "1"] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
    const error = resourceNameError(name);
    if (error !== null) return rejected(error);
    if (!/^[1-9]\d*$/.test(amount) || Number(amount) > CLAIM_MAX) {
      return rejected(`the amount of ${name} must be a whole number from 1 to ${CLAIM_MAX}`);
    }
    if (seen.has(name)) return rejected(`${name} is listed twice`);
    seen.add(name);
  }
  return null;
}
