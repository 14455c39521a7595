import { nameOfProgram } from "../../engine/documents/jobs/plain-spec.ts";
import { SLURM_ID_MAX } from "../../engine/model/ids.ts";
import type { Dependency, JobSpec } from "../../engine/model/job-spec.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { missingVariables, withSlurmVariables } from "../jobs/submit/batch/batch-job.ts";
import { STREAM_VARIABLES } from "../jobs/submit/batch/batch-output.ts";
import { readBatchScript } from "../jobs/submit/batch/batch-script.ts";
import { SBATCH_OPTIONS } from "../jobs/submit/batch/directives.ts";
import { batchScriptHere, ownUmask } from "../jobs/submit/here.ts";
import { parseSpec, readText } from "../jobs/submit/spec-file.ts";
import { rejection } from "../jobs/submit/spec-values.ts";
import { exportedVariables, IGNORED_TASKS, TASK_OPTIONS } from "./job-environment.ts";
import { SlurmOptions } from "./slurm-options.ts";

type SbatchJob = {
  readonly spec: JobSpec;
  readonly warnings: readonly string[];
  /** Those of `SWITCHES` that are set. */
  readonly switches: ReadonlySet<string>;
};

type Options = Map<string, string>;
type Fields = Readonly<Record<string, unknown>>;

/** Options for the command itself, rather than for the job. */
const SWITCHES = ["parsable", "quiet", "wait"];

/** These override the script's options, and the command line overrides them. */
const INPUT_VARIABLES: Readonly<Record<string, string>> = {
  ...STREAM_VARIABLES,
  array: "SBATCH_ARRAY_INX",
  export: "SBATCH_EXPORT",
  gpus: "SBATCH_GPUS",
  gres: "SBATCH_GRES",
  "job-name": "SBATCH_JOB_NAME",
  mem: "SBATCH_MEM_PER_NODE",
  "mem-per-cpu": "SBATCH_MEM_PER_CPU",
  time: "SBATCH_TIMELIMIT",
  wait: "SBATCH_WAIT",
};

/** Reads a command line of `sbatch`, and its script. `resolveId` gives the job id of a Slurm id. */
export async function readSbatchJob(
  words: readonly string[],
  world: World,
  resolveId: (slurmId: string) => Promise<string>,
): Promise<SbatchJob> {
  const line = new SlurmOptions(words, { options: SBATCH_OPTIONS, takesCommand: true });
  const { text, name } = await readScript(line, world);
  let all: Options = new Map();
  const editOptions = (options: Options): void => {
    override(options, line, world.env);
    all = new Map(options);
    for (const option of [...SWITCHES, "export"]) options.delete(option);
  };
  const args = line.operands.slice(1);
  const script = readBatchScript(text, name, { args, isHere: true, editOptions });
  if (!script.ok) throw rejection(script.error);
  const { fields, directory, left } = script.value;
  const env = { ...jobVariables(all, world.env), ...(fields["env"] as Fields) };
  const resolved = await Promise.all(
    ((fields["after"] ?? []) as readonly Dependency[]).map(async ({ job, when }) => ({
      job: await resolveId(job),
      when,
    })),
  );
  const after = [...new Map(resolved.map((one) => [`${one.job} ${one.when}`, one])).values()];
  const array = withoutPlainItems(fields["array"] as ArrayFields | undefined);
  const here = batchScriptHere({ ...fields, env, after, array }, world.env, directory);
  const spec = withSlurmVariables({ ...(await parseSpec(here, () => null)), umask: ownUmask() });
  const missing = missingVariables(spec, world.env).map(
    (one) => `the script reads ${one}, which this job does not have; use --export=ALL,${one}`,
  );
  const switches = new Set(SWITCHES.filter((option) => all.has(option)));
  return { spec, warnings: [...left, ...missing], switches };
}

async function readScript(
  line: SlurmOptions,
  world: World,
): Promise<{ readonly text: string; readonly name: string }> {
  const [file] = line.operands;
  const wrapped = line.last("wrap");
  if (wrapped === undefined) {
    return { text: await readText(file ?? "-", world), name: nameOfProgram(file ?? "sbatch") };
  }
  if (file !== undefined) throw new UsageError(`--wrap cannot be used with the script ${file}`);
  // The empty command ends the options, so that an #SBATCH line in the value stays a comment.
  return { text: `#!/bin/sh\n:\n${wrapped}\n`, name: "wrap" };
}

function override(options: Options, line: SlurmOptions, env: World["env"]): void {
  const variables = Object.entries(INPUT_VARIABLES).flatMap(([option, name]) =>
    env[name] ? [[option, env[name]] as const] : [],
  );
  for (const [option, value] of [...variables, ...line.given]) {
    if (option.startsWith("mem-per-")) options.delete("mem");
    if (option !== "wrap") options.set(option, value);
  }
  // Scripts pass an empty variable for the first job of a chain.
  if (options.get("dependency") === "") options.delete("dependency");
}

function jobVariables(options: Options, own: World["env"]): Fields {
  const several = TASK_OPTIONS.find((name) => !/^1(?:-1)?$/.test(options.get(name) ?? "1"));
  return {
    ...exportedVariables(options.get("export") ?? "ALL", own),
    ...(options.has("open-mode") && { SLURM_OPEN_MODE: options.get("open-mode") }),
    ...(several && { [IGNORED_TASKS]: `--${several}=${options.get(several)}` }),
  };
}

type ArrayFields = { readonly items: readonly string[] };

/** A spec has no space for many items, and those from 0 upwards equal the elements' indexes. */
function withoutPlainItems(array: ArrayFields | undefined): Fields | undefined {
  if (array?.items.some((item) => Number(item) > SLURM_ID_MAX)) {
    throw new UsageError(`--array has an index above ${SLURM_ID_MAX}`, "use smaller indexes");
  }
  if (array === undefined || array.items.some((item, at) => item !== `${at}`)) return array;
  const { items, ...rest } = array;
  return { ...rest, count: items.length };
}
