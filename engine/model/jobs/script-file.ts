import { shellQuote } from "../../lib/text/shell-word.ts";

/** The `#!` line of a script. */
export type Interpreter = {
  /** The program and its arguments, which come before the script. */
  readonly words: readonly string[];
  /** The position in `words` of sh or bash, or null for any other program. */
  readonly shellIndex: number | null;
};

/** dash and ash are what sh is on Debian and Alpine. */
export const SHELL = /(?:^|\/)(?:ba|da|a)?sh$/;
const ENV = /(?:^|\/)env$/;

/** The script of a map whose items are scripts. The task host treats each item like a `run`. */
export const ITEM_SCRIPT = 'eval "$NL_ARRAY_ITEM"';

/** Null if the script does not start with `#!` and a program. */
export function readInterpreter(script: string): Interpreter | null {
  const [, program, rest = ""] = /^#![ \t]*(\S+)(.*)/.exec(script) ?? [];
  if (program === undefined) return null;
  const argument = rest.trim();
  const split = argument.replace(/(?:^|\s)#.*/, "").match(/\S+/g) ?? [];
  const isEnv = ENV.test(program);
  const words = [program, ...split.filter((word, at) => !(isEnv && at === 0 && word === "-S"))];
  const index = isEnv ? words.findIndex((word, at) => at > 0 && !/^-|=/.test(word)) : 0;
  if (SHELL.test(words[index] ?? "")) return { words, shellIndex: index };
  // The kernel passes the rest of the line as one argument, which env splits only with -S.
  const isSplit = argument === "" || (isEnv && !argument.includes("-S"));
  return { words: isSplit ? words : [program, argument], shellIndex: null };
}

/**
 * Stands for the private directory of a task without a sandbox, which only its node knows. Stored
 * jobs contain this text, and a node of version 1.0 uses it as the path, so it cannot change.
 */
export const PRIVATE_DIRECTORY = "/tmp/nl-task-$NL_JOB_ID.$NL_ATTEMPT";

/** `srun` creates this file in the script's directory, and the node adds a note to the job. */
export const REJECTED_STEP_FILE = "rejected-step";

const firstLine = (directory: string): string =>
  `nl_directory="${directory}" nl_script="${directory}/.nl-script"`;

export const needsPrivateDirectory = (word: string): boolean =>
  word.startsWith(firstLine(PRIVATE_DIRECTORY));

/** Fills in `PRIVATE_DIRECTORY` if a word of a command comes from `runScriptFile`. */
export const withPrivateDirectory = (word: string, path: string): string =>
  needsPrivateDirectory(word) ? word.replace(firstLine(PRIVATE_DIRECTORY), firstLine(path)) : word;

/**
 * Shell code that saves the output of `print` as a script in `directory`, and runs it with the
 * shell's arguments. Unlike a descriptor, a path also works for the script's children. Naming the
 * interpreter makes it work on a file system that is mounted with noexec.
 */
export function runScriptFile(script: {
  readonly directory: string;
  readonly print: string;
  readonly interpreter: readonly string[];
}): string {
  return `${firstLine(script.directory)}
mkdir -m 700 "$nl_directory" 2>/dev/null || { [ -O "$nl_directory" ] && [ ! -L "$nl_directory" ]; } ||
  { echo "nl: cannot create $nl_directory for the script" >&2; exit 126; }
{ ${script.print}; } >"$nl_script" && chmod 700 "$nl_script" || exit 126
exec ${script.interpreter.map(shellQuote).join(" ")} "$nl_script" "$@"`;
}
