import { readFileSync } from "node:fs";
import { orNull } from "../../../../engine/lib/result.ts";
import { decodeText } from "../../../../engine/lib/text/decode-text.ts";
import type { JobSpec } from "../../../../engine/model/job-spec.ts";
import { expandHosts } from "../../../slurm/host-list.ts";

/** The tasks and nodes that a batch script requests, and the variables that count them. */

type Options = ReadonlyMap<string, string>;

/** Null stands for an absent option. */
export type Counts = {
  readonly nodes: number;
  readonly tasks: number | null;
  readonly perNode: number | null;
  readonly nodeTasks: number;
};

export const GPU_OPTIONS = ["gpus", "gpus-per-node", "gpus-per-task", "gpus-per-socket"];

/** Describes a request that the job does not meet, so that `srun` does not run a part of its tasks. */
export const IGNORED_TASKS = "SBATCH_IGNORED_TASKS";

/**
 * Set if a variable is 1 although the request is larger. That suits `mpirun` and `torchrun`, but
 * `srun` cannot distinguish such a count from a step of one task.
 */
export const REDUCED_COUNTS = "SBATCH_REDUCED_COUNTS";

export const parseCount = (text: string): number | null =>
  /^[1-9]\d{0,5}$/.test(text) ? Number(text) : null;

const COUNT_OPTIONS = ["ntasks", "nodes", "ntasks-per-node", "mincpus"];

/** Of a range of nodes, the minimum counts. */
export const countOf = (options: Options, name: string): number | null =>
  parseCount((options.get(name) ?? "").replace(name === "nodes" ? /-\d+$/ : /^$/, ""));

/** The options that `sbatch` applies. */
export const taskOptionsIn = (options: Options): readonly string[] => [
  "overcommit",
  ...COUNT_OPTIONS.filter((name) => countOf(options, name) !== null),
  ...(tasksPerGpu(options) > 0 ? ["ntasks-per-gpu"] : []),
];

export const hasNodeGpus = (options: Options): boolean =>
  [...GPU_OPTIONS, "gres"].some((name) => name !== "gpus-per-task" && options.has(name));

const tasksPerGpu = (options: Options): number =>
  hasNodeGpus(options) ? (countOf(options, "ntasks-per-gpu") ?? 0) : 0;

/** `nodes` and `tasks` count the whole request, or a script that starts this many would run a part. */
export function readCounts(options: Options, gpus: number): Counts {
  const ntasks = countOf(options, "ntasks");
  const perNode = countOf(options, "ntasks-per-node") ?? (tasksPerGpu(options) * gpus || null);
  const needed = ntasks !== null && perNode !== null ? Math.ceil(ntasks / perNode) : 1;
  const requested = Math.max(countOf(options, "nodes") ?? 1, countHosts(options) ?? 1);
  const nodes = Math.max(needed, Math.min(requested, ntasks ?? Infinity));
  const nodeTasks = perNode ?? Math.ceil((ntasks ?? 1) / nodes);
  return { nodes, tasks: ntasks ?? (perNode && perNode * nodes), perNode, nodeTasks };
}

/**
 * The nodes that the job's list of hosts requests; null if the list or its file cannot be read. Of a
 * list that is longer than `--nodes` allows, Slurm chooses that many.
 */
export function countHosts(options: Options): number | null {
  const most = parseCount(options.get("nodes")?.split("-").at(-1) ?? "") ?? Infinity;
  const list = options.get("nodelist") ?? "";
  // Slurm takes a list with a slash for the name of a file.
  const file = options.get("nodefile") ?? (list.includes("/") ? list : null);
  const read = (): string =>
    file === null ? list : decodeText(readFileSync(file)).replace(/#.*/g, "");
  return orNull(() => Math.min(most, new Set(expandHosts(read())).size));
}

/** Slurm sets these only for a job that specifies its tasks. Null stands for an absent option. */
export const taskVariables = (tasks: number | null, perNode: number | null): JobSpec["env"] => ({
  ...(tasks !== null && { SLURM_NTASKS: `${tasks}`, SLURM_NPROCS: `${tasks}` }),
  ...(perNode !== null && { SLURM_NTASKS_PER_NODE: `${perNode}` }),
});

export const nodeCountVariables = (nodes: number): JobSpec["env"] => ({
  SLURM_NNODES: `${nodes}`,
  SLURM_JOB_NUM_NODES: `${nodes}`,
});

/** Whether a script has the word outside its comments. */
export const mentions = (script: string, word: RegExp): boolean =>
  word.test(script.replace(/(?:^|[ \t])#.*/gm, ""));

export const usesSrun = (script: string): boolean => mentions(script, /\bsrun\b/);
