import type { JobSpec } from "../../engine/model/job-spec.ts";
import {
  countOf,
  hasNodeGpus,
  IGNORED_TASKS,
  mentions,
  nodeCountVariables,
  REDUCED_COUNTS,
  readCounts,
  taskVariables,
  usesSrun,
} from "../jobs/submit/batch/task-counts.ts";

/** The tasks that a job from `sbatch` requests on one node, and their resources. */

type Options = ReadonlyMap<string, string>;

export type Size = { readonly cpus: number; readonly memoryBytes: number; readonly gpus: number };

export type TaskRequest = {
  readonly oneTask: Size;
  readonly total: Size;
  readonly variables: JobSpec["env"];
  readonly warnings: readonly string[];
};

/** `spec` has the resources of one task. */
export function readTaskRequest(options: Options, spec: JobSpec, script: string): TaskRequest {
  const { resources, gpus } = spec;
  const { cpuMillis, memoryBytes } = resources;
  const oneTask = { cpus: cpuMillis / 1_000, memoryBytes, gpus: Number(gpus) };
  const { nodes, tasks, perNode, nodeTasks } = readCounts(options, oneTask.gpus);
  const total = totalSize(options, oneTask, { tasks: nodeTasks, env: spec.env });
  const slots = nodes > 1 ? tasks : (perNode ?? tasks);
  // A launcher other than srun would wait for the nodes that the job does not have.
  const isReduced =
    nodes > 1 && mentions(script, /SLURM_(?:NNODES|JOB_NUM_NODES)/) && !usesSrun(script);
  const variables = {
    ...taskVariables(tasks, perNode),
    SLURM_CPUS_PER_TASK: `${oneTask.cpus}`,
    SLURM_TASKS_PER_NODE: `${slots ?? Math.floor(total.cpus / oneTask.cpus)}`,
    ...(options.has("overcommit") && { SLURM_OVERCOMMIT: "1" }),
    ...nodeCountVariables(isReduced ? 1 : nodes),
    ...(isReduced && { [REDUCED_COUNTS]: "1" }),
    ...(nodes > 1 && { [IGNORED_TASKS]: `${nodes} nodes` }),
  };
  const warning = `the job requests ${nodes} nodes, but runs on one, with that node's resources`;
  return { oneTask, total, variables, warnings: nodes > 1 ? [warning] : [] };
}

/** The variables of the job show which option for memory has been applied. */
function totalSize(
  options: Options,
  one: Size,
  { tasks, env }: { readonly tasks: number; readonly env: JobSpec["env"] },
): Size {
  const gpuFactor = hasNodeGpus(options) ? 1 : tasks;
  const cpuFactor = options.has("overcommit") ? 1 : tasks;
  const ofTasks =
    one.gpus > 0 && options.has("cpus-per-gpu") && !options.has("cpus-per-task")
      ? Math.max(one.cpus * gpuFactor, cpuFactor)
      : one.cpus * cpuFactor;
  const cpus = Math.max(ofTasks, countOf(options, "mincpus") ?? 1);
  let { memoryBytes } = one;
  if ("SLURM_MEM_PER_GPU" in env) memoryBytes *= gpuFactor;
  if ("SLURM_MEM_PER_CPU" in env) memoryBytes = (one.memoryBytes / one.cpus) * cpus;
  return { cpus, memoryBytes, gpus: one.gpus * gpuFactor };
}
