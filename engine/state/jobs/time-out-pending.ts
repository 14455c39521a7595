import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { type LogCommand, summarize } from "../log-command.ts";
import { endJob } from "./end-job.ts";
import { pendingDeadline } from "./pending-deadline.ts";

type TimeOutPending = {
  readonly kind: "time-out-pending";
  readonly jobs: readonly { readonly jobId: JobId; readonly detail: string }[];
};

export const TIME_OUT_PENDING: LogCommand<TimeOutPending, "timeOutPending"> = {
  kind: "time-out-pending",
  level: PIPELINES_LEVEL,
  describe: ({ jobs }) => `time out pending ${summarize(jobs, ({ jobId }) => jobId)}`,
  apply: applyTimeOutPending,
};

/** Checks each deadline again: the job may have been assigned or held since the proposal. */
function applyTimeOutPending(applying: Applying, { jobs }: TimeOutPending): Outcome {
  const { state, at } = applying;
  for (const { jobId, detail } of jobs) {
    const job = state.jobs.get(jobId);
    const deadline = job === undefined ? null : pendingDeadline(job);
    if (job === undefined || deadline === null || deadline > at) continue;
    endJob(applying, job, { state: "failed", reason: "pending-timeout", notBefore: null, detail });
  }
  return applying.done();
}
