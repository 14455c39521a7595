import { awaitsApproval } from "../../engine/model/jobs/approval.ts";
import { changeCommand } from "../jobs/select/change-jobs.ts";

const DECIDING = {
  states: ["pending"],
  takes: awaitsApproval,
  movedOn: "wrong_state",
  isFinal: true,
  record: ({
    jobId: id,
    state,
    reason,
  }: Readonly<Record<"jobId" | "state" | "reason", string>>) => ({ id, state, reason }),
} as const;

export const approve = changeCommand({
  ...DECIDING,
  name: "approve",
  summary: "Approve jobs that wait for approval, so that they start",
  operation: "Jobs.ApproveJob",
  examples: ["nl approve 01j9xk5a", "nl approve --flow release --yes"],
  call: (client, id) => client.approveJob(id),
  word: ({ reason }) => (reason === "held" ? "approved, but still held" : "approved"),
});

export const reject = changeCommand({
  ...DECIDING,
  name: "reject",
  summary: "Reject jobs that wait for approval, which cancels them",
  operation: "Jobs.RejectJob",
  examples: ["nl reject 01j9xk5a", "nl reject --flow release --yes"],
  call: (client, id) => client.rejectJob(id),
  word: () => "rejected",
});
