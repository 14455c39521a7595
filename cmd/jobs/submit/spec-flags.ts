import type { ArgsDef } from "citty";
import { errorsAmong } from "../../../engine/documents/checks.ts";
import { parseNumberField } from "../../../engine/documents/jobs/field-rules.ts";
import { PLAIN_HAS_NETWORK, validateSpec } from "../../../engine/documents/jobs/spec-rules.ts";
import { unexpandedText } from "../../../engine/documents/unexpanded-text.ts";
import { withExplicit } from "../../../engine/model/job-fields/explicit-fields.ts";
import {
  type Field,
  type Flag,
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
import { switchFlag, valueFlag } from "../../cli/command.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { throwChecks } from "../../validate/throw-checks.ts";
import { type Caller, customFlags } from "./custom-flags.ts";
import type { Inherited } from "./here.ts";
import { oneOf, orReject, pairs, rejection, type SpecChange } from "./spec-values.ts";

const VALUE_HINTS: Readonly<Partial<Record<Field["type"], string>>> = {
  number: "N",
  duration: "TIME",
  size: "SIZE",
  cpu: "CORES",
  choice: "NAME",
  mapping: "KEY=VALUE",
};

export const FIELD_ARGS: ArgsDef = {};
const REPEATABLE: string[] = [];
for (const { field, flag } of FIELD_FLAGS) {
  const repeats =
    flag.repeats ?? (field.type === "mapping" || (field.type === "list" && flag === field.flag));
  FIELD_ARGS[flag.name] = flagDefinition(field, flag, repeats);
  if (repeats) REPEATABLE.push(flag.name);
}

/** The flags of the table of job fields, and those of a submission. */
export const SPEC_ARGS: ArgsDef = {
  ...FIELD_ARGS,
  accept: valueFlag("NAME,…", "Skip these checks (nl help warnings)"),
  id: valueFlag("ID", "Job id; reuse it to retry the same submission safely"),
  "idempotency-key": valueFlag(
    "KEY",
    "Submissions with the same key create only one job, from any machine",
  ),
};

export const SPEC_REPEAT: readonly string[] = REPEATABLE;

/** Parses the flags once, for any number of specs. Unlike a job file, this does not load zod. */
export function specFlags(
  invocation: Invocation,
  world: Caller,
  inherited: Inherited = "listed",
): SpecChange {
  checkFlagTexts(invocation);
  const given = ALL_FIELDS.filter(({ field: { flag } }) => flag && invocation.isGiven(flag.name));
  const changes = [
    ...customFlags(invocation, world, inherited),
    ...given.map((entry) => flagChange(entry, invocation)),
  ];
  return (before) => {
    const spec = changes.reduce((changed, change) => change(changed), before);
    if (spec.driver === "plain" && invocation.text("network") === "none") {
      throw rejection(PLAIN_HAS_NETWORK);
    }
    const isGiven = (field: string): boolean => invocation.isGiven(field.replace("_", "-"));
    return orReject(validateSpec(withExplicit(spec, isGiven)));
  };
}

/** Variables that are copied from the caller or from a file may be any text. */
function checkFlagTexts(invocation: Invocation): void {
  const written = invocation.list("env").filter((one) => one.includes("="));
  const fields = {
    env: pairs("--env", written),
    artifacts: invocation.list("artifact"),
    run: invocation.command.join(" "),
  };
  const errors = errorsAmong(unexpandedText(fields, new Set()), invocation.text("accept"));
  throwChecks(errors, ({ path: [, name] }) =>
    name === undefined ? "--artifact" : `--env ${name}`,
  );
}

/** Flags add to lists and mappings, and replace other values. */
function flagChange(entry: FieldEntry, invocation: Invocation): SpecChange {
  const { field } = entry;
  const name = field.flag?.name ?? "";
  if (field.type === "list") {
    const items = invocation.list(name);
    return (spec) => withValue(spec, entry, [...(valueIn(spec, entry) as string[]), ...items]);
  }
  if (field.type === "mapping") {
    const added = pairs(`--${name}`, invocation.list(name));
    return (spec) => withValue(spec, entry, { ...(valueIn(spec, entry) as Values), ...added });
  }
  const value = parseValue(entry, name, invocation);
  return (spec) => (value === null ? spec : withValue(spec, entry, value));
}

function parseValue({ field, path }: FieldEntry, name: string, invocation: Invocation): unknown {
  if (field.type === "boolean") return invocation.toggle(name);
  if (field.type === "number") return invocation.integer(name, field.min, field.max);
  const text = invocation.text(name);
  if (text === null) return null;
  if (field.type === "choice") return oneOf(path, text, field.choices.filter(Boolean));
  if (!isNumeric(field)) return text;
  return orReject(parseNumberField(path, field, field.type === "size" ? inNlUnits(text) : text));
}

/** Docker's flags write 64Mi as `64m` or `64mb`. In a file, Kubernetes reads `m` as thousandths. */
const inNlUnits = (size: string): string =>
  size.replace(/(?<=\d)([kmgt])b?$/, (_, unit: string) => `${unit.toUpperCase()}i`);

function flagDefinition(field: Field, flag: Flag, repeats: boolean): ArgsDef[string] {
  const description = flagHelp(field, flag) + (repeats ? "; may be repeated" : "");
  if (field.type === "boolean" || flag.isSwitch) return switchFlag(description, flag.alias);
  return valueFlag(flag.value ?? VALUE_HINTS[field.type] ?? "TEXT", description, flag.alias);
}

function flagHelp(field: Field, flag: Flag): string {
  const text = describeField(field, flag.description ?? field.description.replaceAll("`", ""));
  if (field.type !== "choice") return text;
  const choices = field.choices
    .filter(Boolean)
    .map((choice) => (choice === field.default ? `${choice} (default)` : choice));
  return `${text}: ${choices.slice(0, -1).join(", ")} or ${choices.at(-1)}`;
}
