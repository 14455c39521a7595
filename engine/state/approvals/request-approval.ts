import type { UnixMillis } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import { addApprovalNotifications } from "../flows/job-notifications.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { StoredJob } from "../store/state-store.ts";

export const lacksApproval = ({ spec, approval }: StoredJob): boolean =>
  specOf(spec).approve !== "" && approval?.decision !== "approved";

/** Opens the request, once. The job stays blocked, so it holds no slot and no concurrency key. */
export function requestApproval(applying: Applying, job: StoredJob): void {
  if (job.approval !== undefined) return;
  const { at: requestedAt, index: updatedIndex } = applying;
  const approval = {
    requestedAt,
    decision: "",
    decidedBy: "",
    decidedAt: 0 as UnixMillis,
  } as const;
  applying.putJob({ ...job, approval, updatedIndex });
  addApprovalNotifications(applying, job);
}
