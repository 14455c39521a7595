import { type SpecError, specError } from "../../../../engine/documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../../../engine/lib/result.ts";
import { encodeLossless } from "../../../../engine/lib/text/escaped-bytes.ts";
import { nearest } from "../../../../engine/lib/text/nearest.ts";
import { BATCH_SCRIPT_PATH } from "../../../../engine/model/jobs/spec-kinds.ts";
import { parseArrayIndexes } from "../array-indexes.ts";
import { batchCommand } from "./batch-job.ts";
import { STREAM_VARIABLES } from "./batch-output.ts";
import {
  type Directives,
  hasDirectives,
  isKnownOption,
  readDirectives,
  splitExport,
} from "./directives.ts";
import { hintFor, type OptionHints, SBATCH_HINTS, SUBMIT_HINTS } from "./option-hints.ts";
import {
  type Counts,
  countHosts,
  GPU_OPTIONS,
  IGNORED_TASKS,
  nodeCountVariables,
  parseCount,
  REDUCED_COUNTS,
  readCounts,
  taskVariables,
  usesSrun,
} from "./task-counts.ts";

type Fields = Readonly<Record<string, unknown>>;

export type BatchScript = {
  /** The equivalent job file fields. */
  readonly fields: Fields;
  /** The value of `--chdir`, for a job with `here`. */
  readonly directory: string | undefined;
  /** A warning for each unsupported option, with the alternative. */
  readonly left: readonly string[];
};

/** Consumes an option, unless `read` returns null for an unsupported value. */
type Take = <T>(option: string, read: (value: string) => T | null) => T | undefined;

/** These options decide what runs, when, or whether, so they are either obeyed or rejected. */
const DECISIVE = [
  "array",
  "dependency",
  "hold",
  "begin",
  "deadline",
  "reservation",
  "test-only",
  "wrap",
];

/** The words after these options are probably the rest of an unquoted value. */
const FREE_TEXT = ["job-name", "comment"];

const COUNT_OPTION = /^(?:n|num)?[-_]?(?:tasks?(?:[-_]per[-_](?:node|gpu)s?)?|nodes?)$/;

