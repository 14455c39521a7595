import { DOCUMENT_BYTES_MAX } from "../../../engine/documents/document-error.ts";
import type { SpecError } from "../../../engine/documents/jobs/spec-error.ts";
import { cleanLine, escapeControls } from "../../../engine/lib/text/clean-text.ts";
import { parseSchedule } from "../../../engine/schedules/documents-parser.ts";
import { isOwnLine } from "../../up/at-boot/cron-line.ts";
import type { Fields, Item, SourceLine } from "./read-crontab.ts";
import { scheduleName } from "./schedule-name.ts";

export type Imported = {
  readonly schedules: Readonly<Record<string, Fields>>;
  /** The same schedules as YAML, with the surrounding lines as comments. */
  readonly yaml: string;
  /** One message for each line that could not be converted. */
  readonly rejected: readonly string[];
  /** Guesses, skipped files, and lines that need attention. */
  readonly warnings: readonly string[];
};

/**
 * Builds a section for `nl apply` and validates each entry by its rules. `complete` is applied
 * last.
 */
export function asSchedules(
  items: readonly Item[],
  complete: (fields: Fields) => Fields,
): Imported {
  const schedules: Record<string, Fields> = {};
  const rejected: string[] = [];
  const warnings: string[] = [];
  const warn = (where: string, message: string): string => {
    warnings.push(`${where}: ${message}`);
    return trailingComment(`${where}: ${message}`);
  };
  const leaveOut = ({ where, written }: SourceLine, message: string): string => {
    rejected.push(`${where}: ${message}`);
    return `${trailingComment(`left out: ${written}`)}\n${trailingComment(`  ${message}`)}`;
  };
  const redirected = items.find((item) => item.kind === "entry" && redirectsMessages(item.command));
  const parts = items.map((item) => {
    if (item.kind === "comment") return trailingComment(item.text);
    if (item.kind === "warning") return warn(item.where, item.message);
    if (item.kind === "error") return leaveOut(item, item.message);
    if (isOwnLine(item.written)) return trailingComment(`stays in the crontab: ${item.written}`);
    const name = scheduleName(item.command, schedules);
    const fields = complete(item.fields);
    const error = validationError(name, fields);
    if (error !== null) return leaveOut(item, error);
    schedules[name] = fields;
    const notes = [lacksHome(item.command, fields) && NO_HOME, item === redirected && REDIRECTED]
      .filter((message) => message !== false)
      .map((message) => warn(item.where, message));
    return [...notes, scheduleYaml(name, fields)].join("\n");
  });
  const isEmpty = Object.keys(schedules).length === 0;
  const whole = section(parts, isEmpty);
  const yaml =
    Buffer.byteLength(whole) + HEAD_BYTES_MAX <= DOCUMENT_BYTES_MAX ? whole : inDocuments(parts);
  return { schedules, rejected, warnings, yaml };
}

/** The import writes comments of at most this size before the first document. */
const HEAD_BYTES_MAX = 16 * 1024;

function section(parts: readonly string[], isEmpty = false): string {
  const body = parts
    .join("\n")
    .replace(/\n{3,}/g, "\n\n")
    .replace(/^\n+|\n+$/g, "");
  return `schedules:${isEmpty ? " {}" : ""}\n${body}\n`;
}

/** Far below the size limit of a document, even if each character has three bytes. */
const DOCUMENT_LENGTH = 16_000;

/** `nl apply` limits the size of each document. Each begins with a schedule, so none is empty. */
function inDocuments(parts: readonly string[]): string {
  const documents: string[][] = [[]];
  let [length, hasSchedule] = [0, false];
  for (const part of parts) {
    const isSchedule = /^ {4}cron:/m.test(part);
    if (isSchedule && hasSchedule && length + part.length > DOCUMENT_LENGTH) {
      documents.push([]);
      length = 0;
    }
    documents.at(-1)?.push(part);
    length += part.length;
    hasSchedule ||= isSchedule;
  }
  return documents.map((document) => section(document)).join("---\n");
}

const REDIRECTED =
  "nl logs and failure messages will lack the output that this and any similar line redirect; to store it in nl, remove the redirection";

/** A plain `>FILE` usually has the command's data, not its messages. */
const TO_LOG = />>|&>|2>(?!&)|>\s*[^\s>]*(?:\.log\b|\/dev\/null|\s2>&1)/;

const redirectsMessages = (command: string): boolean =>
  TO_LOG.test(command.replaceAll(/"[^"]*"|'[^']*'/g, (text) => text.replaceAll(">", "")));

const NO_HOME =
  "uses the home directory, which is an empty /tmp in a job; mount it with `volumes:`, and set `workdir:` and `env.HOME`";

/** Cron sets HOME to the owner's home directory, and starts the command there. */
function lacksHome(command: string, { env, workdir, here }: Fields): boolean {
  if (here !== undefined) return false;
  const usesHome = /\$\{?HOME\b|(?:^|[\s=<>])~(?:[\w-]*\/|\s|$)/.test(command);
  const isRelative = /^(?:cd\s+)?[\w.-]+\/|^cd\s+[\w.]/.test(command);
  return (usesHome && !Object.hasOwn(env ?? {}, "HOME")) || (isRelative && workdir === undefined);
}

/** Formats one field per line, as a person would write it. */
const scheduleYaml = (name: string, fields: Fields): string =>
  [
    `  ${Bun.YAML.stringify(name)}:`,
    ...Object.entries(fields).map(([field, value]) => `    ${field}: ${yamlValue(value)}`),
  ].join("\n");

const yamlValue = (value: unknown): string =>
  typeof value === "string" && escapeControls(value) === value
    ? Bun.YAML.stringify(value)
    : JSON.stringify(value, null, 1)
        .replace(/^(.)\n\s*|\n(.)$/g, "$1$2")
        .replace(/\n\s*/g, " ");

const trailingComment = (text: string): string => (text === "" ? "" : `  # ${cleanLine(text)}`);

/** Returns the error that `nl apply` would report, or null. */
export function validationError(name: string, fields: Fields): string | null {
  if (fields["cron"] === "@reboot") {
    return "@reboot applies to a single machine: keep this line in its crontab";
  }
  const error = errorIn(name, fields);
  return error === null ? null : formatSpecError(error);
}

/** Skips `upload`: `nl apply` sends the directory, and a schedule stores only its hash. */
export function errorIn(name: string, { upload: _, ...fields }: Fields): SpecError | null {
  const parsed = parseSchedule(name, fields);
  return parsed.ok ? null : parsed.error;
}

const formatSpecError = ({ field, message, suggestion }: SpecError): string =>
  `${field}: ${message}${suggestion === "" ? "" : `; ${suggestion}`}`;
