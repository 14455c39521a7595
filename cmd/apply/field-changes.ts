import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { FROM_CALLER_LABEL } from "../../engine/model/jobs/here.ts";
import { credentialMask } from "./credential-mask.ts";

/** The old and the new value of one field, with credentials masked. Null means not set. */
export type FieldChange = {
  readonly field: string;
  readonly before: unknown;
  readonly after: unknown;
  /** The same as lines of a diff. Of a longer text, they have only the part that differs. */
  readonly lines: readonly string[];
};

/** Compares the real values, so a changed credential is listed although both sides read the same. */
export function fieldChanges(oldFields: Values, newFields: Values): readonly FieldChange[] {
  const [before, after] = [new Map(leaves(oldFields)), new Map(leaves(newFields))];
  const mask = credentialMask([...before, ...after]);
  return [...new Set([...before.keys(), ...after.keys()])].flatMap((field) => {
    const [was, is] = [before.get(field) ?? null, after.get(field) ?? null];
    if (Bun.deepEquals(was, is)) return [];
    // nl adds this label itself, and the preview marks the variables that it lists.
    if (was === null && field.endsWith(`.labels.${FROM_CALLER_LABEL}`)) return [];
    const masked = { field, before: mask(field, was), after: mask(field, is) };
    return { ...masked, lines: diffLines(masked, linesOf(was), linesOf(is)) };
  });
}

/** A list is one value, except that the parameters are listed by name. */
function leaves(fields: Values, prefix = ""): readonly (readonly [string, unknown])[] {
  return Object.entries(fields).flatMap(([key, written]) => {
    const value =
      key === "parameters" && Array.isArray(written)
        ? Object.fromEntries(written.map(({ name, ...rest }) => [name, rest]))
        : written;
    const hasFields = isMapping(value) && Object.keys(value).length > 0;
    return hasFields ? leaves(value, `${prefix}${key}.`) : [[prefix + key, value] as const];
  });
}

function linesOf(value: unknown): readonly string[] {
  if (value === null) return [];
  return (typeof value === "string" && value !== "" ? value : JSON.stringify(value)).split("\n");
}

/** Masking keeps the number of lines, so the real lines decide which of the masked ones to print. */
function diffLines(
  { field, before, after }: Omit<FieldChange, "lines">,
  was: readonly string[],
  is: readonly string[],
): readonly string[] {
  const shared = Math.min(was.length, is.length);
  let [head, tail] = [0, 0];
  while (head < shared && was[head] === is[head]) head++;
  while (head + tail < shared && was.at(-1 - tail) === is.at(-1 - tail)) tail++;
  const isText = Math.max(was.length, is.length) > 1;
  const side = (sign: string, lines: readonly string[]): readonly string[] =>
    lines
      .slice(head, lines.length - tail)
      .map((line) => `${sign} ${isText ? " " : `${field}:`} ${line}`);
  const title = isText ? [`  ${field}, from line ${head + 1}:`] : [];
  return [...title, ...side("-", linesOf(before)), ...side("+", linesOf(after))];
}
