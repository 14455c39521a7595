import type { JobSpec } from "../../engine/model/job-spec.ts";
import { IGNORED_TASKS, taskVariables } from "../jobs/submit/batch/batch-job.ts";
import { GPU_OPTIONS, parseCount } from "../jobs/submit/batch/batch-script.ts";

/** The tasks that a job from `sbatch` requests on one node, and their resources. */

type Options = ReadonlyMap<string, string>;

export type Size = { readonly cpus: number; readonly memoryBytes: number; readonly gpus: number };

export type TaskRequest = {
  readonly oneTask: Size;
  readonly total: Size;
  readonly variables: JobSpec["env"];
  readonly warnings: readonly string[];
};

const COUNT_OPTIONS = ["ntasks", "nodes", "ntasks-per-node", "mincpus"];

/** Of a range of nodes, the minimum counts. */
const countOf = (options: Options, name: string): number | null =>
  parseCount((options.get(name) ?? "").replace(name === "nodes" ? /-\d+$/ : /^$/, ""));

/** The options that `readTaskRequest` applies. */
export const taskOptionsIn = (options: Options): readonly string[] => [
  "overcommit",
  ...COUNT_OPTIONS.filter((name) => countOf(options, name) !== null),
  ...(tasksPerGpu(options) > 0 ? ["ntasks-per-gpu"] : []),
];

const hasNodeGpus = (options: Options): boolean =>
  [...GPU_OPTIONS, "gres"].some((name) => name !== "gpus-per-task" && options.has(name));

const tasksPerGpu = (options: Options): number =>
  hasNodeGpus(options) ? (countOf(options, "ntasks-per-gpu") ?? 0) : 0;

/** `spec` has the resources of one task. */
export function readTaskRequest(options: Options, spec: JobSpec): TaskRequest {
  const { resources, gpus } = spec;
  const { cpuMillis, memoryBytes } = resources;
  const oneTask = { cpus: cpuMillis / 1_000, memoryBytes, gpus: Number(gpus) };
  const { nodes, tasks, perNode, nodeTasks } = readCounts(options, oneTask.gpus);
  const total = totalSize(options, oneTask, { tasks: nodeTasks, env: spec.env });
  const slots = nodes > 1 ? tasks : (perNode ?? tasks);
  const variables = {
    ...taskVariables(tasks, perNode),
    SLURM_CPUS_PER_TASK: `${oneTask.cpus}`,
    SLURM_TASKS_PER_NODE: `${slots ?? Math.floor(total.cpus / oneTask.cpus)}`,
    ...(options.has("overcommit") && { SLURM_OVERCOMMIT: "1" }),
    SLURM_NNODES: `${nodes}`,
    SLURM_JOB_NUM_NODES: `${nodes}`,
    ...(nodes > 1 && { [IGNORED_TASKS]: `${nodes} nodes` }),
  };
  const warning = `the job requests ${nodes} nodes, but runs on one, with that node's resources`;
  return { oneTask, total, variables, warnings: nodes > 1 ? [warning] : [] };
}

/** `nodes` and `tasks` count the whole request, or a script that starts this many would run a part. */
function readCounts(options: Options, gpus: number) {
  const ntasks = countOf(options, "ntasks");
  const perNode = countOf(options, "ntasks-per-node") ?? (tasksPerGpu(options) * gpus || null);
  const needed = ntasks !== null && perNode !== null ? Math.ceil(ntasks / perNode) : 1;
  const nodes = Math.max(needed, Math.min(countOf(options, "nodes") ?? 1, ntasks ?? Infinity));
  const nodeTasks = perNode ?? Math.ceil((ntasks ?? 1) / nodes);
  return { nodes, tasks: ntasks ?? (perNode && perNode * nodes), perNode, nodeTasks };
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
