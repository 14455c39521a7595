import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { isJobFinished } from "./attempts/attempt-lifecycle.ts";

type RemoveJob = { readonly kind: "remove-job"; readonly jobId: JobId };

export const REMOVE_JOB: LogCommand<RemoveJob, "removeJob"> = {
  kind: "remove-job",
  level: 2,
  describe: ({ jobId }) => `remove ${jobId}`,
  apply: applyRemoveJob,
};

/** Deletes a finished job at a user's request. An unfinished job must be cancelled first. */
function applyRemoveJob(applying: Applying, { jobId }: RemoveJob): Outcome {
  const { state } = applying;
  const job = state.jobs.get(jobId);
  if (job === undefined) {
    // A retry of a removal that succeeded.
    if (state.expired(jobId)?.rule === "request") return applying.done(true);
    return applying.reject({ kind: "unknown-job", jobId });
  }
  if (!isJobFinished(job)) {
    return applying.reject({ kind: "not-over", jobId, state: job.state });
  }
  const by = state.neededBy(job);
  if (by !== null) return applying.reject({ kind: "still-needed", jobId, by });
  const flowIds = applying.upward.flowsKeptBy(state, [job]);
  applying.removeJob(job, "request");
  applying.upward.deleteEmptyFlows(applying, flowIds);
  applying.upward.evictTombstones(state);
  return applying.done();
}
