import { V1_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import type { Applying } from "../applying.ts";
import type { Outcome, Rejection } from "../command.ts";
import { reconsider } from "../flows/follow-jobs.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { NEVER_RUN } from "../jobs/attempts/never-run.ts";
import { cancelPending } from "../jobs/cancel-job.ts";
import { isElement } from "../jobs/job-kinds.ts";
import { specOf } from "../jobs/spec-of.ts";
import { withFollowed } from "../lineage/run-record.ts";
import type { LogCommand } from "../log-command.ts";
import type { StoredJob } from "../store/state-store.ts";

type DecideApproval = {
  readonly kind: "decide-approval";
  readonly jobId: JobId;
  readonly isApproved: boolean;
};

export const DECIDE_APPROVAL: LogCommand<DecideApproval, "decideApproval"> = {
  kind: "decide-approval",
  level: V1_LEVEL,
  describe: ({ jobId, isApproved }) => `${isApproved ? "approve" : "reject"} ${jobId}`,
  apply: applyDecideApproval,
};

/** The first decision is final. Its author may repeat it, because clients retry. */
function applyDecideApproval(applying: Applying, { jobId, isApproved }: DecideApproval): Outcome {
  const { state, by, at, index } = applying;
  const job = state.jobs.get(jobId);
  if (job === undefined) return applying.reject({ kind: "unknown-job", jobId });
  const decision = isApproved ? "approved" : "rejected";
  const open = job.approval;
  if (open?.decision === decision && open.decidedBy === by) return applying.done(true);
  if (open === undefined || !awaitsApproval(job)) {
    return applying.reject(whyUndecidable(job));
  }
  const approval = { ...open, decision, decidedBy: by, decidedAt: at } as const;
  const decided = { ...withFollowed(state, job), approval, updatedIndex: index };
  if (!isApproved) {
    const detail = `rejected by ${by.replace(/^user\//, "")}`;
    return cancelPending(applying, { ...decided, run: { ...NEVER_RUN, detail } });
  }
  applying.putJob(decided);
  // A held job stays held.
  if (job.reason === "blocked") reconsider(applying, decided);
  return applying.done();
}

function whyUndecidable(job: StoredJob): Rejection {
  const { id: jobId, state, approval } = job;
  if (approval?.decision) return { kind: "already-decided", jobId, ...approval };
  if (specOf(job.spec).approve === "" || isElement(job)) return { kind: "no-approval", jobId };
  return isJobFinished(job)
    ? { kind: "already-over", jobId, state, exitCode: null }
    : { kind: "approval-not-requested", jobId };
}