/** An `srun` that takes its number of tasks from one of Slurm's variables. */
const COUNTED_STEP =
  /^[^#\n]*\bsrun(?:[\s\\]+(?:[-\d]|"?\$\{?SLURM_)[^\s\\]*){0,32}?[\s\\]+(?:-n|--ntasks)[= ]*"?\$\{?SLURM_(NTASKS|NPROCS|NNODES|JOB_NUM_NODES)/gm;

const OTHER_DIRECTIVE = /^(#(?:PBS|BSUB|MSUB|OAR|PJM|COBALT|SLURM|flux:|\$))[ \t]+-/m;

type Reading = {
  /** The script's arguments. */
  readonly args?: readonly string[];
  readonly isHere?: boolean;
  /** For the command `sbatch`: adds its options to the script's, and removes those that it applies. */
  readonly editOptions?: (options: Directives["options"]) => void;
};

/** Converts the `#SBATCH` lines of a script to job fields. */
export function readBatchScript(
  written: string,
  scriptName: string,
  { args = [], isHere = false, editOptions }: Reading = {},
): Result<BatchScript, SpecError> {
  const text = withUnixLines(written);
  const directives = readDirectives(text);
  const { options } = directives;
  editOptions?.(options);
  // `sbatch` counts the tasks and nodes itself.
  const [hints, unapplied] =
    editOptions === undefined ? [SUBMIT_HINTS, new Map(options)] : [SBATCH_HINTS, new Map()];
  const take: Take = (option, read) => {
    const value = options.get(option);
    const taken = value === undefined ? null : read(value);
    if (taken !== null) options.delete(option);
    return taken ?? undefined;
  };
  const notes: string[] = [];
  const name = take("job-name", String) ?? scriptName;
  const gpus = takeGpus(take, notes, hints);
  const { resources, memoryVariables } = takeResources(take, gpus);
  const one = (option: string) => (options.has(option) ? 1 : null);
  const tasks = taskVariables(one("ntasks") ?? one("ntasks-per-node"), one("ntasks-per-node"));
  for (const option of ["ntasks", "nodes", "ntasks-per-node"]) take(option, onlyOne);
  take("begin", (value) => (/^now(?:\+0)?$/i.test(value) ? true : null));
  take("requeue", () => true);
  const content = text.isWellFormed() ? { text } : { base64: encodeLossless(text).toBase64() };
  const fields = {
    name,
    command: batchCommand(args),
    files: { [BATCH_SCRIPT_PATH]: { ...content, executable: true } },
    env: {
      ...tasks,
      ...unmetCounts(readCounts(unapplied, gpus), text),
      ...ignoredTasks(options),
      ...memoryVariables,
      ...take("export", (value) => parseExport(value, notes)),
      ...(isHere && takeStreams(take)),
    },
    resources,
    timeout: take("time", (value) => parseTimeout(value, notes)),
    gpus: gpus === 0 ? undefined : `${gpus}`,
    reserve: take("licenses", parseLicences),
    on_lost: take("no-requeue", () => "fail"),
    array: take("array", parseArray),
    ...take("dependency", (value) => parseSlurmDependency(value, name)),
  };
  const directory = isHere ? take("chdir", String) : undefined;
  const error = errorIn(text, directives, hints) ?? partialStepError(text, options, isHere);
  if (error !== null) return err(error);
  const lacksSrun = editOptions === undefined && /^[^#\n]*\bsrun\s/m.test(text);
  const ignored = directiveWarnings(text, directives, hints);
  const left = [...notes, ...ignored, ...(lacksSrun ? [SRUN] : [])];
  return ok({ fields, directory, left });
}

/** The job has one task. A script with `srun` sees its whole request, or it would run only a part. */
function unmetCounts({ nodes, tasks, perNode, nodeTasks }: Counts, text: string): Fields {
  if (nodes === 1 && nodeTasks === 1) return {};
  const all = tasks ?? nodes;
  const whole = {
    ...taskVariables(tasks, perNode),
    ...nodeCountVariables(nodes),
    SLURM_TASKS_PER_NODE: `${all}`,
  };
  return {
    [IGNORED_TASKS]: `${all} tasks`,
    ...(usesSrun(text) ? whole : { [REDUCED_COUNTS]: "1" }),
  };
}

/** Marks a job whose count of tasks or nodes was not applied, also because it is misspelled. */
function ignoredTasks(left: Directives["options"]): Fields {
  if (countHosts(left) === null) return { [IGNORED_TASKS]: "an unreadable list of hosts" };
  const ignored = [...left].find(isCountOverOne);
  return ignored === undefined ? {} : { [IGNORED_TASKS]: asWritten(...ignored) };
}

/** Such a step would fail, and the script's exit code might hide that. */
function partialStepError(
  text: string,
  left: Directives["options"],
  isHere: boolean,
): SpecError | null {
  if (!isHere) return null;
  for (const [, variable = ""] of text.matchAll(COUNTED_STEP)) {
    const counts = variable.endsWith("NODES") ? ["nodes"] : ["ntasks", "ntasks-per-node", "nodes"];
    const ignored = [...left].find((one) => counts.includes(one[0]) && isCountOverOne(one));
    if (ignored === undefined) continue;
    const message = `${asWritten(...ignored)} is ignored, so srun cannot start its tasks`;
    return specError("", message, "submit it with sbatch --nodes=1 --ntasks=N (nl help slurm)");
  }
  return null;
}

const isCountOverOne = ([option, value]: readonly [string, string]): boolean =>
  (COUNT_OPTION.test(option) || isMistypedCount(option, value)) && !/^1(?:-\d+)?$/.test(value);

const isMistypedCount = (option: string, value: string): boolean =>
  !isKnownOption(option) &&
  /^\d+(?:-\d+)?$/.test(value) &&
  nearest(option, ["ntasks", "nodes", "ntasks-per-node"]) !== null;

/** A carriage return within a line is data, and so is any in a script with an appended archive. */
const withUnixLines = (text: string): string =>
  text.includes("\0") ? text : text.replace(text.includes("\n") ? /\r\n/g : /\r/g, "\n");

function errorIn(
  text: string,
  { options, stray }: Directives,
  hints: OptionHints,
): SpecError | null {
  if (!text.startsWith("#!")) {
    return specError("", "a batch script must start with #!", "make #!/bin/sh its first line");
  }
  const [, other] = OTHER_DIRECTIVE.exec(text) ?? [];
  if (other !== undefined && !hasDirectives(text)) {
    return specError("", `the script's ${other} lines are not supported`, "use #SBATCH lines");
  }
  const errors = [...[...options].map((one) => optionError(one, hints)), ...stray.map(strayError)];
  return errors.find((error) => error !== null) ?? null;
}

/** The error for a word that was probably meant as a decisive option, or as part of one. */
function strayError({ word, after }: Directives["stray"][number]): SpecError | null {
  const rejected = (hint: string) => specError("", `#SBATCH ${word} is not supported`, hint);
  if (/^(?:[\u2010-\u2015\u2212]|hetjob$|packjob$)/.test(word)) {
    return rejected("start options with ASCII hyphens, and describe a single job");
  }
  if (FREE_TEXT.includes(after) && !word.includes("=")) return null;
  if (DECISIVE.includes(word.replace(/=.*/, ""))) return rejected(`did you mean --${word}?`);
  const continuesValue = after === "array" ? /^[\d,:%-]+$/.test(word) : DECISIVE.includes(after);
  return continuesValue ? rejected(`write the value of --${after} without spaces`) : null;
}

/** The error for an option that was not applied and must not be ignored. */
function optionError(
  [option, value]: readonly [string, string],
  hints: OptionHints,
): SpecError | null {
  const rejected = (hint = "") =>
    specError("", `${asWritten(option, value)} is not supported`, hint);
  const isGpu = GPU_OPTIONS.includes(option) || (option === "gres" && /\bgpu/.test(value));
  if (isGpu) return rejected(hints["gres"]);
  if (DECISIVE.includes(option) || option === "licenses") return rejected(hints[option]);
  const meant = isKnownOption(option) ? "" : decisiveLike(option);
  return meant === "" ? null : rejected(`did you mean --${meant}?`);
}

/** The decisive option that an ambiguous or misspelled name may stand for; empty if none. */
const decisiveLike = (option: string): string =>
  DECISIVE.find((name) => name.startsWith(option)) ?? nearest(option, DECISIVE) ?? "";

function directiveWarnings(
  text: string,
  { options, stray, unreadLines }: Directives,
  hints: OptionHints,
): readonly string[] {
  const [, other] = OTHER_DIRECTIVE.exec(text) ?? [];
  return [
    ...[...options].map(
      ([option, value]) => `${asWritten(option, value)} is ignored: ${hintFor(hints, option)}`,
    ),
    ...stray.map(({ word }) => `"${word}" in an #SBATCH line is ignored: it is not an option`),
    ...unreadLines.map(
      (line) =>
        `line ${line} is ignored, as in sbatch: it is misspelled, is indented or follows a command`,
    ),
    ...(other === undefined ? [] : [`${other} lines are ignored: use #SBATCH lines`]),
  ];
}

const asWritten = (option: string, value: string): string =>
  value === "" ? `--${option}` : `--${option}=${value}`;

const SRUN = "srun needs a job from sbatch (nl help slurm): run the command without it";

function takeStreams(take: Take): Fields {
  const entries = Object.entries(STREAM_VARIABLES).map(([option, name]) => [
    name,
    take(option, String),
  ]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
}

/** For one task on one node, all of Slurm's GPU options count the same GPUs. */
function takeGpus(take: Take, notes: string[], hints: OptionHints): number {
  const read = (text: string): number | null => {
    const [, type, count] = /^(?:(?!\d+$)([\w.-]+)(?::|$))?(\d{1,2})?$/.exec(text) ?? [];
    if (type === undefined && count === undefined) return null;
    if (type !== undefined)
      notes.push(`the GPU type ${type} is ignored: ${hintFor(hints, "constraint")}`);
    return Number(count ?? 1);
  };
  const readResources = (text: string): number | null => {
    const counts = text.split(",").map((resource) => {
      const match = /^(?:gres[/:])?gpu(?:[:=](.*))?$/.exec(resource);
      if (match !== null) return read(match[1] ?? "1");
      if (resource !== "none") notes.push(`the resource ${resource} is ignored: ${hints["gres"]}`);
      return 0;
    });
    return counts.reduce((sum, count) => (sum === null || count === null ? null : sum + count));
  };
  return Math.max(
    ...GPU_OPTIONS.map((option) => take(option, (text) => read(text.replace(/^gpu:/, ""))) ?? 0),
    ...["gres", "tres-per-task"].map((option) => take(option, readResources) ?? 0),
  );
}

/** `NAME[@SERVER][:COUNT]`, joined by commas. `matlab@flex` becomes the resource `matlab-flex`. */
function parseLicences(text: string): readonly string[] | null {
  const claims = text.split(",").map((licence) => {
    const [, name, count = "1"] = /^([\w.@-]+)(?:[:*](\d+))?$/.exec(licence) ?? [];
    return name && `${name.toLowerCase().replace(/[_.@]/g, "-")}=${count}`;
  });
  return claims.every((claim) => claim !== undefined) ? claims : null;
}

/** Of the options for memory, the first that is valid counts. */
function takeResources(take: Take, gpus: number): { resources: Fields; memoryVariables: Fields } {
  const perGpu = (option: string, read: (value: string) => number | null) =>
    gpus === 0 ? undefined : take(option, read);
  const cpu =
    take("cpus-per-task", parseCount) ?? (gpus * (perGpu("cpus-per-gpu", parseCount) ?? 0) || 1);
  const sized = (mebibytes: number, memoryVariables: Fields = {}) => ({
    resources: { cpu, memory: `${mebibytes}Mi` },
    memoryVariables,
  });
  const [ofNode, ofCpu] = [take("mem", parseMebibytes), take("mem-per-cpu", parseMebibytes)];
  if (ofNode !== undefined) return sized(ofNode);
  if (ofCpu !== undefined) return sized(cpu * ofCpu, { SLURM_MEM_PER_CPU: `${ofCpu}` });
  const ofGpu = perGpu("mem-per-gpu", parseMebibytes);
  if (ofGpu !== undefined) return sized(gpus * ofGpu, { SLURM_MEM_PER_GPU: `${ofGpu}` });
  return { resources: { cpu }, memoryVariables: {} };
}

/** `ALL,NAME=VALUE`. The caller's own variables are not copied: they may hold credentials. */
function parseExport(text: string, notes: string[]): Fields {
  const entries = splitExport(text).flatMap((part) => {
    const [, name, value] = /^([^=]+)=(.*)$/.exec(part) ?? [];
    if (name !== undefined) return [[name, value] as const];
    if (!/^(?:NONE|NIL)$/i.test(part)) notes.push(`--export=${part} is ignored: use --env NAME`);
    return [];
  });
  return Object.fromEntries(entries);
}

function parseTimeout(text: string, notes: string[]): string | null {
  if (!/^(?:[0:-]+|-1|UNLIMITED|INFINITE)$/i.test(text)) return parseSlurmDuration(text);
  notes.push(`--time=${text} becomes 720h, the longest timeout`);
  return "720h";
}

const onlyOne = (text: string): true | null => (/^1(?:-1)?$/.test(text) ? true : null);

/** `4G`; the default unit is mebibytes. */
function parseMebibytes(text: string): number | null {
  const [, amount, unit = "M"] =
    /^(?=[\d.]*[1-9])(\d+(?:\.\d+)?)(?:([KMGT])i?)?B?$/i.exec(text) ?? [];
  const power = "KMGT".indexOf(unit.toUpperCase()) - 1;
  return amount === undefined ? null : Math.ceil(Number(amount) * 1024 ** power);
}

/** Minutes, `minutes:seconds`, `hours:minutes:seconds`, or `days-hours` and so on. */
export function parseSlurmDuration(text: string): string | null {
  const [, days, first = "", second = "0", third] =
    /^(?:(\d+)-)?(\d+)(?::(\d+))?(?::(\d+))?$/.exec(text) ?? [];
  const beginsWithHours = days !== undefined || third !== undefined;
  const [hours, minutes, seconds] = beginsWithHours ? [first, second, third] : ["0", first, second];
  const all =
    ((Number(days ?? 0) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds ?? 0);
  return all > 0 ? `${all}s` : null;
}

function parseArray(text: string): Fields | null {
  const array = parseArrayIndexes(text);
  return array === null ? null : { items: array.items, max_parallel: array.maxParallel ?? 0 };
}

const ENDS: Readonly<Record<string, string>> = {
  afterok: "success",
  afternotok: "failure",
  afterany: "any",
};

/** `afterok:ID:ID,afterany:ID`, and `singleton`: one job of this name at a time. */
function parseSlurmDependency(text: string, name: string): Fields | null {
  const parts = text.split(",");
  const lists = parts.filter((part) => part !== "singleton");
  if (!lists.every((list) => /^after(?:ok|notok|any)(?::[^:?+]+)+$/.test(list))) return null;
  const after = lists.flatMap((list) => {
    const [kind = "", ...jobs] = list.split(":");
    return jobs.map((job) => ({ job, when: ENDS[kind] }));
  });
  return { after, concurrency: parts.includes("singleton") ? name : undefined };
}
