import { codeArguments } from "../../../engine/model/job-fields/code-readers.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { isProxyVariable } from "../../../engine/model/node/proxy-variables.ts";
import { nlFailure } from "../../cli/nl-failure.ts";
import type { CallerContext } from "./caller-proxies.ts";
import { hasUsedShell } from "./here.ts";

/** The job has values of its own for these, or they describe the caller's terminal or job. */
const OF_SESSION =
  /^(?:USER|LOGNAME|SHELL|SHLVL|HOSTNAME|(?:OLD)?PWD|TMPDIR|TERM|PYTHONUNBUFFERED|TRACEPARENT|_)$|^(?:NL|SLURM)_/;
/** A script with one of these can set variables that it does not name. */
const LOADS_VARIABLES = /(?:^|[\s;&|(])(?:\.|source|eval)\s|\bexport\s+"?[$`]|dotenv/;
/** Another shell expands these, as after `ssh HOST` or `docker exec`. */
const UNEXPANDED = /\\.|"(?:\\.|[^"\\])*"|'[^']*'|<<-?\s*['"\\][\s\S]*|(?<!\S)#.*/g;

/** Those of the caller's variables that the code reads, and that the job does not get. */
export function lackingVariables(
  { env, secrets }: Pick<JobSpec, "env" | "secrets">,
  code: string,
  callers: readonly string[],
): readonly string[] {
  const read = namesIn(code);
  return callers
    .filter((name) => read.has(name) && !(name in env))
    .filter((name) => !secrets.some(({ variable }) => variable === name))
    .filter((name) => !OF_SESSION.test(name) && !isProxyVariable(name));
}

/**
 * A file's job does not get the caller's environment. Throws if its own script reads a variable that
 * only the caller has. The programs that it starts read many that the file need not know of.
 */
export function rejectUnpassedVariables(spec: JobSpec, { args, world }: CallerContext): void {
  if (spec.here === "" || spec.callerEnv || !hasUsedShell(args)) return;
  const scripts = codeArguments(spec.command).filter(({ isScript }) => isScript);
  const text = scripts.map(({ index }) => spec.command[index]).join("\n");
  if (LOADS_VARIABLES.test(text)) return;
  const code = text.replace(UNEXPANDED, (part) =>
    part[0] === '"' ? part.replace(/\\./g, "") : "",
  );
  const isOwn = (name: string): boolean => spec.gpus !== "" && name.endsWith("_VISIBLE_DEVICES");
  const callers = Object.keys(world.env).filter((name) => world.env[name] && !isOwn(name));
  const lacking = lackingVariables(spec, code, callers).filter((name) => !isAssigned(name, text));
  const [first] = lacking;
  if (first === undefined) return;
  throw nlFailure(
    "invalid_spec",
    `the job reads ${lacking.join(", ")}, but a file's job does not get your environment`,
    `set it in env, or with nl submit -e ${first}; to run without it: env -u ${first} nl …`,
  );
}

const isAssigned = (name: string, text: string): boolean =>
  new RegExp(
    `(?<![\\w{])${name}=|\\b(?:for|read|local|unset|getopts)\\b[^\\n;$]*\\s${name}\\b`,
  ).test(text);

/** `$A` and `${A}` of a shell, and `environ["A"]`, `getenv("A")`, `env.A` or `$ENV{A}` elsewhere. */
const namesIn = (code: string): ReadonlySet<string> =>
  new Set(code.match(/(?<=\$\{?|env(?:iron)?(?:\.get|\.fetch)?[.[({]["']?)[A-Z_]\w*/gi));
