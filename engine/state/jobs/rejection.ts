import { type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobState } from "../cluster-state.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";

type OnJob = { readonly jobId: JobId };
type OverBudget = {
  readonly budget: string;
  readonly remedy: string;
  readonly isTemporary: boolean;
};
type ElementsOverBudget = {
  readonly count: number;
  readonly budget: string;
  readonly nodeId: string;
};
type InState = OnJob & { readonly state: JobState };
type Finished = OnJob & { readonly state: string; readonly exitCode: number | null };

export const unknownJob = (id: string): NlError =>
  nlError(
    "not_found",
    `job ${id} not found`,
    "list jobs with nl ps --all; select a flow with --flow",
  );

export const JOB_REJECTIONS = {
  "job-conflict": ({ jobId }: OnJob) =>
    nlError(
      "job_conflict",
      `job ${jobId} already exists with a different spec`,
      "use a different id",
    ),
  /** After the code `job_conflict`, `sbatch` of every release reserves another id. */
  "unreserved-id": ({ jobId }: OnJob) =>
    nlError(
      "job_conflict",
      `the id ${jobId} is not yours: ids of sb and ten digits are reserved through sbatch`,
      "use a different id",
    ),
  /** Released clients continue to cancel a flow only after the code `already_over`. */
  "finally-step": ({ jobId }: OnJob) =>
    nlError(
      "already_over",
      `job ${jobId} is a finally step: it runs even if its flow is cancelled`,
      "cancel it after the other steps of the flow have finished",
    ),
  "unknown-job": ({ jobId }: OnJob) => unknownJob(jobId),
  "already-over": ({ jobId, state, exitCode }: Finished) => {
    const code = exitCode === null ? "" : ` with exit code ${exitCode}`;
    return nlError(
      "already_over",
      `job ${jobId} is already ${state}${code}`,
      `nl inspect ${jobId}`,
    );
  },
  "missing-dependency": ({ name, after }: { readonly name: string; readonly after: string }) =>
    nlError(
      "wrong_state",
      `step ${name} would start without its dependency ${after}`,
      "the earlier run may have changed meanwhile; try again",
    ),
  "still-rerunning": ({ name, jobId }: OnJob & { readonly name: string }) =>
    nlError(
      "wrong_state",
      `step ${name} is already being rerun by job ${jobId}`,
      `wait for it with nl wait ${jobId}, or cancel it with nl cancel ${jobId}`,
    ),
  "not-waiting": ({ jobId, state }: InState) =>
    nlError(
      "wrong_state",
      `job ${jobId} is ${state}: only pending jobs can be held or released`,
      `${isJobFinished({ state }) ? "nl rerun" : "nl cancel"} ${jobId}`,
    ),
  "key-taken": ({ jobId, key }: OnJob & { readonly key: string }) =>
    nlError(
      "wrong_state",
      `job ${jobId} holds the concurrency key ${key}`,
      `nl wait ${jobId}, or set overlap: queue to queue the new job`,
    ),
  "not-over": ({ jobId, state }: InState) =>
    nlError(
      "wrong_state",
      `job ${jobId} is ${state}: only finished jobs can be removed`,
      `nl cancel ${jobId}`,
    ),
  "still-needed": ({ by, jobId }: OnJob & { readonly by: JobId }) =>
    nlError(
      "wrong_state",
      `job ${by} has not finished and needs the files of job ${jobId}`,
      `nl wait ${by}, or nl cancel ${by}`,
    ),
  "over-budget": ({ budget, remedy, isTemporary }: OverBudget) =>
    nlError(
      isTemporary ? "overloaded" : "refused",
      `the cluster has reached its ${budget}`,
      remedy,
      isTemporary ? 200 : 0,
    ),
  "elements-over-budget": ({ count, budget, nodeId }: ElementsOverBudget) =>
    nlError(
      "refused",
      `arrays would have ${count} further elements, and these do not fit the ${budget}`,
      `submit smaller arrays, wait for unfinished jobs, or give ${nodeId} more memory (nl help limits)`,
    ),
  "queue-full": ({ limit }: { readonly limit: number }) =>
    nlError(
      "overloaded",
      `the queue has reached its limit of ${limit} jobs`,
      "try again after some jobs have finished",
      1_000,
    ),
};
