import { hostname } from "node:os";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { effectsField } from "../../engine/records/schedule-record.ts";
import type { FormatArgs } from "../cli/args.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { isForPeople, outputFormat, type Printing, printRows } from "../print/print.ts";
import type { ApplyArgs } from "./apply.ts";
import type { FieldChange } from "./field-changes.ts";
import type { PrintedStep } from "./plan.ts";
import { effectLines, withNetEffects } from "./run-effects.ts";

/** Prints one row for each step. A preview also has the values, in the form of a diff. */
export function printSteps(
  all: readonly PrintedStep[],
  context: CommandContext<FormatArgs & Pick<ApplyArgs, "dry-run">> & {
    readonly withValues?: boolean;
  },
): void {
  const { args, world, withValues = args["dry-run"] === true } = context;
  const steps = withNetEffects(all);
  printRows(steps, printing(world), context);
  const warnings = effectLines(steps.flatMap(({ effects = [] }) => effects));
  if (!withValues || !isForPeople(outputFormat(args))) {
    world.err(warnings);
    return;
  }
  // The output of a preview is what reviewers read.
  if (warnings !== "") world.out(`\n${warnings}`);
  for (const step of steps.filter(({ values }) => values.length > 0)) {
    const lines = step.values.flatMap((value) => {
      const source = !step.isStored && isFromShell(value, world) ? "  # from your shell" : "";
      return value.lines.map((line) => (line.startsWith("+") ? line + source : line));
    });
    const title = `@@ ${step.kind} ${step.name}: ${step.change} @@`;
    world.out(`\n${[title, ...lines].map(cleanLine).join("\n")}\n`);
  }
}

const SHELL_FIELD = /^(?:jobs|finally)\..+\.(?:env\.(\w+)|machine|umask)$/;

/** A job with `here` takes these from the caller, unless the file sets them. */
function isFromShell({ field, after }: FieldChange, { env }: World): boolean {
  if (field.endsWith(".machine") && after !== hostname()) return false;
  const [found, variable] = SHELL_FIELD.exec(field) ?? [];
  return (
    found !== undefined && after !== null && (variable === undefined || after === env[variable])
  );
}

/** Nothing in the file shows such a change, so the row names it even without a preview. */
function shellNote({ change, values, isStored }: PrintedStep, world: World): string {
  if (change !== "changed" || isStored) return "";
  const fields = values.filter((one) => isFromShell(one, world));
  const names = new Set(fields.map(({ field }) => field.split(".").at(-1)));
  return names.size === 0 ? "" : `takes ${[...names].join(", ")} from your shell`;
}

const FIELDS_LISTED = 6;

/** The paths of a whole new flow would fill several lines. */
function fieldsText({ fields: names, values }: PrintedStep): string {
  const fields = names.map((name) => name + fateOf(name, values));
  if (fields.length <= FIELDS_LISTED) return fields.join(", ");
  const listed = fields.slice(0, FIELDS_LISTED - 1);
  return `${listed.join(", ")} and ${fields.length - listed.length} more (-o json lists all)`;
}

/** The cluster names a step without a field if the whole step is new or was taken out. */
function fateOf(name: string, values: readonly FieldChange[]): string {
  if (!/^(?:jobs|finally)\.[^.]+$/.test(name)) return "";
  const own = values.filter(({ field }) => field.startsWith(`${name}.`));
  if (own.length === 0) return "";
  if (own.every(({ before }) => before === null)) return " (added)";
  return own.every(({ after }) => after === null) ? " (removed)" : "";
}

const printing = (world: World): Printing<PrintedStep> => ({
  columns: [
    { title: "CHANGE", value: ({ change }) => (change === "same" ? "-" : change) },
    { title: "KIND", value: ({ kind }) => kind },
    { title: "NAME", value: ({ name }) => name },
    {
      title: "WHAT",
      value: (step) =>
        [fieldsText(step), shellNote(step, world), step.note].filter(Boolean).join("; "),
    },
  ],
  data: ({ kind, name, change, fields, previousOwner, values, loses, effects, isStored }) => ({
    kind,
    name,
    change,
    fields,
    ...(previousOwner && { previousOwner }),
    values: values.map((value) => {
      const { lines: _, ...rest } = value;
      return { ...rest, ...(!isStored && isFromShell(value, world) && { fromShell: true }) };
    }),
    ...(change === "removed" && { loses }),
    ...effectsField(effects),
  }),
  name: ({ name }) => name,
});
