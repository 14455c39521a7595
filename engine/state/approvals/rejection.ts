import { nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { Approval } from "../../model/jobs/approval.ts";

type OnJob = { readonly jobId: JobId };

export const APPROVAL_REJECTIONS = {
  "no-approval": ({ jobId }: OnJob) =>
    nlError("wrong_state", `job ${jobId} needs no approval`, `nl explain ${jobId}`),
  "approval-not-requested": ({ jobId }: OnJob) =>
    nlError(
      "wrong_state",
      `job ${jobId} does not wait for approval yet: it is on hold, or its dependencies are unfinished`,
      `nl explain ${jobId}, or to drop it: nl cancel ${jobId}`,
    ),
  "already-decided": ({ jobId, decision, decidedBy }: OnJob & Approval) =>
    nlError(
      "wrong_state",
      `job ${jobId} was already ${decision} by ${decidedBy.replace(/^user\//, "")}`,
      decision === "approved" ? `to stop it: nl cancel ${jobId}` : `nl rerun ${jobId}`,
    ),
};
