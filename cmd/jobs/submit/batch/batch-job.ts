import { keepsFiles } from "../../../../engine/model/files/outputs.ts";
import {
  type Defaultable,
  hasBuiltInValue,
} from "../../../../engine/model/job-fields/explicit-fields.ts";
import { formatNumber } from "../../../../engine/model/job-fields/format-value.ts";
import { SPEC_DEFAULTS } from "../../../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../../engine/model/job-spec.ts";
import { enforcedLimit } from "../../../../engine/model/jobs/here.ts";
import { BATCH_ARTIFACTS, BATCH_SCRIPT_PATH } from "../../../../engine/model/jobs/spec-kinds.ts";
import type { World } from "../../../cli/world.ts";
import { describeOutputFiles, outputCommand, STREAM_VARIABLES } from "./batch-output.ts";
import { SLURM_ID_FUNCTION } from "./slurm-id.ts";

/** The cluster's job defaults; 0 = the built-in value. */
type ClusterDefaults = { readonly memoryBytes: number; readonly timeoutMillis: number };

type Submission = { readonly jobId: string; readonly cluster?: ClusterDefaults | undefined };

/** Sets the variables that are known only on the node. */
const START = `${SLURM_ID_FUNCTION}
export SLURM_JOB_ID="$(number "$NL_JOB_ID")" SLURM_SUBMIT_DIR="\${SLURM_SUBMIT_DIR:-$PWD}"
export SLURM_JOBID="$SLURM_JOB_ID"
[ -z "$NL_ARRAY_ID" ] || export SLURM_ARRAY_JOB_ID="$(number "$NL_ARRAY_ID")" \
SLURM_ARRAY_TASK_ID="\${NL_ARRAY_ITEM:-$NL_ARRAY_INDEX}"
exec "$0" "$@"`;

export const batchCommand = (args: readonly string[]): readonly string[] => [
  "sh",
  "-c",
  START,
  BATCH_SCRIPT_PATH,
  ...args,
];

/**
 * Completes the job of a batch script with what depends on the command line's flags, and reports
 * how it differs from a Slurm job. Returns any other job unchanged.
 */
export function completeBatchJob(
  spec: JobSpec,
  world: Pick<World, "env" | "err">,
  { jobId, cluster = { memoryBytes: 0, timeoutMillis: 0 } }: Submission,
): JobSpec {
  if (spec.here !== "" && isBatchJob(spec)) {
    const whole = withVariables(spec, world);
    world.err(`${describeOutputFiles(whole, jobId)}\n`);
    return withOutputFiles(whole);
  }
  if (!isSandboxedBatchJob(spec)) return spec;
  const keepsAll = !keepsFiles(spec) && startsInWorkDirectory(spec);
  const defaults = describeDefaultLimits(spec, cluster);
  world.err("the script does not run in your directory; to run it as sbatch does, add --here\n");
  if (defaults.length > 0) world.err(`the script runs with ${defaults.join(", ")}\n`);
  if (keepsAll) {
    world.err("its working directory is kept for nl cp; keep less with --artifact GLOB\n");
  } else if (!keepsFiles(spec) && spec.volumes.length === 0 && spec.driver !== "plain") {
    world.err("the files that it writes are deleted; keep them with --artifact GLOB\n");
  }
  const whole = withVariables({ ...spec, env: { TMPDIR: "/tmp", ...spec.env } }, world);
  return { ...whole, artifacts: keepsAll ? BATCH_ARTIFACTS : spec.artifacts };
}

/** `prefix` is a command that runs its arguments, and sees the job's variables first. */
export function withOutputFiles(spec: JobSpec, prefix: readonly string[] = []): JobSpec {
  const command = [...prefix, ...outputCommand(spec)];
  const consumed: readonly string[] = Object.values(STREAM_VARIABLES);
  return {
    ...spec,
    command: spec.command.toSpliced(spec.command.indexOf(START) + 1, 0, ...command),
    env: Object.fromEntries(Object.entries(spec.env).filter(([name]) => !consumed.includes(name))),
  };
}

export const SET_ON_NODE = /^(?:USER|LOGNAME|SHELL|SHLVL|HOSTNAME|(?:OLD)?PWD|_|NL_\w+|SLURM_\w+)$/;

function withVariables(spec: JobSpec, world: Pick<World, "env" | "err">): JobSpec {
  const whole = withSlurmVariables(spec);
  const missing = missingVariables(whole, world.env).join(", ");
  if (missing !== "") {
    world.err(`the script reads ${missing}, which this job does not have; use --env NAME=VALUE\n`);
  }
  return whole;
}

export const withSlurmVariables = (spec: JobSpec): JobSpec => ({
  ...spec,
  env: { ...slurmVariables(spec), ...spec.env, ...memoryVariables(spec) },
});

