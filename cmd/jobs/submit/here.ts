import { hostname } from "node:os";
import { dirname, resolve } from "node:path";
import type { Client } from "../../../engine/client/client.ts";
import { eachJob, STEP_PARTS } from "../../../engine/documents/flows/each-job.ts";
import { HERE_HAS_NETWORK } from "../../../engine/documents/jobs/here-rules.ts";
import { LABEL_LENGTH_MAX } from "../../../engine/documents/jobs/spec-rules.ts";
import { isMapping } from "../../../engine/lib/collections/is-mapping.ts";
import {
  DEFAULT_UMASK,
  FROM_CALLER_LABEL,
  INHERITED_VARIABLE,
  type Limit,
  withGivenLimits,
} from "../../../engine/model/jobs/here.ts";
import {
  PRIVATE_DIRECTORY,
  readInterpreter,
  runScriptFile,
} from "../../../engine/model/jobs/script-file.ts";
import { inheritedValue } from "../../cli/input/invalid-utf8.ts";
import { typedPath } from "../../cli/input/typed-path.ts";
import type { World } from "../../cli/world.ts";
import { type CallerContext, callerProxies, writtenVariables } from "./caller-proxies.ts";
import { warnOfOmittedVariables } from "./omitted-variables.ts";
import type { SpecArgs } from "./spec-flags.ts";
import { rejection, type SpecChange } from "./spec-values.ts";
import { wholeEnvironment } from "./whole-environment.ts";

/** What the client adds to a job with `here`: its directory, machine, umask and some variables. */

type Fields = Readonly<Record<string, unknown>>;
type Shell = { readonly variables: Fields; readonly umask: string };

/** The directories of a command's jobs that have taken their machine from the caller. */
const callersDirectories = new WeakMap<SpecArgs, Set<string>>();
/** How many of them were checked. The lines of `--jsonl` mostly have one directory. */
const checkedCounts = new WeakMap<SpecArgs, number>();

export const noteCallersMachine = (args: SpecArgs, directory: string): void =>
  void callersDirectories.getOrInsert(args, new Set()).add(directory);

/** Whether a job of this command has taken its variables and its machine from the caller. */
export const hasUsedShell = (args: SpecArgs): boolean => callersDirectories.has(args);

/** Throws if a job that took its machine from the caller would run on another with that name. */
export async function checkCallersMachine(
  client: Pick<Client, "listNodes" | "whoAmI">,
  args: SpecArgs,
): Promise<void> {
  if (args.machine !== undefined) return;
  const directories = [...(callersDirectories.get(args) ?? [])];
  if (directories.length === (checkedCounts.get(args) ?? 0)) return;
  const { rejectNamesake } = await import("./reject-namesake.ts");
  await rejectNamesake(client, directories);
  checkedCounts.set(args, directories.length);
}

function inheritedVariables(own: World["env"]): Readonly<Record<string, string>> {
  const names = Object.keys(own).filter(
    (name) => INHERITED_VARIABLE.test(name) && own[name] !== undefined,
  );
  return Object.fromEntries(names.map((name) => [name, inheritedValue(name, own) ?? ""]));
}

/** The variables that may be stored unencrypted. Warns of others that can change a result. */
export function callerVariables(
  context: CallerContext,
  written: readonly string[],
): Readonly<Record<string, string>> {
  warnOfOmittedVariables(context, written);
  return { ...inheritedVariables(context.world.env), ...callerProxies(context, written) };
}

/** Empty for the default, so that most jobs and their printed definitions do without the field. */
export function ownUmask(): string {
  const umask = process.umask().toString(8).padStart(3, "0");
  return umask === DEFAULT_UMASK ? "" : umask;
}

const LIMIT_FLAGS: Readonly<Record<Limit, keyof SpecArgs>> = {
  cpuMillis: "cpu",
  memoryBytes: "memory",
  pids: "pids",
  timeoutMillis: "timeout",
};

/** What `--here` passes: the whole environment, encrypted, or the variables that a file gets. */
export type Inherited = "all" | "listed";

export function hereFlag(
  args: SpecArgs,
  world: CallerContext["world"],
  inherited: Inherited = "listed",
): SpecChange {
  // A rendered template does not show which limits it specified, so all of them apply.
  const isGiven = (limit: Limit): boolean =>
    args[LIMIT_FLAGS[limit]] !== undefined || args.type !== undefined;
  const isHere = args.here === true;
  return (before) => {
    if (!isHere && before.here === "") return before;
    if (args.network === "none") throw rejection(HERE_HAS_NETWORK);
    const spec = isHere && before.umask === "" ? { ...before, umask: ownUmask() } : before;
    if (before.here !== "") return withGivenLimits(spec, isGiven);
    const written = [...Object.keys(spec.env), ...spec.secrets.map(({ variable }) => variable)];
    const variables =
      inherited === "all"
        ? { callerEnv: wholeEnvironment(world.env) }
        : { env: { ...callerVariables({ args, world }, written), ...before.env } };
    noteCallersMachine(args, process.cwd());
    return withGivenLimits(
      { ...spec, here: process.cwd(), machine: hostname(), ...variables },
      isGiven,
    );
  };
}

/**
 * Resolves each `here:` relative to `file`, and applies `--here` to the jobs without one. A job that
 * names its `machine` is complete, so a printed definition is submitted unchanged.
 */
