import type { World } from "../cli/world.ts";
import { parseSlurmDuration } from "../jobs/submit/batch/batch-script.ts";
import { optionsIn } from "../jobs/submit/batch/directives.ts";
import { PARTITION, REQUEST } from "./job-environment.ts";
import { type SlurmOptions, unsupported } from "./slurm-options.ts";

/** The options that `srun` accepts only if they request what the job already has. */
export const REPEATED_OPTIONS = optionsIn(
  `account:A comment constraint:C cores-per-socket gpus:G gpus-per-node gpus-per-socket gpus-per-task
gres gres-flags jobid licenses:L mem-per-gpu mincpus nodelist:w ntasks-per-core ntasks-per-gpu
ntasks-per-socket partition:p qos:q sockets-per-node threads-per-core time:t tmp tres-per-task`,
  true,
);

const isRepeatable = (option: string): boolean =>
  REPEATED_OPTIONS.some(({ name }) => name === option);

/** The value of the variable `REQUEST`, for the options of `sbatch`. */
export const encodeRequest = (options: ReadonlyMap<string, string>): string =>
  `${new URLSearchParams([...options].filter(([name]) => isRepeatable(name)))}`;

export function checkRepeated(options: SlurmOptions, env: World["env"], tasks: number): void {
  const request = new URLSearchParams(env[REQUEST]);
  for (const [name, value] of new Map(options.given)) {
    if (!isRepeatable(name) || request.get(name) === value) continue;
    if (isEquivalent(name, value, { env, tasks, request })) continue;
    throw unsupported(`--${name}=${value}`, "remove it: a step can only repeat its job's value");
  }
}

type Step = {
  readonly env: World["env"];
  readonly tasks: number;
  readonly request: URLSearchParams;
};

function isEquivalent(name: string, value: string, { env, tasks, request }: Step): boolean {
  const gpus =
    env["CUDA_VISIBLE_DEVICES"]?.match(/[^,]+/g)?.length ?? Number(env["SLURM_GPUS"] ?? 0);
  const count = Number(/(?:^|:)(\d+)$/.exec(value)?.[1] ?? 1);
  switch (name) {
    case "gres":
      return value === "none" || (/^gpu(?::[^,]+)?$/.test(value) && count === gpus);
    case "gpus":
    case "gpus-per-node":
      return count === gpus;
    case "gpus-per-task":
      return count * tasks === gpus;
    case "time":
      return parseSlurmDuration(value) === (parseSlurmDuration(request.get(name) ?? "") ?? "");
    case "partition":
      return value === PARTITION;
    case "jobid":
      return value === env["SLURM_JOB_ID"];
    case "nodelist":
      return value === "localhost" || value.split(".")[0] === env["SLURMD_NODENAME"];
    default:
      return false;
  }
}
