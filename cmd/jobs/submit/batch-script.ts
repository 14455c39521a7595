import { type SpecError, specError } from "../../../engine/documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { ARRAY_COUNT_MAX } from "../../../engine/model/job-spec.ts";
import { bytesOf } from "../../cli/input/decode-text.ts";

type Fields = Readonly<Record<string, unknown>>;

export type BatchScript = {
  /** The equivalent job file fields. */
  readonly fields: Fields;
  /** A warning for each unsupported option, with the alternative. */
  readonly left: readonly string[];
};

/** Whether the text is an sbatch script; a job file has no `#SBATCH` line. */
export const isBatchScript = (text: string): boolean =>
  text.startsWith("#!") && /^#SBATCH\s/m.test(text);

/** Slurm's name for the copy of the script that it runs. */
const PLACEHOLDER = "/tmp/slurm_script";

/** Ignoring these options would change what runs, so they are either honoured or rejected. */
const DECISIVE = ["array", "dependency"];

/** Converts the `#SBATCH` lines of a script to job fields. */
export function readBatchScript(
  written: string,
  scriptName: string,
): Result<BatchScript, SpecError> {
  const text = written.replace(/\r\n?/g, "\n");
  const options = optionsOf(text);
  /** Consumes an option, unless `read` returns null for an unsupported value. */
  const take = <T>(option: string, read: (value: string) => T | null): T | undefined => {
    const value = options.get(option);
    const taken = value === undefined ? null : read(value);
    if (taken !== null) options.delete(option);
    return taken ?? undefined;
  };
  const name = take("job-name", String) ?? scriptName;
  const cpu = take("cpus-per-task", countOf) ?? 1;
  const perCore = take("mem-per-cpu", mebibytesOf);
  const memory = take("mem", mebibytesOf) ?? (perCore === undefined ? undefined : perCore * cpu);
  const array = take("array", arrayOf);
  for (const one of ["ntasks", "nodes", "ntasks-per-node"]) take(one, onlyOne);
  const content = text.isWellFormed() ? { text } : { base64: bytesOf(text).toBase64() };
  const fields = {
    name,
    command: ["sh", "-c", array === undefined ? START : START_ELEMENT, PLACEHOLDER],
    files: { [PLACEHOLDER]: { ...content, executable: true } },
    env: { SLURM_JOB_NAME: name, SLURM_CPUS_PER_TASK: `${cpu}`, SLURM_NTASKS: "1" },
    resources: { cpu, memory: memory === undefined ? undefined : `${memory}Mi` },
    timeout: take("time", durationOf),
    gpus: take("gpus", gpusOf) ?? take("gres", gpusOf),
    on_lost: take("no-requeue", () => "fail"),
    array,
    ...take("dependency", (value) => dependencyOf(value, name)),
  };
  const wrong = DECISIVE.find((option) => options.has(option));
  if (wrong !== undefined) {
    const sentence = `--${wrong}=${options.get(wrong)} is not supported`;
    return err(specError("", sentence, "see: nl help arrays, nl help flows"));
  }
  const left = [...options].map(([option, value]) => leftOut(option, value));
  return ok({ fields, left: /^\s*srun\s/m.test(text) ? [...left, SRUN] : left });
}

/** Sets the Slurm variables that scripts use. The script starts in the directory of its files. */
const START = 'export SLURM_JOB_ID="$NL_JOB_ID" SLURM_SUBMIT_DIR="$PWD"; exec "$0"';
const START_ELEMENT = `export SLURM_ARRAY_JOB_ID="$NL_ARRAY_ID" SLURM_ARRAY_TASK_ID="$NL_ARRAY_ITEM"
export SLURM_ARRAY_TASK_COUNT="$NL_ARRAY_COUNT"; ${START}`;

const SRUN = "srun is not supported: a job is a single task, so run the command without srun";

const LETTERS: Readonly<Record<string, string>> = {
  A: "account",
  C: "constraint",
  D: "chdir",
  G: "gpus",
  H: "hold",
  J: "job-name",
  N: "nodes",
  a: "array",
  c: "cpus-per-task",
  d: "dependency",
  e: "error",
  i: "input",
  n: "ntasks",
  o: "output",
  p: "partition",
  q: "qos",
  t: "time",
  w: "nodelist",
  x: "exclude",
};

