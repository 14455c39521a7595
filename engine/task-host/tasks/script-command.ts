import { shellQuote } from "../../lib/text/shell-word.ts";
import { ARGUMENT_BYTES_MAX } from "../../model/job-fields/program-size.ts";
import { scriptOf } from "../../model/jobs/default-name.ts";
import {
  type Interpreter,
  ITEM_SCRIPT,
  PRIVATE_DIRECTORY,
  readInterpreter,
  runScriptFile,
} from "../../model/jobs/script-file.ts";
import type { TaskLaunch } from "../drivers/task-driver.ts";
import type { PipedScript } from "./pipe-rules.ts";

/** Every sandbox and container has its own, and unlike /tmp it is never kept or shared. */
const SANDBOX_DIRECTORY = "/dev/shm/nl";

/** With these options, bash reads no startup file, and treats a script nearly as dash does. */
const BASH_AS_SH = "bash --norc -p +B -O xpg_echo -O inherit_errexit -O expand_aliases";

const NO_PIPEFAIL =
  "nl: the script needs the option pipefail, but sh lacks it and bash is not installed: " +
  "install bash, or start the script with #!/bin/sh to check only the last part of each pipe";

/** It fits in one argument, even if each character has four bytes. */
const CHUNK = /.{1,32000}/gsu;

/** Beyond this, all parsed scripts are forgotten. */
const PIPED_SCRIPTS_MAX = 16;
const pipedScripts = new Map<string, Promise<PipedScript | null>>();

/**
 * Makes a script, which arrives as `sh -ec SCRIPT`, obey its `#!` line or else the rules for pipes.
 * Only a shell inside the sandbox can find out which shells are installed.
 */
export async function withInterpreter(
  launch: TaskLaunch,
  { hasSandbox }: { readonly hasSandbox: boolean },
): Promise<TaskLaunch> {
  const written = scriptOf(launch.spec.command);
  if (written === undefined) return launch;
  const running = (code: string, text: string): TaskLaunch => ({
    ...launch,
    spec: { ...launch.spec, command: ["sh", "-c", code, "nl", text] },
  });
  const script = written === ITEM_SCRIPT ? (launch.env["NL_ARRAY_ITEM"] ?? "") : written;
  const interpreter = readInterpreter(script);
  if (interpreter !== null) return running(runInterpreter(interpreter, hasSandbox), script);
  if (!script.includes("|")) return launch;
  const piped = await pipedScript(script);
  if (piped === null) return launch;
  if (piped.pipefail !== "unused")
    return running(runWithPipefail(piped.pipefail === "on"), piped.text);
  return { ...launch, spec: { ...launch.spec, command: commandFor(piped.text) } };
}

/** The rules lengthen each pipe, so a few hundred pipes no longer fit in one argument. */
function commandFor(text: string): readonly string[] {
  if (Buffer.byteLength(text) < ARGUMENT_BYTES_MAX) return ["sh", "-ec", text];
  const chunks = text.match(CHUNK) ?? [];
  const joined = chunks.map((_, index) => `\${${index + 1}}`).join("");
  return ["sh", "-ec", `eval "set --; ${joined}"`, "sh", ...chunks];
}

/** The elements of an array have one script, and parsing it costs as much as running one. */
function pipedScript(script: string): Promise<PipedScript | null> {
  if (pipedScripts.size >= PIPED_SCRIPTS_MAX) pipedScripts.clear();
  return pipedScripts.getOrInsertComputed(script, async () =>
    (await import("./pipe-rules.ts")).withPipeRules(script),
  );
}

function runInterpreter({ words, shellIndex }: Interpreter, hasSandbox: boolean): string {
  if (shellIndex !== null) return runShell(words, shellIndex);
  const directory = hasSandbox ? SANDBOX_DIRECTORY : PRIVATE_DIRECTORY;
  return runScriptFile({ directory, print: 'printf %s "$1"; shift', interpreter: words });
}

/** A shell that is not at its path may be elsewhere, as bash is in /usr/local/bin in some images. */
function runShell(words: readonly string[], shellIndex: number): string {
  const path = words[shellIndex] ?? "";
  const candidates = [path, path.slice(path.lastIndexOf("/") + 1)].map(shellQuote);
  const wrapper = words.slice(0, shellIndex).map(shellQuote);
  // `-` and `--` end the options, and more follow.
  const options = words.slice(shellIndex + 1).filter((word) => !/^--?$/.test(word));
  const command = [...wrapper, '"$nl_shell"', ...options.map(shellQuote)];
  return `for nl_shell in ${candidates.join(" ")}; do
  command -v "$nl_shell" >/dev/null && exec ${command.join(" ")} -ec "$1"
done
${notFound(`nl: ${path} of the script's #! line is not installed: install it, or remove that line`)}`;
}

/** `command` keeps an unknown option from ending the shell. */
function runWithPipefail(isSet: boolean): string {
  const rest = `${isSet ? "-o pipefail " : ""}-ec "$1"`;
  return `command set -o pipefail 2>/dev/null && exec sh ${rest}
command -v bash >/dev/null && exec ${BASH_AS_SH} ${rest} sh
${notFound(NO_PIPEFAIL)}`;
}

const notFound = (message: string): string => `printf '%s\\n' ${shellQuote(message)} >&2; exit 127`;
