import { z } from "zod";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { JOB_STATES } from "../../model/run-facts.ts";
import { DECIDE_APPROVAL } from "../../state/approvals/decide-approval.ts";
import { changeWaitingJob } from "../jobs/hold-job.ts";
import { idempotentWrite, type Operation } from "../operations/declare.ts";
import { OWNERS } from "../operations/grants.ts";

const decided = z.looseObject({ id: z.string(), state: z.enum(JOB_STATES), reason: z.string() });

const deciding = ({ path }: { readonly path: string }, isApproved: boolean) =>
  changeWaitingJob({
    path,
    what: "an approval",
    level: DECIDE_APPROVAL.level,
    body: (jobId) => ({ kind: "decide-approval", jobId, isApproved }),
  });

export const APPROVAL_OPERATIONS: readonly Operation[] = [
  idempotentWrite(JobsService.approveJob, deciding(JobsService.approveJob, true), {
    roles: OWNERS,
    route: "POST /v1/jobs/{id}/approve",
    summary: "Approve a job that waits for approval",
    request: ({ id }) => ({ jobId: id }),
    response: decided,
    toJson: ({ jobId: id, state, reason, index }) => ({ id, state, reason, index }),
  }),
  idempotentWrite(JobsService.rejectJob, deciding(JobsService.rejectJob, false), {
    roles: OWNERS,
    route: "POST /v1/jobs/{id}/reject",
    summary: "Reject a job that waits for approval, which cancels it",
    request: ({ id }) => ({ jobId: id }),
    response: decided,
    toJson: ({ jobId: id, state, reason, index }) => ({ id, state, reason, index }),
  }),
];
