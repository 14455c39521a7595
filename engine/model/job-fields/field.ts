/** The shape of a row in the table of job fields (`job-fields.ts`). */

import type { JobSpec } from "../job-spec.ts";

/** The titles under which help lists the flags of a job, in that order. */
export const HELP_GROUPS = {
  common: "Common flags",
  files: "Files and secrets",
  resources: "Resources",
  placement: "Placement",
  arrays: "Arrays",
  failures: "Failures",
  sandbox: "Container and sandbox",
  cron: "Cron's rules",
  notifications: "Notifications",
  templates: "Templates",
  identity: "Identity",
} as const;

export type Flag = {
  readonly name: string;
  readonly helpGroup: keyof typeof HELP_GROUPS;
  /** The position in that group. Flags without one follow, in the order of the table. */
  readonly helpOrder?: number;
  readonly alias?: string;
  /** What the help shows for the value, such as `DIR`. Most types of field have a default. */
  readonly value?: string;
  /** Replaces the field's description. The default value and the choices are appended. */
  readonly description?: string;
  /** Lists and mappings always repeat. */
  readonly repeats?: true;
  /** The flag takes no value, although its field is not a boolean. */
  readonly isSwitch?: true;
};

type Common<T> = {
  /** The name in job files and error messages. Without one, job files cannot set the field. */
  readonly name?: string;
  /** For the manual and OpenAPI, in Markdown. A numeric default is appended. */
  readonly description: string;
  /** Absent only for the fields that client programs have always had to set themselves. */
  readonly default?: T;
  /**
   * The feature level that introduced the field; absent = 1. A spec that sets the field is accepted
   * only by clusters of that level. Its default is sent as protobuf's zero value, so that a spec
   * without the field has the same bytes in every version.
   */
  readonly level?: number;
  /** A flag of `nl run` and `nl submit` that is parsed according to the field's type. */
  readonly flag?: Flag;
  /** Flags with their own syntax, parsed in `cmd/jobs/submit/custom-flags.ts`. */
  readonly customFlags?: readonly Flag[];
};

/** Durations are in milliseconds, sizes in bytes and CPU in thousandths of a core. */
export type NumberField = Common<number> & {
  readonly type: "number" | "duration" | "size" | "cpu";
  readonly default: number;
  /** The default is always accepted, so 0 can mean "not set". */
  readonly min: number;
  readonly max: number;
  /** A written 0 is out of range, because it would not mean "not set" to its author. */
  readonly rejectsZero?: true;
  /** What to write instead of a value that is out of range. */
  readonly hint?: (value: number) => string;
  /** Another field of the group, whose value is this field's default if it is larger. */
  readonly defaultAtLeast?: string;
};

/** A rule for non-empty text, or for each item of a list. */
export type Format = { readonly pattern: RegExp; readonly message: string; readonly hint: string };

type TextField = Common<string> & {
  readonly type: "text";
  readonly format?: Format;
  /** Job files may write `[A, B]` for `A,B`. */
  readonly acceptsList?: true;
};

type BooleanField = Common<false> & { readonly type: "boolean" };

type ChoiceField<T> = Common<T> & { readonly type: "choice"; readonly choices: readonly T[] };

export type ListField = Common<readonly string[]> & {
  readonly type: "list";
  readonly maxItems?: number;
  readonly format?: Format;
  /** Job files may write `{KEY: VALUE}` for `[KEY=VALUE]`. */
  readonly acceptsMapping?: true;
  /** The values of that mapping may be numbers. */
  readonly hasAmounts?: true;
};

type MappingField = Common<never> & { readonly type: "mapping" };

type ExitCodesField = Common<readonly number[]> & { readonly type: "exit-codes" };

/** A field with its own syntax. The compiler requires a parser and a printer for it. */
type CustomField<T> = Common<T> & { readonly type: "custom" };

export type GroupField<Members = Fields> = Common<never> & {
  readonly type: "group";
  readonly fields: Members;
  /** The member that a plain number stands for in job files. */
  readonly shorthand?: string;
  /** The members are fields of the `JobSpec` message itself. */
  readonly isFlatOnWire?: true;
};

export type Field =
  | NumberField
  | TextField
  | BooleanField
  | ChoiceField<string>
  | ListField
  | MappingField
  | ExitCodesField
  | CustomField<unknown>
  | GroupField;

export interface Fields {
  readonly [key: string]: Field;
}

/** What the author of a top-level field must decide. The members of a group share its answers. */
type Traits = {
  /**
   * Another value can change what a completed step has produced, so a repair runs the step again.
   * Apply reads this, so it is frozen for the fields of a released level.
   */
  readonly changesWork: boolean;
  /** Only users who may read the job's output see the value, and summaries omit it. */
  readonly isConfidential: boolean;
};

export type JobTable = { readonly [Key in keyof JobSpec]-?: FieldTable<JobSpec>[Key] & Traits };

/** One row for each property of `T`, of a type that fits the property. */
type FieldTable<T> = {
  readonly [Key in keyof T]-?: RowFor<Required<T>[Key]> | CustomField<T[Key]>;
};

type RowFor<T> = [T] extends [boolean]
  ? BooleanField
  : [T] extends [number]
    ? NumberField
    : [T] extends [string]
      ? string extends T
        ? TextField
        : ChoiceField<T>
      : [T] extends [readonly string[]]
        ? ListField
        : [T] extends [readonly number[]]
          ? ExitCodesField
          : string extends keyof T
            ? MappingField
            : GroupField<FieldTable<T>>;

/** A spec, a group in it or a document, for code that walks the table. */
export type Values = Readonly<Record<string, unknown>>;

/** The default of a numeric field, given the values of the other fields of its group. */
export const defaultAmong = (field: NumberField, group: Values): number =>
  field.defaultAtLeast === undefined
    ? field.default
    : Math.max(field.default, Number(group[field.defaultAtLeast]));

export const isNumeric = (field: Field): field is NumberField => "max" in field;