/** Options by long name. As in sbatch, parsing stops at the first command and the last one wins. */
function optionsOf(text: string): Map<string, string> {
  const lines = text.split("\n");
  const end = lines.findIndex((line) => !/^\s*(?:#|$)/.test(line));
  const words = lines
    .slice(0, end < 0 ? lines.length : end)
    .filter((line) => /^#SBATCH\s/.test(line))
    .flatMap(
      (line) => line.slice("#SBATCH".length).match(/(?:[^\s"'#]|"[^"]*"|'[^']*')+|#.*/g) ?? [],
    )
    .filter((word) => !word.startsWith("#"))
    .map((word) => word.replaceAll(/["']/g, ""));
  const options = new Map<string, string>();
  for (const [at, word] of words.entries()) {
    const [, long, letter = "", own] = /^-(?:-([^=]+)|(\w))=?(.*)$/.exec(word) ?? [];
    const option = long ?? LETTERS[letter] ?? letter;
    const next = words[at + 1] ?? "";
    if (option !== "") options.set(option, own || (next.startsWith("-") ? "" : next));
  }
  return options;
}

const countOf = (text: string): number | null =>
  /^[1-9]\d{0,5}$/.test(text) ? Number(text) : null;

const onlyOne = (text: string): true | null => (text === "1" ? true : null);

/** `4G`; the default unit is mebibytes. */
function mebibytesOf(text: string): number | null {
  const [, amount, unit = "M"] = /^([1-9]\d*)([KMGT])?B?$/i.exec(text) ?? [];
  const power = "KMGT".indexOf(unit.toUpperCase()) - 1;
  return amount === undefined ? null : Math.ceil(Number(amount) * 1024 ** power);
}

/** Minutes, `minutes:seconds`, `hours:minutes:seconds`, or `days-hours` and so on. */
function durationOf(text: string): string | null {
  const [, days, first = "", second = "0", third] =
    /^(?:(\d+)-)?(\d+)(?::(\d+))?(?::(\d+))?$/.exec(text) ?? [];
  const beginsWithHours = days !== undefined || third !== undefined;
  const [hours, minutes, seconds] = beginsWithHours ? [first, second, third] : ["0", first, second];
  const all =
    ((Number(days ?? 0) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds ?? 0);
  return all > 0 ? `${all}s` : null;
}

const gpusOf = (text: string): string | null =>
  /^(?:gpu:)?([1-9]\d?)$/.exec(text)?.[1] ?? (text === "gpu" ? "1" : null);

/** `0-99%10`, `1,3,5-9:2`: each index is the item of an element. */
function arrayOf(text: string): Fields | null {
  const [, list = "", parallel = "0"] = /^([\d,:-]+)(?:%(\d+))?$/.exec(text) ?? [];
  const items = list.split(",").map(indexesOf);
  const isRight = items.every((part) => part.length > 0);
  return isRight ? { items: items.flat(), max_parallel: Number(parallel) } : null;
}

/** `5-9:2` → 5, 7, 9. Empty if the range is invalid or too long. */
function indexesOf(part: string): readonly string[] {
  const [, first, last = first, step = "1"] = /^(\d+)(?:-(\d+))?(?::([1-9]\d*))?$/.exec(part) ?? [];
  const count = Math.floor((Number(last) - Number(first)) / Number(step)) + 1;
  if (!(count > 0 && count <= ARRAY_COUNT_MAX)) return [];
  return Array.from({ length: count }, (_, i) => `${Number(first) + i * Number(step)}`);
}

const ENDS: Readonly<Record<string, string>> = {
  afterok: "success",
  afternotok: "failure",
  afterany: "any",
};

/** `afterok:ID:ID,afterany:ID`, or `singleton`: one job of this name at a time. */
function dependencyOf(text: string, name: string): Fields | null {
  if (text === "singleton") return { concurrency: name };
  const after = text.split(",").flatMap((part) => {
    const [kind = "", ...jobs] = part.split(":");
    return jobs.map((job) => ({ job, when: ENDS[kind] }));
  });
  const isKnown = after.length > 0 && after.every(({ when }) => when !== undefined);
  return isKnown ? { after } : null;
}

/** The nl equivalents of unsupported options. */
const INSTEAD: Readonly<Record<string, string>> = {
  output: "use nl logs",
  error: "use nl logs",
  input: "use --stdin FILE",
  partition: "use --require partition=NAME, and start nodes with --label partition=NAME",
  constraint: "use --require KEY=VALUE",
  nodelist: "use --require node=NAME",
  "mail-type": "use notify: in a job file",
  "mail-user": "use notify: in a job file",
  chdir: "use --upload DIR, or --volume DIR:DIR --workdir DIR",
  export: "use --env NAME",
  gres: "use --gpus N, and --require KEY=VALUE for the GPU type",
  mem: "use --memory SIZE",
  time: "use --timeout TIME, at most 720h",
  hold: "use nl hold ID",
  qos: "use --priority 0-100",
  ntasks: "use --array N, or --cpu N for one task",
  nodes: "use --array N; a job runs on one node",
  account: "use --label account=NAME",
  begin: "use a schedule (nl help schedules)",
};

function leftOut(option: string, value: string): string {
  const given = value === "" ? `--${option}` : `--${option}=${value}`;
  return `${given} is ignored: ${INSTEAD[option] ?? "nl has no equivalent"}`;
}
