import { codeArguments } from "../model/job-fields/code-readers.ts";
import type { FieldCheck } from "./checks.ts";
import type { Fields } from "./document-error.ts";
import { mapping } from "./flows/each-job.ts";

/** At the start, in a list of paths, or after an option. `HOST:~/file` is expanded on that host. */
const HOME = /^(?:[/.~$][^\s]*:|-[\w-]+=)?~(?=[/:]|$)/;
const VARIABLE = /(?<![\\$])\$(?:\{(\w+)\}|([A-Za-z_]\w*))/g;
const WELL_KNOWN = /^(?:HOME|PATH|PWD|USER|LOGNAME|TMPDIR|HOSTNAME|NL_\w+|XDG_\w+)$/;
const OWN_VARIABLE = /(?<![\\$])\$(?:NL_[A-Z_]+|\{NL_[A-Z_]+\})/;
/** In a path or an option. A word with other spaces may be a script, and `HOST:` may expand it. */
const DATE_IN_NAME = /^(?![\w.@-]+:(?!\/\/))\S*?(?<![\\$])(\$\(date [^)]+\)|`date [^`]+`)\S*$/;
/** The dynamic linker and awk expand these. */
const OF_OTHER_PROGRAMS = /^(?:ORIGIN|NF|NR)$/;
/** Variables whose value is read by a shell, or is a single character. A template sets `NL_…`. */
const LITERAL_VARIABLE =
  /^(?:NL_|PS\d$|BASH_ENV$|ENV$)|(?:^|_)(?:COMMAND|CMD|SEP|SEPARATOR|DELIM|DELIMITER)$/;
const EXPANDS_VALUES = /\b(?:eval|envsubst)\b/;
/** The later words of such a command are read by a shell. */
const STARTS_SHELL =
  /^-(?:[a-zE]*c|[Eeux]*c[Eeilux]+)$|^--command$|(?:^|\/)(?:ssh|eval|parallel|watch)$/;

const READ_FIELDS = ["env", "approve", "result", "artifacts", "command"];

/**
 * Text that a shell would expand, in fields that no shell reads. Passwords, hashes and the syntax of
 * other programs also contain `$`, so only the usual forms of a variable count.
 */
export function unexpandedText(job: Fields, parameters: ReadonlySet<string>): FieldCheck[] {
  if (!READ_FIELDS.some((field) => field in job)) return [];
  const { approve, result, artifacts } = job;
  const env = mapping(job["env"]);
  const names = { parameters, env };
  const script = textsOf(job["run"] ?? job["command"]).join(" ");
  const found: FieldCheck[] = [];
  const fail = (text: string | undefined, remedy: string, ...path: readonly string[]): void => {
    const sentence = `${text} stays text, because no shell reads this field; ${remedy}`;
    if (text !== undefined) found.push({ name: "unexpanded-text", path, sentence });
  };
  for (const [name, value] of Object.entries(env)) {
    if (typeof value !== "string" || isLiteral(name, script)) continue;
    const text = HOME.test(value) ? "~" : variableIn(value, names);
    fail(text, `write the value itself, or export ${name} in the script`, "env", name);
  }
  fail(variableIn(textsOf(approve).join(), names), "use a parameter", "approve");
  fail(variableIn(textsOf(artifacts).join(), names), "write * instead", "artifacts");
  for (const [field, paths] of Object.entries({ result, artifacts, command: ownWords(job) })) {
    const hasHome = textsOf(paths).some((path) => path.startsWith("~/"));
    fail(hasHome || paths === "~" ? "~" : undefined, "write the whole path", field);
  }
  return [...found, ...unexpandedArgument(job)];
}

/** Only nl's variables and `date` count, because an argument is often code with its own `$`. */
export function unexpandedArgument(job: Fields): FieldCheck[] {
  const words = ownWords(job);
  const script = words.join(" ");
  if (EXPANDS_VALUES.test(script)) return [];
  const isCode = (at: number): boolean => codeArguments(words).some(({ index }) => index === at);
  const dates = words.map((word) => DATE_IN_NAME.exec(word)?.[1]);
  const text = OWN_VARIABLE.exec(script)?.[0] ?? dates.find((date, at) => date && !isCode(at));
  if (text === undefined) return [];
  const sentence = `${text} stays text, because no shell reads the command; use run: in a file, or --shell`;
  return [{ name: "unexpanded-text", path: ["command"], sentence }];
}

function textsOf(value: unknown): readonly string[] {
  if (Array.isArray(value)) return value.filter((one) => typeof one === "string");
  return typeof value === "string" ? [value] : [];
}

const isLiteral = (name: string, script: string): boolean =>
  LITERAL_VARIABLE.test(name) || EXPANDS_VALUES.test(script) || script.includes(`-c "$${name}"`);

/** The words of `command` that its program receives as they are. An entrypoint may be a shell. */
function ownWords({ command, entrypoint }: Fields): readonly string[] {
  if (command === undefined) return [];
  const words = textsOf(entrypoint).some(Boolean) ? [] : textsOf(command);
  const shell = words.findIndex((word) => STARTS_SHELL.test(word));
  return shell < 0 ? words : words.slice(0, shell);
}

type Names = { readonly parameters: ReadonlySet<string>; readonly env: Fields };

/** A name in lower case is not quoted, because it may be part of a password. */
function variableIn(text: string, { parameters, env }: Names): string | undefined {
  if (!text.includes("$")) return undefined;
  const [found] =
    text.matchAll(VARIABLE).find(({ 0: whole, 1: braced, 2: bare, index }) => {
      const name = braced ?? bare ?? "";
      if (parameters.has(name) || OF_OTHER_PROGRAMS.test(name)) return false;
      if (WELL_KNOWN.test(name) || Object.hasOwn(env, name)) return true;
      const startsWord = braced !== undefined || /^[\s/:=_.,@"'-]?$/.test(text[index - 1] ?? "");
      const isPath = text[index + whole.length] === "/";
      return startsWord && (!/[a-z]/.test(name) || isPath || text === `\${${name}}`);
    }) ?? [];
  return found && (/[a-z]/.test(found) ? "a name after $" : found);
}