export async function withHere(
  document: unknown,
  file: string,
  { umask = ownUmask(), ...context }: CallerContext & { readonly umask?: string },
): Promise<unknown> {
  const isFlagged = context.args.here === true;
  const names: string[] = [];
  let hasHere = isFlagged;
  await eachJob(document, (job) => {
    hasHere ||= "here" in job;
    for (const name of writtenVariables(job)) names.push(name);
    return job;
  });
  if (!hasHere) return document;
  // Read on demand, because a file without `here` must cause no warning.
  let known: Shell | undefined;
  const shell = (): Shell => (known ??= { variables: callerVariables(context, names), umask });
  const labelled = await eachJob(document, (job, path) => {
    const defaults = mappingAt(document, [...path.slice(0, -2), "defaults"]);
    const isHere = isFlagged || Boolean(job["here"] ?? defaults["here"]);
    const isStep = STEP_PARTS.includes(path.at(-2) ?? "");
    return isHere && isStep ? withCallerLabel(job, defaults, shell) : job;
  });
  return eachJob(labelled, (job, path) => {
    const defaults = mappingAt(document, [...path.slice(0, -2), "defaults"]);
    const isJob = ["run", "command", "type", "approve"].some((field) => field in job);
    const wantsFlag = isFlagged && isJob && !("here" in defaults);
    const written = job["here"] ?? (wantsFlag ? process.cwd() : "");
    const { env = {} } = job;
    if (typeof written !== "string" || written === "" || !isMapping(env)) return job;
    const here = directoryOf(written, file, path[0] === "schedules" ? context.world.env : {});
    // Next to `jobs`, every added field would be reported as misplaced.
    if ("machine" in job || "machine" in defaults || "jobs" in job) return { ...job, here };
    noteCallersMachine(context.args, here);
    const own = fromCaller(defaults, shell());
    return { ...own, ...job, here, env: { ...own.env, ...env } };
  });
}

/** With the `$PWD` of `env`, a schedule follows a link that each deployment moves. */
function directoryOf(written: string, file: string, env: World["env"]): string {
  // A placeholder is filled in later, and must then be an absolute path.
  return written.startsWith("$") ? written : typedPath(env, dirname(file), written);
}

/** A rerun counts a changed value only if the user wrote it, so a step lists the others. */
function withCallerLabel(step: Fields, defaults: Fields, shell: () => Shell): Fields {
  const { labels = {} } = step;
  if ("machine" in step || "machine" in defaults || !isMapping(labels)) return step;
  const { env, ...others } = fromCaller(defaults, shell());
  const names = Object.keys(env).filter((name) => !(name in mappingAt(step, ["env"])));
  if ("umask" in others && !("umask" in step)) names.push("umask");
  const listed = names.sort().join();
  const fits = listed !== "" && listed.length <= LABEL_LENGTH_MAX;
  return fits ? { ...step, labels: { ...labels, [FROM_CALLER_LABEL]: listed } } : step;
}

/** What a job of a file takes from the caller, unless its flow has a default for it. */
function fromCaller(defaults: Fields, shell: Shell): Fields & { readonly env: Fields } {
  const inherited = Object.entries(shell.variables).filter(
    ([name]) => !(name in mappingAt(defaults, ["env"])),
  );
  const umask = "umask" in defaults ? "" : shell.umask;
  return { machine: hostname(), env: Object.fromEntries(inherited), ...(umask && { umask }) };
}

function mappingAt(value: unknown, [name, ...rest]: readonly string[]): Fields {
  if (!isMapping(value)) return {};
  return name === undefined ? value : mappingAt(value[name], rest);
}

/** Names the private directory of a batch script, where `srun` keeps its state. */
export const SCRIPT_DIRECTORY = "NL_SLURM_DIR";

/** As in Slurm, a given directory counts if it is usable. That of another job ends with that job. */
export const SET_TMPDIR = `case $TMPDIR in /tmp/nl-task-*) TMPDIR= ;; esac
[ -n "$TMPDIR" ] && mkdir -p -m 700 -- "$TMPDIR" && [ -w "$TMPDIR" ] || {
  [ -z "$TMPDIR" ] || printf 'nl: cannot write to %s, so TMPDIR is a private directory\\n' "$TMPDIR" >&2
  export TMPDIR="$nl_directory/tmp"; mkdir -p -m 700 "$TMPDIR" || exit 126
}`;

/** A shell that saves the script from its variable, and runs it. */
function scriptRunner(script: string): readonly string[] {
  const code = runScriptFile({
    directory: PRIVATE_DIRECTORY,
    print: `export ${SCRIPT_DIRECTORY}="$nl_directory"
${SET_TMPDIR}
printf %s "$SBATCH_SCRIPT" | base64 -d && unset SBATCH_SCRIPT`,
    interpreter: readInterpreter(script)?.words ?? ["sh"],
  });
  return ["sh", "-c", code, "nl"];
}

type BatchFields = {
  readonly command: readonly string[];
  readonly env?: Fields;
  readonly files: Readonly<Record<string, { readonly text?: string; readonly base64?: string }>>;
};

/** A job with `here` has no private files, so its batch script travels in a variable. */
export function batchScriptHere(fields: Fields, own: World["env"], directory = "."): Fields {
  const { files, command, env, ...rest } = fields as BatchFields;
  const [path, { text = "", base64 = Buffer.from(text).toBase64() } = {}] =
    Object.entries(files)[0] ?? [];
  const runner = scriptRunner(Buffer.from(base64, "base64").toString());
  return {
    ...rest,
    command: command.toSpliced(command.indexOf(path ?? ""), 1, ...runner),
    env: {
      ...inheritedVariables(own),
      ...env,
      SLURM_SUBMIT_DIR: process.cwd(),
      SBATCH_SCRIPT: base64,
    },
    here: resolve(directory),
    machine: hostname(),
  };
}
