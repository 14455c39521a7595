import { diffArrays } from "diff/lib/diff/array.js";
import { isMapping } from "../../engine/lib/collections/is-mapping.ts";
import type { Values } from "../../engine/model/job-fields/field.ts";
import { FROM_CALLER_LABEL } from "../../engine/model/jobs/here.ts";
import { credentialMask } from "./credential-mask.ts";

/** The old and the new value of one field, with credentials masked. Null means not set. */
export type FieldChange = {
  readonly field: string;
  readonly before: unknown;
  readonly after: unknown;
  /** The same as lines of a diff. Of a longer text, they have only the parts that differ. */
  readonly lines: readonly string[];
};

/** The time of a diff grows with the square of its edits. With more, the whole text counts as replaced. */
const EDITS_MAX = 2_000;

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
  const parts = diffArrays([...was], [...is], { maxEditLength: EDITS_MAX }) ?? [
    { removed: true, added: false, count: was.length },
    { removed: false, added: true, count: is.length },
  ];
  const isText = Math.max(was.length, is.length) > 1;
  const label = isText ? " " : `${field}:`;
  const [oldLines, newLines] = [linesOf(before), linesOf(after)];
  let [oldAt, newAt, isInGroup] = [0, 0, false];
  return parts.flatMap(({ removed, added, count }) => {
    const title = isText && !isInGroup ? [`  ${field}, from line ${oldAt + 1}:`] : [];
    const lines = added
      ? newLines.slice(newAt, newAt + count).map((line) => `+ ${label} ${line}`)
      : oldLines.slice(oldAt, oldAt + count).map((line) => `- ${label} ${line}`);
    if (!added) oldAt += count;
    if (!removed) newAt += count;
    isInGroup = added || removed;
    return isInGroup ? [...title, ...lines] : [];
  });
}
