import type { Field, Fields, Flag, Values } from "./field.ts";
import { JOB_FIELDS } from "./job-fields.ts";

type Table = typeof JOB_FIELDS;

/** The keys of the rows that have these properties. */
export type KeysWith<Row> = {
  [Key in keyof Table]: Table[Key] extends Row ? Key : never;
}[keyof Table];

export type CustomKey = KeysWith<{ type: "custom" }>;

export type FieldEntry = {
  /** The property of `JobSpec`, or of its group. */
  readonly key: string;
  readonly field: Field;
  /** The group's property of `JobSpec`; null for a top-level field. */
  readonly group: string | null;
  /** The name in error messages, such as `resources.cpu`. */
  readonly path: string;
};

// Every nl command derives lists from the table at startup. That code uses loops, `filter` and `map`,
// because `flatMap` is slow before it is compiled.
const all: FieldEntry[] = [];
const flags: { readonly field: Field; readonly flag: Flag }[] = [];
addEntries(JOB_FIELDS, null, "");

function addEntries(fields: Fields, group: string | null, prefix: string): void {
  for (const key in fields) {
    const field = fields[key] as Field;
    const path = prefix + (field.name ?? key);
    all.push({ key, field, group, path });
    for (const flag of field.flag ? [field.flag] : (field.customFlags ?? [])) {
      flags.push({ field, flag });
    }
    if (field.type === "group") addEntries(field.fields, key, `${path}.`);
  }
}

/** Each group is followed by its members. */
export const ALL_FIELDS: readonly FieldEntry[] = all;

export const FIELD_FLAGS: Readonly<typeof flags> = flags;

export type ConfidentialKey = KeysWith<{ isConfidential: true }>;

export const CONFIDENTIAL_FIELDS = all.filter(
  ({ field }) => "isConfidential" in field && field.isConfidential,
);

/** The fields that a feature level above 1 introduced. */
export const NEWER_FIELDS = all.filter(({ field }) => field.level !== undefined);

export const valueIn = (spec: Values, { key, group }: FieldEntry): unknown =>
  group === null ? spec[key] : (spec[group] as Values)[key];

export const withValue = <Spec extends Values>(
  spec: Spec,
  { key, group }: FieldEntry,
  value: unknown,
): Spec =>
  group === null
    ? { ...spec, [key]: value }
    : { ...spec, [group]: { ...(spec[group] as Values), [key]: value } };
