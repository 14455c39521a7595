import { unreachable } from "../lib/assert.ts";
import type { Applying } from "./applying.ts";
import type { CommandBody, Outcome } from "./command.ts";
import { applySubmitFlow } from "./flows/submit-flow.ts";
import { applyCancelJob } from "./jobs/cancel-job.ts";
import { applyCollectJobs } from "./jobs/collect-jobs.ts";
import { dropDeadLetter } from "./jobs/dead-letters.ts";
import { applyHoldJob, applyReleaseJob } from "./jobs/hold-job.ts";
import { applyRemoveJob } from "./jobs/remove-job.ts";
import { applySubmitJobs } from "./jobs/submit-jobs.ts";
import { NOTIFICATION } from "./notifications/notification.ts";

/** What people do with jobs, and what the leader lets go. */
export type JobsBody = Extract<
  CommandBody,
  {
    kind:
      | "submit-jobs"
      | "submit-flow"
      | "cancel-job"
      | "hold-job"
      | "release-job"
      | "drop-dead-letters"
      | "drop-notices"
      | "collect-jobs"
      | "remove-job";
  }
>;

export function applyToJobs(applying: Applying, body: JobsBody): readonly Outcome[] {
  switch (body.kind) {
    case "submit-jobs":
      return applySubmitJobs(applying, body);
    case "submit-flow":
      return [applySubmitFlow(applying, body)];
    case "cancel-job":
      return [applyCancelJob(applying, body)];
    case "hold-job":
      return [applyHoldJob(applying, body)];
    case "release-job":
      return [applyReleaseJob(applying, body)];
    case "drop-dead-letters":
      for (const jobId of body.jobIds) dropDeadLetter(applying, jobId);
      return [applying.done()];
    case "drop-notices":
      for (const id of body.ids) applying.remove(NOTIFICATION, id);
      return [applying.done()];
    case "collect-jobs":
      return [applyCollectJobs(applying, body)];
    case "remove-job":
      return [applyRemoveJob(applying, body)];
    default:
      return unreachable(body);
  }
}
