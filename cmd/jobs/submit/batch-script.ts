import { type SpecError, specError } from "../../../engine/documents/jobs/spec-error.ts";
import { err, ok, type Result } from "../../../engine/lib/result.ts";
import { ARRAY_COUNT_MAX } from "../../../engine/model/job-spec.ts";
import { bytesOf } from "../../cli/input/decode-text.ts";

type Fields = Readonly<Record<string, unknown>>;

export type BatchScript = {
  /** Of a job file. */
  readonly fields: Fields;
  /** A sentence for each option that nl does not have, with what to do instead. */
  readonly left: readonly string[];
};

/** Whether it is a script for sbatch: a job file has no line like that. */
export const isBatchScript = (text: string): boolean =>
  text.startsWith("#!") && /^#SBATCH\s/m.test(text);

/** As Slurm calls the copy that runs. */
const PLACEHOLDER = "/tmp/slurm_script";

/** Without them something else would run: what they say is done, or refused. */
const DECISIVE = ["array", "dependency"];

/** What the `#SBATCH` lines of a script say, as fields of its job. */
export function readBatchScript(
  written: string,
  scriptName: string,
): Result<BatchScript, SpecError> {
  const text = written.replace(/\r\n?/g, "\n");
  const options = optionsOf(text);
  /** What is read is no longer left; null: nl cannot do that. */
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
    const sentence = `--${wrong}=${options.get(wrong)} says nothing that nl can do`;
    return err(specError("", sentence, "see: nl help arrays, nl help flows"));
  }
  const left = [...options].map(([option, value]) => leftOut(option, value));
  return ok({ fields, left: /^\s*srun\s/m.test(text) ? [...left, SRUN] : left });
}

/** The script finds what it asks Slurm for; it starts where its files are. */
const START = 'export SLURM_JOB_ID="$NL_JOB_ID" SLURM_SUBMIT_DIR="$PWD"; exec "$0"';
const START_ELEMENT = `export SLURM_ARRAY_JOB_ID="$NL_ARRAY_ID" SLURM_ARRAY_TASK_ID="$NL_ARRAY_ITEM"
export SLURM_ARRAY_TASK_COUNT="$NL_ARRAY_COUNT"; ${START}`;

const SRUN = "srun is a program of Slurm: a job is one task, leave the word out";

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

/** By their long names, up to the first command as for sbatch; the last one of a name holds. */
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

/** `4G`; without a unit they are mebibytes. */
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

/** `5-9:2` → 5, 7, 9; nothing, if it is no range, or too long a one. */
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

/** What does the same here, as far as there is something. */
const INSTEAD: Readonly<Record<string, string>> = {
  output: "nl logs has it",
  error: "nl logs has it",
  input: "--stdin FILE",
  partition: "--require partition=NAME, where nl agent --label partition=NAME runs",
  constraint: "--require KEY=VALUE",
  nodelist: "--require node=NAME",
  "mail-type": "notify: in a job file",
  "mail-user": "notify: in a job file",
  chdir: "--upload DIR, or --volume DIR:DIR --workdir DIR",
  export: "--env NAME",
  gres: "--gpus N, with --require KEY=VALUE for their kind",
  mem: "--memory SIZE",
  time: "--timeout TIME, 720h at most",
  hold: "nl hold ID",
  qos: "--priority 0-100",
  ntasks: "--array N, or --cpu N for one task",
  nodes: "--array N: a job has one node",
  account: "--label account=NAME",
  begin: "a schedule: nl help schedules",
};

function leftOut(option: string, value: string): string {
  const given = value === "" ? `--${option}` : `--${option}=${value}`;
  return `${given} is left out: ${INSTEAD[option] ?? "nl has nothing like it"}`;
}
