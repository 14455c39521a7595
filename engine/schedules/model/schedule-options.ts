import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { formatNumber } from "../../model/job-fields/format-value.ts";
import { hasAlertRules } from "./schedule.ts";
import type { ScheduleOptions } from "./schedule-fields.ts";
import { SCHEDULE_FIELDS, type ScheduleField, type ScheduleOption } from "./schedule-fields.ts";

export type OptionRow = ScheduleOption<keyof ScheduleOptions> & {
  readonly key: keyof ScheduleOptions;
  readonly field: string;
  /** As in `alert.failing`. */
  readonly path: string;
};

/** A message, a command, a stored schedule or its JSON. */
type WithOptions = { readonly [Key in keyof ScheduleOptions]?: unknown };

export const OPTION_ROWS: readonly OptionRow[] = Object.entries<
  ScheduleField<keyof ScheduleOptions>
>(SCHEDULE_FIELDS).flatMap(([field, { options = {} }]) =>
  Object.entries(options).map(([key, option]) => ({
    ...option,
    key: key as keyof ScheduleOptions,
    field,
    path: option.part === undefined ? field : `${field}.${option.part}`,
  })),
);

/** Of one shape, which the runtime reads much faster than the rows themselves. */
const KEYS = OPTION_ROWS.map((row) => ({ row, key: row.key, unset: row.default }));

const DEFAULTS = Object.fromEntries(OPTION_ROWS.map((row) => [row.key, row.default]));

/** Every option, with the default for one that is absent or above `level`. Does not validate. */
export function pickOptions(source: WithOptions, level = Infinity): ScheduleOptions {
  const options: Record<string, unknown> = { ...DEFAULTS };
  for (const { row, key } of KEYS) {
    const value = source[key];
    if (value != null && (row.level ?? 0) <= level) options[key] = value;
  }
  return options as ScheduleOptions;
}

export function optionsToWire(source: WithOptions) {
  const options = pickOptions(source);
  return { ...options, description: options.description || undefined };
}

/** The options as a definition and a log command group them. */
export function groupOptions(options: ScheduleOptions) {
  const { description, noSuccessForMillis, runningForMillis, alertFailing, ...run } = options;
  const alert = { noSuccessForMillis, runningForMillis, alertFailing };
  return { run, ...(description && { description }), ...(hasAlertRules(alert) && { alert }) };
}

/** The options that differ. With `{}` as `other`, those that are set. */
export function changedOptions(one: WithOptions, other: WithOptions): readonly OptionRow[] {
  const changed: OptionRow[] = [];
  for (const { row, key, unset } of KEYS) {
    if ((one[key] ?? unset) !== (other[key] ?? unset)) changed.push(row);
  }
  return changed;
}

/** The stored options that a client omits only because they are newer than it is. */
export function preservedOptions(
  stored: WithOptions,
  sent: WithOptions,
  clientLevel: number,
): Partial<ScheduleOptions> {
  if (clientLevel >= FEATURE_LEVEL) return {};
  const sentPaths = new Set(changedOptions(sent, {}).map((row) => row.path));
  const isOmitted = ({ key, path, refines }: OptionRow): boolean =>
    refines ? sent[key] === undefined && sent[refines] === stored[refines] : !sentPaths.has(path);
  const rows = changedOptions(stored, {}).filter(
    (row) => (row.level ?? 0) > clientLevel && isOmitted(row),
  );
  const remains = (key: keyof ScheduleOptions): boolean =>
    sent[key] !== undefined || rows.some((row) => row.key === key);
  const valid = rows.filter(({ requires }) => requires === undefined || remains(requires));
  return Object.fromEntries(valid.map((row) => [row.key, stored[row.key]]));
}

/** The options as a file writes them, without defaults. */
export function optionFields(source: WithOptions): Readonly<Record<string, unknown>> {
  const options = pickOptions(source);
  const fields: Record<string, unknown> = {};
  for (const row of OPTION_ROWS) {
    const { field, part, print } = row;
    const value = print ? print(options) : printValue(row, options[row.key]);
    if (value === undefined) continue;
    fields[field] = part ? Object.assign({}, fields[field], { [part]: value }) : value;
  }
  return fields;
}

function printValue(row: OptionRow, value: unknown): unknown {
  if (value === row.default) return undefined;
  return row.type === "duration" ? formatNumber("duration", Number(value)) : value;
}
