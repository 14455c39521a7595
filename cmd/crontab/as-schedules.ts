import { parseSchedule } from "../../engine/config/schedule-document.ts";
import type { SpecError } from "../../engine/config/spec-error.ts";
import { cleanLine, escapeControls } from "../../engine/lib/clean-text.ts";
import type { Fields, Item } from "./read-crontab.ts";
import { scheduleName } from "./schedule-name.ts";

export type Imported = {
  readonly schedules: Readonly<Record<string, Fields>>;
  /** The same, with all that stood around them as comments. */
  readonly yaml: string;
  /** A sentence for each line that is no schedule here. */
  readonly refused: readonly string[];
};

/** A part of a file for `nl apply`, whose rules judge each line. `complete` has the last word. */
export function asSchedules(
  items: readonly Item[],
  complete: (fields: Fields) => Fields,
): Imported {
  const schedules: Record<string, Fields> = {};
  const refused: string[] = [];
  const yaml = items.map((item) => {
    if (item.kind === "comment") return remark(item.text);
    const name = item.kind === "fault" ? "" : scheduleName(item.command, schedules);
    const fields = item.kind === "fault" ? {} : complete(item.fields);
    const fault = item.kind === "fault" ? item.message : faultOf(name, fields);
    if (fault === null) {
      schedules[name] = fields;
      return yamlOf(name, fields);
    }
    refused.push(`${item.where}: ${fault}`);
    return `${remark(`left out: ${item.written}`)}\n${remark(`  ${fault}`)}`;
  });
  const body = yaml
    .join("\n")
    .replace(/\n{3,}/g, "\n\n")
    .replace(/^\n+|\n+$/g, "");
  const isEmpty = Object.keys(schedules).length === 0;
  return { schedules, refused, yaml: `schedules:${isEmpty ? " {}" : ""}\n${body}\n` };
}

/** A line for each field, as people write it. */
const yamlOf = (name: string, fields: Fields): string =>
  [
    `  ${Bun.YAML.stringify(name)}:`,
    ...Object.entries(fields).map(([field, value]) => `    ${field}: ${textOf(value)}`),
  ].join("\n");

const textOf = (value: unknown): string =>
  typeof value === "string" && escapeControls(value) === value
    ? Bun.YAML.stringify(value)
    : JSON.stringify(value, null, 1)
        .replace(/^(.)\n\s*|\n(.)$/g, "$1$2")
        .replace(/\n\s*/g, " ");

const remark = (text: string): string => (text === "" ? "" : `  # ${cleanLine(text)}`);

/** What `nl apply` would say of it; null: nothing. */
function faultOf(name: string, fields: Fields): string | null {
  if (fields["cron"] === "@reboot") {
    return "@reboot is about one machine: leave the line in its crontab";
  }
  const error = errorIn(name, fields);
  return error === null ? null : sentenceOf(error);
}

/** A folder is left to `nl apply`, which sends it: a schedule has its hash. */
export function errorIn(name: string, { upload: _, ...fields }: Fields): SpecError | null {
  const parsed = parseSchedule(name, fields);
  return parsed.ok ? null : parsed.error;
}

const sentenceOf = ({ field, message, suggestion }: SpecError): string =>
  `${field}: ${message}${suggestion === "" ? "" : `; ${suggestion}`}`;
