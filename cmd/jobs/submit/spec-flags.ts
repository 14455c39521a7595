import { errorsAmong } from "../../../engine/documents/checks.ts";
import { parseNumberField } from "../../../engine/documents/jobs/field-rules.ts";
import { PLAIN_HAS_NETWORK, validateSpec } from "../../../engine/documents/jobs/spec-rules.ts";
import { unexpandedText } from "../../../engine/documents/unexpanded-text.ts";
import { withExplicit } from "../../../engine/model/job-fields/explicit-fields.ts";
import {
  type Field,
  type Flag as FieldFlag,
  isNumeric,
  type Values,
} from "../../../engine/model/job-fields/field.ts";
import {
  ALL_FIELDS,
  FIELD_FLAGS,
  type FieldEntry,
  valueIn,
  withValue,
} from "../../../engine/model/job-fields/field-list.ts";
import { describeField } from "../../../engine/model/job-fields/format-value.ts";
import type { JOB_FIELDS } from "../../../engine/model/job-fields/job-fields.ts";
import {
  type Args,
  type Flag,
  type FlagValue,
  inGroup,
  integerValue,
  type ListFlag,
  listFlag,
  type SwitchFlag,
  switchFlag,
  type ValueFlag,
  valueFlag,
} from "../../cli/args.ts";
import type { TYPE_ARGS } from "../../templates/type-flags.ts";
import { throwChecks } from "../../validate/throw-checks.ts";
import { type Caller, customFlags } from "./custom-flags.ts";
import type { Inherited } from "./here.ts";
import { oneOf, orReject, pairs, rejection, type SpecChange } from "./spec-values.ts";

/** The rows of the table of job fields, with those inside of groups. */
type Rows<Table> = Table[keyof Table] extends infer Row
  ? Row | (Row extends { readonly fields: infer Members } ? Rows<Members> : never)
  : never;

/** What `flagDefinition` returns for each flag of a row, with the flag's name. */
type Declared<Row> = Row extends { readonly flag: infer F; readonly type: infer Type }
  ? Definition<F, Type>
  : Row extends { readonly customFlags: readonly (infer F)[]; readonly type: infer Type }
    ? Definition<F, Type extends "list" ? "text" : Type>
    : never;

type Definition<F, Type> = F extends { readonly name: infer Name extends string }
  ? [Name, Kind<F & { readonly type: Type }>]
  : never;

type Kind<F> = F extends { readonly isSwitch: true } | { readonly type: "boolean" }
  ? SwitchFlag
  : F extends { readonly repeats: true } | { readonly type: "list" | "mapping" }
    ? ListFlag
    : ValueFlag;

type FieldArgs = { readonly [Entry in Declared<Rows<typeof JOB_FIELDS>> as Entry[0]]: Entry[1] };

/** The flags that describe a job. */
export type SpecArgs = Args<typeof SPEC_ARGS & typeof TYPE_ARGS>;

const VALUE_HINTS: Readonly<Partial<Record<Field["type"], string>>> = {
  number: "N",
  duration: "TIME",
  size: "SIZE",
  cpu: "CORES",
  choice: "NAME",
  mapping: "KEY=VALUE",
};

export const FIELD_ARGS = Object.fromEntries(
  FIELD_FLAGS.map(({ field, flag }) => [
    flag.name,
    inGroup(flag.helpGroup, flagDefinition(field, flag), flag.helpOrder),
  ]),
) as FieldArgs;

/** The flags of the table of job fields, and those of a submission. */
export const SPEC_ARGS = {
  ...FIELD_ARGS,
  accept: inGroup("failures", valueFlag("NAME,…", "Skip these checks (nl help warnings)")),
  id: inGroup("identity", valueFlag("ID", "Job id; reuse it to retry the same submission safely")),
  "idempotency-key": inGroup(
    "identity",
    valueFlag("KEY", "Submissions with the same key create only one job, from any machine"),
  ),
};

/** Parses the flags once, for any number of specs. Unlike a job file, this does not load zod. */
export function specFlags(
  args: SpecArgs,
  world: Caller,
  inherited: Inherited = "listed",
): SpecChange {
  checkFlagTexts(args);
  const values = new Map<string, FlagValue | undefined>(Object.entries(args));
  const changes = [
    ...customFlags(args, world, inherited),
    ...ALL_FIELDS.flatMap((entry) => {
      const value = values.get(entry.field.flag?.name ?? "");
      return value === undefined ? [] : flagChange(entry, value);
    }),
  ];
  return (before) => {
    const spec = changes.reduce((changed, change) => change(changed), before);
    if (spec.driver === "plain" && args.network === "none") {
      throw rejection(PLAIN_HAS_NETWORK);
    }
    const isGiven = (field: string): boolean => values.get(field.replace("_", "-")) !== undefined;
    return orReject(validateSpec(withExplicit(spec, isGiven)));
  };
}

/** Variables that are copied from the caller or from a file may be any text. */
function checkFlagTexts(args: SpecArgs): void {
  const written = (args.env ?? []).filter((one) => one.includes("="));
  const fields = {
    env: pairs("--env", written),
    artifacts: args.artifact ?? [],
    run: args.jobCommand.join(" "),
  };
  const errors = errorsAmong(unexpandedText(fields, new Set()), args.accept ?? null);
  throwChecks(errors, ({ path: [, name] }) =>
    name === undefined ? "--artifact" : `--env ${name}`,
  );
}

/** Flags add to lists and mappings, and replace other values. */
function flagChange(entry: FieldEntry, given: FlagValue): SpecChange {
  const { field } = entry;
  if (typeof given !== "object") {
    const value = typeof given === "string" ? parseValue(entry, given) : given;
    return (spec) => withValue(spec, entry, value);
  }
  if (field.type === "list")
    return (spec) => withValue(spec, entry, [...(valueIn(spec, entry) as string[]), ...given]);
  const added = pairs(`--${field.flag?.name}`, given);
  return (spec) => withValue(spec, entry, { ...(valueIn(spec, entry) as Values), ...added });
}

function parseValue({ field, path }: FieldEntry, text: string): unknown {
  if (field.type === "number") return integerValue(field.flag?.name ?? "", text, field);
  if (field.type === "choice") return oneOf(path, text, field.choices.filter(Boolean));
  if (!isNumeric(field)) return text;
  return orReject(parseNumberField(path, field, field.type === "size" ? inNlUnits(text) : text));
}

/** Docker's flags write 64Mi as `64m` or `64mb`. In a file, Kubernetes reads `m` as thousandths. */
const inNlUnits = (size: string): string =>
  size.replace(/(?<=\d)([kmgt])b?$/, (_, unit: string) => `${unit.toUpperCase()}i`);

function flagDefinition(field: Field, flag: FieldFlag): Flag {
  const repeats =
    flag.repeats ?? (field.type === "mapping" || (field.type === "list" && flag === field.flag));
  const description = flagHelp(field, flag) + (repeats ? "; may be repeated" : "");
  if (field.type === "boolean" || flag.isSwitch) return switchFlag(description, flag.alias);
  const declare = repeats ? listFlag : valueFlag;
  return declare(flag.value ?? VALUE_HINTS[field.type] ?? "TEXT", description, flag.alias);
}

function flagHelp(field: Field, flag: FieldFlag): string {
  const text = describeField(field, flag.description ?? field.description.replaceAll("`", ""));
  if (field.type !== "choice") return text;
  const choices = field.choices
    .filter(Boolean)
    .map((choice) => (choice === field.default ? `${choice} (default)` : choice));
  return `${text}: ${choices.slice(0, -1).join(", ")} or ${choices.at(-1)}`;
}
