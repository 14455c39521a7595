import { resolve } from "node:path";
import { readLine } from "./read-line.ts";
import { isWrapperOrBuiltin } from "./schedule-name.ts";

export type UserColumn = {
  readonly isPresent: boolean;
  /** Describes the guess; empty if the file leaves no doubt. */
  readonly warning: string;
};

const ACCOUNT =
  /^(?:root|www-data|www|nobody|daemon|apache|postgres|ubuntu|ec2-user|pi|admin|jenkins|munin)\s/;
const NAME_AND_MORE = /^[a-z_][\w.-]*\s+[^\s<>|&;-]/i;
const LEGEND = /^#.*(?:\bdow|\*)\s+user/im;

/** Only the path proves a user column. From the text it is a guess, which is reported. */
export function userColumnOf(file: string, text: string): UserColumn {
  const path = resolve(file);
  if (/\/(?:etc\/crontab|cron\.d\/[^/]+)$/.test(path)) return { isPresent: true, warning: "" };
  if (/\/(?:spool\/cron|crontabs)\//.test(path)) return { isPresent: false, warning: "" };
  return guessFrom(text);
}

function guessFrom(text: string): UserColumn {
  const lines = text.split("\n").map((line) => readLine(line, false));
  const commands = lines.flatMap((line) => (line.kind === "entry" ? line.command : []));
  const names = commands.filter((command) => NAME_AND_MORE.test(command));
  const account = names.find((command) => ACCOUNT.test(command));
  const likely = account ?? names.find(mayStartWithUser);
  const hasLegend = LEGEND.test(text);
  const isPossible = names.length === commands.length;
  const suspected = account ?? (hasLegend || isPossible ? likely : undefined);
  const example = suspected ?? (hasLegend ? names[0] : undefined);
  if (example === undefined) return { isPresent: false, warning: "" };
  const isPresent =
    isPossible &&
    !names.some((command) => isWrapperOrBuiltin(firstTwoWords(command)[0])) &&
    (account !== undefined ||
      (hasLegend && names.every((one) => firstTwoWords(one)[1].includes("/"))));
  const guess = isPresent
    ? "a user, not a program; confirm with --system, or pass --no-system"
    : "a program, not a user; confirm with --no-system, or pass --system";
  return { isPresent, warning: `assuming that "${firstTwoWords(example)[0]}" is ${guess}` };
}

/** Accounts are often named after programs, as `git` and `mysql` are. */
function mayStartWithUser(command: string): boolean {
  const [first, second] = firstTwoWords(command);
  return !isProgram(first) || (!isWrapperOrBuiltin(first) && /\/s?bin\/|\.sh$/.test(second));
}

const isProgram = (word: string): boolean => isWrapperOrBuiltin(word) || Bun.which(word) !== null;

function firstTwoWords(command: string): readonly [string, string] {
  const [first = "", second = ""] = command.split(/\s+/);
  return [first, second];
}
