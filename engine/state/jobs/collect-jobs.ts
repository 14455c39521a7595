import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";

type CollectJobs = Extract<CommandBody, { kind: "collect-jobs" }>;

/**
 * Lets go of what the leader has chosen. It names the jobs, so that every node lets go of the same
 * ones; any that somebody has removed meanwhile are none of its business.
 */
export function applyCollectJobs(applying: Applying, command: CollectJobs): Outcome {
  for (const jobId of command.jobIds) {
    const job = applying.state.jobs.get(jobId);
    if (job === undefined || !isJobFinished(job)) continue;
    // Where there is no room, new jobs count more.
    const stays = command.rule === "age" && applying.state.neededBy(job) !== null;
    if (!stays) applying.removeJob(job, command.rule);
  }
  return applying.done();
}
