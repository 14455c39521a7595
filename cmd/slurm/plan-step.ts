import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { IGNORED_TASKS, parseCount, REDUCED_COUNTS } from "../jobs/submit/batch/task-counts.ts";
import { GRANTED_CPUS, REQUESTED_CPUS } from "./job-environment.ts";
import { checkRepeated, REPEATED_OPTIONS } from "./repeated-options.ts";
import { declareOptions, SlurmOptions, unsupported } from "./slurm-options.ts";

export type StepPlan = {
  readonly tasks: number;
  /** How many of the job's CPUs it waits for and holds; 0 if it overlaps other steps. */
  readonly heldCpus: number;
  readonly jobCpus: number;
  /** How long the other tasks may run after the first has exited; null for no limit. */
  readonly waitSeconds: number | null;
  /** The same for all of its tasks. */
  readonly variables: Readonly<Record<string, string>>;
};

type Shape = {
  readonly tasks: number;
  /** Null unless the step specifies its CPUs. */
  readonly perTask: number | null;
  readonly cpus: number;
  readonly jobCpus: number;
  /** More than `jobCpus` if no node had them all. */
  readonly requestedCpus: number;
};

/** Steps share the job's memory and are not bound to hardware, so those options change nothing. */
const OPTIONS = declareOptions(
  `exact exclusive kill-on-bad-exit:K label:l overcommit:O overlap quiet:Q unbuffered:u
verbose:v`,
  `chdir:D cpu-bind cpu_bind cpus-per-gpu cpus-per-task:c distribution:m error:e export gpu-bind
hint job-name:J mem mem-bind mem-per-cpu mpi nodes:N ntasks:n ntasks-per-node open-mode output:o
wait:W`,
);

export const readSrunOptions = (words: readonly string[]): SlurmOptions =>
  new SlurmOptions(words, { options: [...OPTIONS, ...REPEATED_OPTIONS], takesCommand: true });

/** Decides how `srun` runs in a job with these variables, or throws why it does not. */
export function planStep(options: SlurmOptions, env: World["env"]): StepPlan {
  // Slurm, too, takes every such word for the start of another program.
  if (options.operands.includes(":")) throw unsupported("a step of several programs", ONE_PROGRAM);
  checkNodes(options, env);
  checkValues(options);
  const shape = readShape(options, env);
  const { tasks, perTask, cpus, jobCpus, requestedCpus } = shape;
  checkRepeated(options, env, tasks);
  const isOvercommitted = options.has("overcommit") || env["SLURM_OVERCOMMIT"] !== undefined;
  if (tasks > 1 && cpus > requestedCpus && !isOvercommitted) {
    const message = `${tasks} tasks need ${cpus} CPUs, but the job requested ${requestedCpus}`;
    throw new UsageError(message, "request them with --ntasks of sbatch, or add --overcommit");
  }
  const hasOwnCpus = isExact(options) || perTask !== null;
  const variables = {
    ...stepVariables(tasks),
    ...(hasOwnCpus && { SLURM_CPUS_ON_NODE: `${Math.min(cpus, jobCpus)}` }),
    ...(perTask !== null && { SLURM_CPUS_PER_TASK: `${Math.min(perTask, jobCpus)}` }),
    ...(countOf(options, "ntasks-per-node") === tasks && { SLURM_NTASKS_PER_NODE: `${tasks}` }),
    ...(isOvercommitted && { SLURM_OVERCOMMIT: "1" }),
  };
  const waitSeconds = options.last("wait") === "0" ? null : countOf(options, "wait");
  const held = Math.min(heldCpus(options, env, shape), jobCpus);
  return { tasks, heldCpus: held, jobCpus, waitSeconds, variables };
}

function readShape(options: SlurmOptions, env: World["env"]): Shape {
  const jobCpus = Number(env[GRANTED_CPUS] ?? env["SLURM_CPUS_ON_NODE"] ?? 1);
  const requestedCpus = Number(env[REQUESTED_CPUS] ?? jobCpus);
  const perTask = countOf(options, "cpus-per-task") ?? parseCount(env["SRUN_CPUS_PER_TASK"] ?? "");
  const tasks =
    countOf(options, "ntasks") ??
    parseCount(env["SLURM_NTASKS"] ?? "") ??
    countOf(options, "ntasks-per-node") ??
    Math.max(1, Math.floor(requestedCpus / (perTask ?? requestedCpus)));
  return { tasks, perTask, cpus: tasks * (perTask ?? 1), jobCpus, requestedCpus };
}

const isExact = (options: SlurmOptions): boolean =>
  options.has("exact") || options.has("exclusive");

/** Waiting would block a step within a step, and a client whose server is the job's only task. */
function heldCpus(options: SlurmOptions, env: World["env"], shape: Shape): number {
  const { tasks, perTask, cpus, requestedCpus } = shape;
  if (options.has("overlap") || env["SLURM_STEP_ID"] !== undefined) return 0;
  if (isExact(options)) return cpus;
  const used = tasks * (perTask ?? parseCount(env["SLURM_CPUS_PER_TASK"] ?? "") ?? 1);
  return tasks === 1 && used >= requestedCpus ? 0 : used;
}

function checkNodes(options: SlurmOptions, env: World["env"]): void {
  const nodes = options.last("nodes") ?? "1";
  if (!/^1(?:-\d+)?$/.test(nodes) && nodes !== env["SLURM_JOB_NUM_NODES"]) {
    throw unsupported(`--nodes=${nodes}`, ONE_NODE);
  }
  const isOneTask = countOf(options, "ntasks") === 1 && env[REDUCED_COUNTS] === undefined;
  // Any other step may expect its tasks to be spread over the nodes.
  if (env[IGNORED_TASKS] !== undefined && !isOneTask) {
    throw unsupported(
      `srun in a job with ${env[IGNORED_TASKS]}`,
      "submit it with sbatch --nodes=1 --ntasks=N, or use an array",
    );
  }
}

/** Each of these options is supported only with the value that changes nothing. */
function checkValues(options: SlurmOptions): void {
  const rules = [
    ["mpi", "none", "use mpirun"],
    ["export", "ALL", "use srun env NAME=VALUE COMMAND"],
  ] as const;
  for (const [name, supported, hint] of rules) {
    const value = options.last(name) ?? supported;
    if (value !== supported) throw unsupported(`--${name}=${value}`, hint);
  }
}

const ONE_PROGRAM = "start each with its own srun; to pass : as an argument, use sh -c";
const ONE_NODE = "a job runs on one node; request one, or use an array";

function countOf(options: SlurmOptions, name: string): number | null {
  const value = options.last(name);
  const count = parseCount(value ?? "");
  if (value === undefined || count !== null) return count;
  throw new UsageError(`--${name}=${value} is not a number above 0`);
}

function stepVariables(tasks: number): StepPlan["variables"] {
  const counts = ["NTASKS", "NPROCS", "TASKS_PER_NODE", "STEP_NUM_TASKS", "STEP_TASKS_PER_NODE"];
  return {
    ...Object.fromEntries(counts.map((name) => [`SLURM_${name}`, `${tasks}`])),
    SLURM_GTIDS: Array.from({ length: tasks }, (_, rank) => rank).join(),
    SLURM_NNODES: "1",
    SLURM_JOB_NUM_NODES: "1",
    SLURM_STEP_NUM_NODES: "1",
    SLURM_STEP_NODELIST: "localhost",
  };
}
