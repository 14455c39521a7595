import { resolve } from "node:path";
import { EXCERPT_LINES_MAX } from "../../../engine/documents/jobs/relation-rules.ts";
import { TO_NONE } from "../../../engine/model/notifications/receiver.ts";
import { mailReceivers } from "../../notifications/mail-receivers.ts";
import { type CrontabEntry, readLine } from "./read-line.ts";
import { userColumnOf } from "./user-column.ts";
import {
  type MailSupport,
  type Settings,
  suggestAlternative,
  UNKNOWN_MAIL,
  type Variable,
  withVariable,
} from "./variables.ts";

export type Crontab = {
  /** The file name to use in errors. */
  readonly file: string;
  readonly text: string;
  /** Whether entries have a user column; null to detect it from the file. */
  readonly hasUsers: boolean | null;
  /** The time zone that cron uses. */
  readonly timezone: string;
  readonly mail?: MailSupport;
  /** As in `MachineCron`, if this machine has run the crontab. */
  readonly isDebian?: boolean;
};

export type Fields = Readonly<Record<string, unknown>>;

/** `line` counts from 1. */
export type SourceLine = {
  readonly where: string;
  readonly line: number;
  readonly written: string;
};

export type ConvertedEntry = SourceLine &
  Pick<CrontabEntry, "kind" | "user" | "options" | "command"> & {
    readonly variables: Settings["written"];
    /** Its schedule in a sandbox. */
    readonly fields: Fields;
  };

/** One element of a crontab, in file order. */
export type Item =
  /** Empty: a blank line. */
  | { readonly kind: "comment"; readonly text: string }
  /** A guess, or a line that probably does not do what its author meant. */
  | { readonly kind: "warning"; readonly where: string; readonly message: string }
  | ConvertedEntry
  | (SourceLine & { readonly kind: "error"; readonly message: string });

export function readCrontab(crontab: Crontab): readonly Item[] {
  const { file, hasUsers } = crontab;
  if (IGNORED_FILE.test(resolve(file))) {
    const message = `skipped, because Debian's cron ignores such a name in cron.d; to import it: nl schedule import --system - <${file}`;
    return warnings(file, [message]);
  }
  const text = crontab.text.replace(/\r\n?/g, "\n");
  const { isPresent, warning } =
    hasUsers === null ? userColumnOf(file, text) : { isPresent: hasUsers, warning: "" };
  const items = readLines({ ...crontab, text }, isPresent);
  const isEmpty = !items.some(({ kind }) => kind === "entry" || kind === "error");
  return [...warnings(file, [warning, isEmpty ? "has no cron entries" : ""]), ...items];
}

/** cron(8) reads only names of letters, digits, `_` and `-`, so renaming a file disables it. */
const IGNORED_FILE = /\/cron\.d\/[^/]*[^\w/-][^/]*$/;

const warnings = (where: string, messages: readonly string[]): readonly Item[] =>
  messages.filter(Boolean).map((message) => ({ kind: "warning", where, message }));

function readLines(crontab: Crontab, isOfSystem: boolean): readonly Item[] {
  const { file, text, timezone, mail = UNKNOWN_MAIL } = crontab;
  let settings: Settings = { env: {}, written: {}, shell: "/bin/sh", timezone, mail };
  return withoutManual(text)
    .split("\n")
    .flatMap((line, at): readonly Item[] => {
      const source = { where: `${file}, line ${at + 1}`, line: at + 1, written: line.trim() };
      const read = readLine(line, isOfSystem, crontab.isDebian);
      switch (read.kind) {
        case "comment":
          return [read];
        case "error":
          return [{ ...source, ...read }];
        case "variable":
          settings = withVariable(settings, read);
          return warnings(source.where, [variableWarning(read, source, settings)]);
        case "entry": {
          const { kind, user, options, command } = read;
          const converted = { fields: scheduleFields(read, settings), variables: settings.written };
          const entry = { ...source, kind, user, options, command, ...converted };
          const notes = user === "" ? [] : [comment(`ran as ${user}`)];
          return [...notes, ...warnings(source.where, [percentWarning(read)]), entry];
        }
        default:
          return read satisfies never;
      }
    });
}

function variableWarning(variable: Variable, source: SourceLine, settings: Settings): string {
  const { name, value } = variable;
  if (name === "TZ" && value !== settings.timezone) return TZ_WARNING;
  if (name === "MAILTO" && mailReceivers(value, settings.mail.domains).length > 0)
    return MAIL_WARNING;
  const instead = suggestAlternative(variable);
  return instead === "" ? "" : `${source.written} is ignored: ${instead}`;
}

export const MAIL_WARNING = "MAILTO gets the output of failed runs only (nl help email)";
const TZ_WARNING = "TZ applies to the commands, not to their start times; for those, set CRON_TZ";

/** Programs that are given text after `%` on purpose. Elsewhere it is usually a mistake. */
const READS_INPUT = /^(?:\S*\/)?(?:mailx?|sendmail|wall|write|cat)(?:\s[^+|;&]*)?$/;

const percentWarning = ({ command, input }: CrontabEntry): string =>
  input !== null && !READS_INPUT.test(command)
    ? "as in cron, the command ends at the first %; write \\% for a percent sign"
    : "";

const comment = (text: string): Item => ({ kind: "comment", text });

/** Drops the stock comment that explains crontab columns, preserving line numbers. */
const withoutManual = (text: string): string =>
  text.replace(MANUAL, (lines) => lines.replace(/.+/g, ""));

/** The stock header that Debian and others put in a crontab. */
const MANUAL =
  /^# (?:Edit this file to introduce|Example of job definition|m h )(?:.*\n#)*?.*(?:dow|\*)\s+(?:user\S*\s+)?command.*$/gm;

function scheduleFields(entry: CrontabEntry, settings: Settings): Fields {
  const { env, timezone, shell } = settings;
  return {
    cron: entry.when,
    timezone: timezone.replace(/^Etc\/UTC$/, "UTC"),
    ...(Object.keys(env).length === 0 ? {} : { env }),
    // `run:` stops at the first failure, also inside a profile that the line reads.
    command: [shell, "-c", inForeground(entry.command)],
    ...(entry.input ? { stdin: entry.input } : {}),
    ...notifyField(settings),
    // The command was written for the host's programs, not for those of an image.
    driver: "process",
  };
}

/** An empty MAILTO turns cron's mail off. */
function notifyField({ written: { MAILTO }, mail }: Settings): Fields {
  if (MAILTO === "") return { notify: TO_NONE };
  const receivers = mailReceivers(MAILTO ?? "", mail.domains);
  const notify = receivers.map((to) => ({ to, output: EXCERPT_LINES_MAX }));
  return notify.length === 0 ? {} : { notify };
}

/**
 * Cron lets background processes keep running, but a sandbox ends when its shell exits. In dash,
 * `&>FILE` starts one too. The trap keeps the command's exit code.
 */
function inForeground(written: string): string {
  const command = written.replace(/\s*(?<![&\\])&$/, "");
  const unquoted = command.replaceAll(/\\.|"(?:[^"\\]|\\.)*"|'[^']*'/g, "");
  return /(?<![&<>|])&(?!&)/.test(unquoted) ? `trap wait EXIT; ${command}` : command;
}
