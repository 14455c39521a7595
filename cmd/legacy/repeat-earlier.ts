import type { Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { isBatchJob, isSandboxedBatchJob } from "../jobs/submit/batch/batch-job.ts";
import { IGNORED_TASKS, REDUCED_COUNTS } from "../jobs/submit/batch/task-counts.ts";
import { SET_TMPDIR } from "../jobs/submit/here.ts";

const COUNT = /^SLURM_(?:NTASKS|NPROCS|N?TASKS_PER_NODE|NNODES|JOB_NUM_NODES)$/;

/**
 * Submits a spec, and keeps a repeated submission safe across an upgrade of the client.
 *
 * The cluster accepts an id again only with the same spec. Version 1.1.0 translated a batch script
 * into a slightly different spec, with other task counts and without TMPDIR. After a conflict, this
 * function therefore sends the spec that 1.1.0 would have made. That cannot create a job, because
 * the id is taken: it either finds the earlier job, or reports the conflict again.
 *
 * For example, a script submits with `--id`, loses its connection, and tries again after nl was
 * upgraded. It gets its job instead of `job_conflict`.
 */
export async function submitOrRepeat<Answer>(
  spec: JobSpec,
  send: (spec: JobSpec) => Promise<Result<Answer, NlError>>,
): Promise<Result<Answer, NlError>> {
  const answer = await send(spec);
  if (answer.ok || answer.error.code !== "job_conflict" || !isBatchJob(spec)) return answer;
  const hasDefault = isSandboxedBatchJob(spec) && spec.env["TMPDIR"] === "/tmp";
  const added = [IGNORED_TASKS, REDUCED_COUNTS, ...(hasDefault ? ["TMPDIR"] : [])];
  const hasWholeCounts = IGNORED_TASKS in spec.env && !(REDUCED_COUNTS in spec.env);
  const variables = Object.entries(spec.env)
    .filter(([name]) => !added.includes(name))
    .map(([name, value]) => [name, hasWholeCounts && COUNT.test(name) ? "1" : value] as const);
  return send({
    ...spec,
    command: spec.command.map((word) => word.replace(`${SET_TMPDIR}\n`, "")),
    env: Object.fromEntries(variables),
  });
}
