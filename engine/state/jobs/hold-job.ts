import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { reasonToWait, reconsider } from "../flows/follow-jobs.ts";
import { isElement } from "../flows/job-relations.ts";

type HoldJob = Extract<CommandBody, { kind: "hold-job" }>;
type ReleaseJob = Extract<CommandBody, { kind: "release-job" }>;

/** A job that waits goes on waiting, until somebody releases it. */
export function applyHoldJob(applying: Applying, { jobId }: HoldJob): Outcome {
  const job = applying.state.jobs.get(jobId);
  if (job === undefined) return { kind: "refused", rejection: { kind: "unknown-job", jobId } };
  if (job.state !== "pending") {
    return { kind: "refused", rejection: { kind: "not-waiting", jobId, state: job.state } };
  }
  if (job.reason === "held") return applying.done(true);
  applying.putJob({ ...job, reason: "held", updatedIndex: applying.index });
  return applying.done();
}

/** It takes its old place in the queue, or among those that wait for other jobs. */
export function applyReleaseJob(applying: Applying, { jobId }: ReleaseJob): Outcome {
  const job = applying.state.jobs.get(jobId);
  if (job === undefined) return { kind: "refused", rejection: { kind: "unknown-job", jobId } };
  if (job.state !== "pending") {
    return { kind: "refused", rejection: { kind: "not-waiting", jobId, state: job.state } };
  }
  if (job.reason !== "held") return applying.done(true);
  const relates = job.spec.relates && !isElement(job);
  const reason = relates ? "blocked" : reasonToWait(job, applying.at);
  const released = { ...job, reason, updatedIndex: applying.index } as const;
  applying.putJob(released);
  if (relates) reconsider(applying, released);
  return applying.done();
}
