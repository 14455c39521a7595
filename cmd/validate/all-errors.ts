import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import { asFailure, NlFailure } from "../cli/nl-failure.ts";

const ERRORS_MAX = 20;
/** Other fields refer to these, and would seem wrong without them. */
const REFERENCED = ["jobs", "finally", "parameters", "type", "array", "result", "after"];

/**
 * Calls a reader that throws its first error. The invalid field is then left out and the rest is read
 * again, so that one failure has all errors. `depth` is that of `value` in its document.
 */
export async function withAllErrors<T>(
  value: unknown,
  read: (value: unknown) => T | Promise<T>,
  depth = 0,
): Promise<T> {
  try {
    return await read(value);
  } catch (cause) {
    const first = asFailure(cause);
    const removed: string[] = [];
    let rest = withoutField(value, first.path.slice(depth));
    while (rest !== null && removed.push(rest.key) < ERRORS_MAX) {
      const next: unknown = await Promise.try(read, rest.value).catch((error: unknown) => error);
      if (!(next instanceof NlFailure)) break;
      rest = withoutField(rest.value, next.path.slice(depth));
      if (rest !== null && !isConsequence(next, removed)) first.others.push(next.error);
    }
    throw first;
  }
}

/** Reads parts that are independent of each other, and throws their errors as one failure. */
export async function readEach<Part, T>(
  parts: readonly Part[],
  read: (part: Part) => Promise<T>,
): Promise<T[]> {
  const values: T[] = [];
  const failures: NlFailure[] = [];
  for (const part of parts) {
    const value = await read(part).catch(asFailure);
    if (!(value instanceof NlFailure)) values.push(value);
    else if (failures.push(value) === ERRORS_MAX || value.error.code !== "invalid_spec") break;
  }
  const [first] = failures;
  if (first === undefined) return values;
  const all = failures.flatMap(({ error, others }) => [error, ...others]);
  // Every use of an invalid template has its error.
  const distinct = [...new Map(all.map((error) => [error.message, error])).values()];
  first.others.splice(0, first.others.length, ...distinct.slice(1, ERRORS_MAX));
  throw first;
}

/** Null if there is no such field, or the rest cannot be checked without it. */
function withoutField(
  value: unknown,
  [key = "", ...below]: readonly string[],
): { readonly value: unknown; readonly key: string } | null {
  if (!isMapping(value) || !Object.hasOwn(value, key)) return null;
  const isInStep = ["jobs", "finally"].includes(key) && below.length > 1;
  if (REFERENCED.includes(key) && !isInStep) return null;
  const { [key]: inner, ...others } = value;
  if (below.length === 0 || !isMapping(inner)) return { value: others, key };
  const changed = withoutField(inner, below);
  return changed && { ...changed, value: { ...value, [key]: changed.value } };
}

/** A rule between two fields names the other one. */
function isConsequence({ message, path }: NlFailure, removed: readonly string[]): boolean {
  const [, sentence = ""] = message.split(`${path.join(".")}: `);
  return sentence.split(/\W+/).some((word) => removed.includes(word) && !path.includes(word));
}
