import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { isElement } from "./job-kinds.ts";
import { reasonToWait } from "./reason-to-wait.ts";

type HoldJob = { readonly kind: "hold-job"; readonly jobId: JobId };

export const HOLD_JOB: LogCommand<HoldJob, "holdJob"> = {
  kind: "hold-job",
  level: 3,
  describe: ({ jobId }) => `hold ${jobId}`,
  apply: applyHoldJob,
};

type ReleaseJob = { readonly kind: "release-job"; readonly jobId: JobId };

export const RELEASE_JOB: LogCommand<ReleaseJob, "releaseJob"> = {
  kind: "release-job",
  level: 3,
  describe: ({ jobId }) => `release ${jobId}`,
  apply: applyReleaseJob,
};

/** Keeps a pending job from starting until it is released. */
function applyHoldJob(applying: Applying, { jobId }: HoldJob): Outcome {
  const job = applying.state.jobs.get(jobId);
  if (job === undefined) return applying.reject({ kind: "unknown-job", jobId });
  if (job.state !== "pending") {
    return applying.reject({ kind: "not-waiting", jobId, state: job.state });
  }
  if (job.reason === "held") return applying.done(true);
  applying.putJob({ ...job, reason: "held", updatedIndex: applying.index });
  return applying.done();
}

/** Returns the job to its original queue position, or to waiting for its dependencies. */
function applyReleaseJob(applying: Applying, { jobId }: ReleaseJob): Outcome {
  const job = applying.state.jobs.get(jobId);
  if (job === undefined) return applying.reject({ kind: "unknown-job", jobId });
  if (job.state !== "pending") {
    return applying.reject({ kind: "not-waiting", jobId, state: job.state });
  }
  if (job.reason !== "held") return applying.done(true);
  const relates =
    (job.spec.relates || applying.upward.jobAhead(applying.state, job) !== undefined) &&
    !isElement(job);
  const reason = relates ? "blocked" : reasonToWait(job, applying.at);
  const released = { ...job, reason, updatedIndex: applying.index } as const;
  applying.putJob(released);
  applying.upward.onRelease(applying, job);
  if (relates) applying.upward.reconsider(applying, released);
  return applying.done();
}
