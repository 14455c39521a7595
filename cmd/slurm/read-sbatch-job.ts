import { hostname } from "node:os";
import type { SpecError } from "../../engine/documents/jobs/spec-error.ts";
import { TOO_LARGE_HINT } from "../../engine/documents/jobs/spec-rules.ts";
import { SLURM_ID_MAX } from "../../engine/model/ids.ts";
import type { Dependency, JobSpec } from "../../engine/model/job-spec.ts";
import { nameOfProgram } from "../../engine/model/jobs/default-name.ts";
import type { NlFailure } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { missingVariables, withSlurmVariables } from "../jobs/submit/batch/batch-job.ts";
import { STREAM_VARIABLES } from "../jobs/submit/batch/batch-output.ts";
import { readBatchScript } from "../jobs/submit/batch/batch-script.ts";
import { SBATCH_OPTIONS } from "../jobs/submit/batch/directives.ts";
import { taskOptionsIn } from "../jobs/submit/batch/task-counts.ts";
import { batchScriptHere, ownUmask } from "../jobs/submit/here.ts";
import { parseSpec, readText } from "../jobs/submit/spec-file.ts";
import { orReject, rejection } from "../jobs/submit/spec-values.ts";
import { fitTasks, reductionWarnings } from "./fit-tasks.ts";
import {
  exportedVariables,
  GRANTED_CPUS,
  isSetLater,
  PARTITION,
  REQUEST,
  REQUESTED_CPUS,
  withheldVariables,
} from "./job-environment.ts";
import { MAIL_OPTIONS, readMailOptions } from "./mail-options.ts";
import { encodeRequest } from "./repeated-options.ts";
import { scriptWarnings } from "./script-warnings.ts";
import { SlurmOptions } from "./slurm-options.ts";
import { readTaskRequest, type Size } from "./task-request.ts";

type Cluster = {
  /** The job id of a Slurm id. */
  readonly resolveId: (slurmId: string) => Promise<string>;
  readonly nodeSizes: (spec: JobSpec) => Promise<readonly Size[]>;
  /** The domains that it can send email to. */
  readonly mailDomains: () => Promise<readonly string[]>;
};

type SbatchJob = {
  readonly spec: JobSpec;
  /** Variables whose names a spec cannot have. */
  readonly reserved: JobSpec["env"];
  readonly warnings: readonly string[];
  /** Those of `SWITCHES` that are set. */
  readonly switches: ReadonlySet<string>;
};

type Options = Map<string, string>;
type Fields = Readonly<Record<string, unknown>>;

/** Options for the command itself, rather than for the job. */
const SWITCHES = ["parsable", "quiet", "wait"];

const MEMORY_OPTIONS = ["mem", "mem-per-cpu", "mem-per-gpu"];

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

