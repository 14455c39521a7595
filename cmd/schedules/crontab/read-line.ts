/** A line of a crontab as crontab(5) reads it. */
export type CrontabLine =
  /** Empty: a blank line. */
  | { readonly kind: "comment"; readonly text: string }
  | { readonly kind: "variable"; readonly name: string; readonly value: string }
  | CrontabEntry
  /** A line that cron rejects too. */
  | { readonly kind: "error"; readonly message: string };

export type CrontabEntry = {
  readonly kind: "entry";
  /** Five fields, or a name such as `@daily`. */
  readonly when: string;
  /** Empty for the crontab's owner. */
  readonly user: string;
  /** The letters of the options before the command, as in `CRON_OPTIONS`. */
  readonly options: string;
  readonly command: string;
  /** The command's standard input; null if the line has no unescaped `%`. */
  readonly input: string | null;
};

const COMMENT = /^(?:#+ ?(.*))?$/;
const VARIABLE = /^(["']?)([^\s"'=]+)\1\s*=\s*(.*)$/;
const ENTRY = /^-?(@\w+|(?:[^\s@]\S*\s+){4}\S+)\s+(.*)$/;
/** A sixth field, as in schedulers that have seconds or years. */
const TIME_FIELD =
  /^(?:[*?]|(?:\d[\d,/#L-]*|(?:(?:mon|tue|wed|thu|fri|sat|sun)[\d,/#-]*)+)(?:\s|$))/i;
const USER = /^\w[\w.@$-]*(?::[\w.-]+)?$/;
/** Options of cronie and BSD for no mail after a success, no log and no overlap. */
const CRON_OPTIONS = /^(?:-[nqs]+\s+)+/;

/** `hasUser`: a user name precedes each command, as in /etc/crontab. `isDebian` is as in `MachineCron`. */
export function readLine(written: string, hasUser: boolean, isDebian = false): CrontabLine {
  const line = written.trim();
  const comment = COMMENT.exec(line);
  if (comment !== null) return { kind: "comment", text: comment[1] ?? "" };
  const [, , name, value = ""] = VARIABLE.exec(line) ?? [];
  if (name !== undefined) {
    return { kind: "variable", name, value: value.replace(/^(["'])(.*)\1$/, "$2") };
  }
  return readEntry(line, hasUser, isDebian);
}

function readEntry(line: string, hasUser: boolean, isDebian: boolean): CrontabLine {
  const [, when, rest = ""] = ENTRY.exec(line) ?? [];
  if (when === undefined) return errorLine("is neither a cron entry nor a variable");
  if (TIME_FIELD.test(rest)) return errorLine("has more than five fields before its command");
  const [, user = "", task = ""] = hasUser ? (/^(\S+)\s+(.*)$/.exec(rest) ?? []) : ["", "", rest];
  if (task === "") return errorLine("has a user, but no command after it");
  if (hasUser && !USER.test(user)) return errorLine("has no user before its command");
  const command = task.replace(CRON_OPTIONS, "");
  if (command.startsWith("-")) return errorLine("has an unknown option before its command");
  const parsed = parseCommandAndInput(command, isDebian);
  const options = CRON_OPTIONS.exec(task)?.[0].replaceAll(/[\s-]/g, "") ?? "";
  return { kind: "entry", when: withBothDays(when), user, options, ...parsed };
}

const errorLine = (message: string): CrontabLine => ({ kind: "error", message });

/**
 * Cron matches either day field, unless one starts with a star: then both must match, as in
 * Mondays that fall on every second day. nl writes that with a plus.
 */
function withBothDays(when: string): string {
  const fields = when.split(/\s+/);
  const [, , day = "*", , weekday = "*"] = fields;
  const isOne = day === "*" || weekday === "*";
  const isEither = !day.startsWith("*") && !weekday.startsWith("*");
  return (isOne || isEither ? fields : fields.with(4, `+${weekday}`)).join(" ");
}

/** The first `%` ends the command. The rest is its input, in which each `%` is a newline. */
function parseCommandAndInput(
  text: string,
  isDebian: boolean,
): Pick<CrontabEntry, "command" | "input"> {
  const [, written = "", rest] = /^((?:\\.|[^%])*)(?:%(.*))?/s.exec(text) ?? [];
  const command = written.replaceAll(isDebian ? /\\([%\\])/g : /\\(%)/g, "$1").trim();
  if (rest === undefined) return { command, input: null };
  const input = rest.replaceAll(/\\?%/g, (sign) => (sign === "%" ? "\n" : "%"));
  const isWhole = input === "" || input.endsWith("\n");
  return { command, input: isWhole ? input : `${input}\n` };
}
