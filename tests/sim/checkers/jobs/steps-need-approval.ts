import type { JobId } from "../../../../engine/model/ids.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "steps need approval";

/**
 * A task with `approve` starts only after a user has approved its own job. Of the decisions about a
 * job, only one kind is acknowledged, and a rejected job never starts.
 */
export function stepsNeedApproval(): Checker {
  const approving = new Set<JobId>();
  const outcomes = new Map<JobId, "approved" | "rejected">();
  const settle = (jobId: JobId, outcome: "approved" | "rejected"): void => {
    const earlier = outcomes.get(jobId) ?? outcome;
    must(earlier === outcome, NAME, () => `${jobId} is both rejected and approved or started`);
    outcomes.set(jobId, outcome);
  };
  return {
    name: NAME,
    onApproving: (jobId) => void approving.add(jobId),
    onAcked: (_, what) => {
      if (what.kind === "approved" || what.kind === "rejected") settle(what.jobId, what.kind);
    },
    onTaskStarted: ({ jobId, spec }) => {
      if (spec.approve === "") return;
      const step = (spec.env["NL_ARRAY_ID"] ?? jobId) as JobId;
      must(approving.has(step), NAME, () => `${jobId} starts, but nobody has approved ${step}`);
      settle(step, "approved");
    },
  };
}
