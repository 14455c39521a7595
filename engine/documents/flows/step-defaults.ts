import { isMapping } from "../../lib/collections/is-mapping.ts";
import type { Fields } from "../document-error.ts";
import { type SpecError, specError } from "../jobs/spec-error.ts";

/** Merged key by key. In any other field, a step's value replaces the default. */
const MERGED = ["env", "labels", "resources", "retries", "parameters"];

export function withStepDefaults(defaults: Fields, step: Fields): Fields {
  const merged = MERGED.flatMap((field) => {
    const [shared, own] = [defaults[field], step[field]];
    if (!isMapping(shared) && !isMapping(own)) return [];
    const [under, over] = [longForm(field, shared), longForm(field, own)];
    return isMapping(under) && isMapping(over) ? [[field, { ...under, ...over }]] : [];
  });
  return { ...inheritedDefaults(defaults, step), ...step, ...Object.fromEntries(merged) };
}

/** The defaults that the step does not replace. `run` and `command` replace each other. */
export function inheritedDefaults(defaults: Fields, step: Fields): Fields {
  const hasProgram = step["run"] !== undefined || step["command"] !== undefined;
  const isReplaced = (field: string): boolean =>
    field === "run" || field === "command"
      ? hasProgram
      : Object.hasOwn(step, field) && !MERGED.includes(field);
  return Object.fromEntries(Object.entries(defaults).filter(([field]) => !isReplaced(field)));
}

/** `retries: 2` is short for `retries: {count: 2}`. */
const longForm = (field: string, value: unknown): unknown =>
  field === "retries" && typeof value === "number" ? { count: value } : value;

export function defaultsError(defaults: unknown): SpecError | null {
  if (!isMapping(defaults)) {
    return specError("defaults", "must be a mapping of job fields", "defaults: {retries: 2}");
  }
  const own = ["name", "after"].find((field) => Object.hasOwn(defaults, field));
  return own === undefined
    ? null
    : specError(`defaults.${own}`, "cannot be the same for every step", "set it in each step");
}
