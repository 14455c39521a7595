import type { Field, Fields, GroupField, Values } from "./field.ts";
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

const entriesOf = (fields: Fields, group: FieldEntry | null): readonly FieldEntry[] =>
  Object.entries(fields).map(([key, field]) => ({
    key,
    field,
    group: group?.key ?? null,
    path: `${group === null ? "" : `${group.path}.`}${field.name ?? key}`,
  }));

export const TOP_LEVEL_FIELDS = entriesOf(JOB_FIELDS, null);

/** Each group is followed by its members. */
export const ALL_FIELDS = TOP_LEVEL_FIELDS.flatMap((entry) =>
  entry.field.type === "group" ? [entry, ...entriesOf(entry.field.fields, entry)] : [entry],
);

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

/** Maps the members of a group, keeping their keys. */
export const mapMembers = <T>(
  { fields }: GroupField,
  map: (field: Field) => T,
): Record<string, T> =>
  Object.fromEntries(Object.entries(fields).map(([key, field]) => [key, map(field)]));