/** Reads a command line of `sbatch`, and its script. */
export async function readSbatchJob(
  words: readonly string[],
  world: World,
  cluster: Cluster,
): Promise<SbatchJob> {
  const line = new SlurmOptions(words, { options: SBATCH_OPTIONS, takesCommand: true });
  const { text, name } = await readScript(line, world);
  let all: Options = new Map();
  const editOptions = (options: Options): void => {
    override(options, line, world.env);
    all = new Map(options);
    const applied = [...SWITCHES, "export", ...taskOptionsIn(all), ...neutralOptionsIn(all)];
    for (const option of [...applied, ...MAIL_OPTIONS]) options.delete(option);
  };
  const args = line.operands.slice(1);
  const script = readBatchScript(text, name, { args, isHere: true, editOptions });
  const { fields, directory, left } = orReject(script);
  const env = { ...jobVariables(all, world.env), ...(fields["env"] as Fields) };
  const after = await resolveAll((fields["after"] ?? []) as readonly Dependency[], cluster);
  const array = withoutPlainItems(fields["array"] as ArrayFields | undefined);
  const here = batchScriptHere({ ...fields, env, after, array }, world.env, directory);
  const oneTask = { ...(await parseSpec(here, () => null, specFailure)), umask: ownUmask() };
  const request = readTaskRequest(all, oneTask, text);
  const { total } = request;
  const isOneTask = Bun.deepEquals(total, request.oneTask);
  const granted = isOneTask ? total : fitTasks(request, await cluster.nodeSizes(oneTask));
  const mail = await readMailOptions(all, cluster.mailDomains);
  const spec = withSlurmVariables({
    ...oneTask,
    notify: mail.notify,
    resources: {
      ...oneTask.resources,
      cpuMillis: granted.cpus * 1_000,
      memoryBytes: granted.memoryBytes,
    },
    gpus: granted.gpus === 0 ? "" : `${granted.gpus}`,
    env: { ...oneTask.env, ...request.variables },
  });
  const reserved = {
    [GRANTED_CPUS]: `${granted.cpus}`,
    [REQUESTED_CPUS]: `${total.cpus}`,
    [REQUEST]: encodeRequest(all),
  };
  const warnings = [
    ...left,
    ...mail.warnings,
    ...request.warnings,
    ...reductionWarnings(total, granted),
    ...scriptWarnings(text, { ...spec.env, ...reserved }),
    ...variableWarnings(spec, all, world.env),
  ];
  const switches = new Set(SWITCHES.filter((option) => all.has(option)));
  return { spec, reserved, warnings, switches };
}

function specFailure(error: SpecError): NlFailure {
  const suggestion = "move code or data from the script and its variables to a file that it reads";
  return rejection(error.suggestion === TOO_LARGE_HINT ? { ...error, suggestion } : error);
}

async function resolveAll(
  dependencies: readonly Dependency[],
  { resolveId }: Cluster,
): Promise<readonly Fields[]> {
  const resolved = await Promise.all(
    dependencies.map(async ({ job, when }) => ({ job: await resolveId(job), when })),
  );
  return [...new Map(resolved.map((one) => [`${one.job} ${one.when}`, one])).values()];
}

function variableWarnings(spec: JobSpec, options: Options, own: World["env"]): readonly string[] {
  const missing = missingVariables(spec, own).filter((name) => !isSetLater(name));
  const withheld = withheldVariables(options.get("export") ?? "ALL", own).filter(
    (name) => !missing.includes(name),
  );
  const warnings = missing.map((name) => {
    const hint = name.startsWith("SLURM") ? "" : `; use --export=ALL,${name}`;
    return `the script reads ${name}, which this job does not have${hint}`;
  });
  if (withheld.length === 0) return warnings;
  const names = withheld.join(", ");
  return [...warnings, `withheld as credentials: ${names}; pass one with --export=ALL,NAME`];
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
    if (MEMORY_OPTIONS.includes(option)) for (const one of MEMORY_OPTIONS) options.delete(one);
    if (option !== "wrap") options.set(option, value);
  }
}

/** Options that request what a job gets without them. */
const neutralOptionsIn = (options: Options): readonly string[] =>
  [...options]
    .filter(
      ([option, value]) =>
        // Scripts pass an empty variable for the first job of a chain.
        (option === "dependency" && value === "") ||
        (option === "partition" && value === PARTITION) ||
        // 0 means all of the node's memory, and a job without a limit can use that.
        (MEMORY_OPTIONS.includes(option) && /^0+[KMGT]?B?$/i.test(value)),
    )
    .map(([option]) => option);

function jobVariables(options: Options, own: World["env"]): Fields {
  return {
    ENVIRONMENT: "BATCH",
    ...exportedVariables(options.get("export") ?? "ALL", own),
    SLURM_JOB_PARTITION: PARTITION,
    SLURM_SUBMIT_HOST: hostname(),
    ...(options.has("open-mode") && { SLURM_OPEN_MODE: options.get("open-mode") }),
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