/** Programs size their buffers by these, so each mirrors its option and never exceeds the limit. */
function memoryVariables(spec: JobSpec): JobSpec["env"] {
  const { env, here, resources } = spec;
  const mebibytes = Math.floor(resources.memoryBytes / 2 ** 20);
  if ("SLURM_MEM_PER_CPU" in env) {
    const share = Math.floor(mebibytes / Math.ceil(resources.cpuMillis / 1_000));
    return Number(env["SLURM_MEM_PER_CPU"]) > share ? { SLURM_MEM_PER_CPU: `${share}` } : {};
  }
  const isGiven =
    here === ""
      ? !isOmitted(spec, "memory")
      : Number.isFinite(enforcedLimit(spec, "memoryBytes", resources.memoryBytes));
  const isStated = "SLURM_MEM_PER_GPU" in env || "SLURM_MEM_PER_NODE" in env;
  return isGiven && !isStated ? { SLURM_MEM_PER_NODE: `${mebibytes}` } : {};
}

const isOmitted = (spec: JobSpec, field: Defaultable): boolean =>
  hasBuiltInValue(spec, field) && !spec.explicit.includes(field);

/** The variables of Slurm and of the caller that the script reads, but the job does not have. */
export function missingVariables(spec: JobSpec, callerEnv: World["env"]): readonly string[] {
  const { env } = spec;
  const script = spec.files.find(({ path }) => path === BATCH_SCRIPT_PATH)?.content;
  const code = atob(script ?? env["SBATCH_SCRIPT"] ?? "").replaceAll(/^[ \t]*#.*/gm, "");
  // `NAME=${NAME:-…}` still needs the caller's value.
  const isAssigned = (name: string): boolean =>
    name.startsWith("SLURM")
      ? code.includes(`${name}=`)
      : new RegExp(`\\b${name}=(?![^\\s;]*\\$\\{?${name}\\b)`).test(code);
  const isSet = (name: string): boolean =>
    name in env ||
    name === "TMPDIR" ||
    isAssigned(name) ||
    (START.includes(` ${name}=`) && (spec.array !== null || !name.includes("_ARRAY_")));
  // `${NAME:-…}` has a default.
  const ofSlurm = code.match(/\bSLURMD?_[A-Z_]+\b(?!:?[-=+])/g) ?? [];
  // sbatch passes on all of the caller's variables.
  const ofCaller = (code.match(/(?<=\$\{?)\w+/g) ?? []).filter(
    (name) => spec.here !== "" && Object.hasOwn(callerEnv, name) && !SET_ON_NODE.test(name),
  );
  const read = new Set([...ofSlurm, ...ofCaller]);
  return [...read].filter((name) => !isSet(name));
}

export const isBatchJob = ({ command }: JobSpec): boolean => command.includes(START);

export const isSandboxedBatchJob = ({ command, here }: JobSpec): boolean =>
  here === "" && command[2] === START;

/** Artifacts make a job start in /work, which must not override an image's directory. */
const startsInWorkDirectory = ({ driver, upload, volumes, workdir }: JobSpec): boolean =>
  workdir === "" &&
  (driver === "process" || upload !== "") &&
  !volumes.some(({ target }) => /^\/work\/?$/.test(target));

/** The default limits that apply, which are far below those of a Slurm partition. */
function describeDefaultLimits(spec: JobSpec, cluster: ClusterDefaults): readonly string[] {
  const { driver, network, resources, timeoutMillis } = spec;
  const { pids } = SPEC_DEFAULTS.resources;
  const timeout = formatNumber("duration", cluster.timeoutMillis || timeoutMillis);
  const memoryBytes = cluster.memoryBytes || resources.memoryBytes;
  return [
    isOmitted(spec, "timeout") ? `a timeout of ${timeout} (--timeout)` : "",
    isOmitted(spec, "memory") ? `${memoryBytes / 2 ** 20} MiB (--memory)` : "",
    resources.pids === pids ? `${pids} processes (--pids)` : "",
    network === "none" && driver !== "plain" ? "no network (--network)" : "",
    "only the variables that you pass (--env)",
  ].filter(Boolean);
}

/** The output variables of sbatch(1), for one task on one node. */
function slurmVariables({ array, gpus, name, resources }: JobSpec): JobSpec["env"] {
  const cores = Math.ceil(resources.cpuMillis / 1_000);
  const named = (names: string, value: string | number) =>
    names.split(" ").map((suffix) => [`SLURM_${suffix}`, `${value}`] as const);
  const ids = array?.items.length ? array.items.map(Number) : [0, (array?.count ?? 1) - 1];
  const sorted = ids.toSorted((a, b) => a - b);
  const [min = 0, second = min + 1] = sorted;
  const isRegular =
    array?.items.length && sorted.every((id, at) => id === min + at * (second - min));
  const ofArray = [
    ...named("ARRAY_TASK_COUNT", array?.count ?? 0),
    ...named("ARRAY_TASK_MIN", min),
    ...named("ARRAY_TASK_MAX", sorted.at(-1) ?? min),
    ...named("ARRAY_TASK_STEP", isRegular ? second - min : 1),
  ];
  return Object.fromEntries([
    ...named("JOB_NAME", name),
    ...named("CPUS_PER_TASK CPUS_ON_NODE JOB_CPUS_PER_NODE", cores),
    ...named("NNODES JOB_NUM_NODES TASKS_PER_NODE", 1),
    ...named("PROCID LOCALID NODEID GTIDS", 0),
    ...named("NODELIST JOB_NODELIST", "localhost"),
    ...(/^\d/.test(gpus) ? named("GPUS GPUS_ON_NODE", gpus) : []),
    ...(array === null ? [] : ofArray),
  ]);
}
