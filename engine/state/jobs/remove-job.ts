import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";

type RemoveJob = Extract<CommandBody, { kind: "remove-job" }>;

/** Somebody does not need this job any more. What has not ended must be cancelled first. */
export function applyRemoveJob(applying: Applying, { jobId }: RemoveJob): Outcome {
  const { state } = applying;
  const job = state.jobs.get(jobId);
  if (job === undefined) {
    // The first of two tries has worked.
    if (state.expired(jobId)?.rule === "request") return applying.done(true);
    return { kind: "refused", rejection: { kind: "unknown-job", jobId } };
  }
  if (!isJobFinished(job)) {
    return { kind: "refused", rejection: { kind: "not-over", jobId, state: job.state } };
  }
  const by = state.neededBy(job);
  if (by !== null) return { kind: "refused", rejection: { kind: "still-needed", jobId, by } };
  applying.removeJob(job, "request");
  return applying.done();
}
