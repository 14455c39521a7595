import type { JobSpec } from "../../../model/job-spec.ts";
import { hasSeveralMachines } from "../../../model/jobs/machine-list.ts";
import { isForeignJob } from "../../../model/jobs/spec-kinds.ts";
import type { Attempt, ClusterView } from "../../cluster-state.ts";
import { specOf } from "../spec-of.ts";

/**
 * Whether a second start could repeat effects on the machine, and the user has not allowed that.
 * `driver` is that of the attempt, because `auto` can choose `plain`.
 */
export function isUnsafeToRepeat(spec: JobSpec, driver: string): boolean {
  const isUnconfined = spec.here !== "" || spec.driver === "plain" || driver === "plain";
  const isAllowed =
    spec.retries.count > 0 || spec.isOnLostExplicit || hasSeveralMachines(spec.machine);
  return isUnconfined && !isAllowed && !isForeignJob(spec);
}

/** Whether the attempt outlasts the drain's deadline: no user chose it, and the job would fail. */
export function outlastsDrain(view: ClusterView, attempt: Attempt): boolean {
  const isDefault = view.nodes.get(attempt.nodeId)?.hasDefaultDeadline;
  const job = isDefault ? view.jobs.get(attempt.jobId) : undefined;
  if (job === undefined) return false;
  const spec = specOf(job.spec);
  return spec.once || spec.onLost === "fail" || isUnsafeToRepeat(spec, attempt.driver);
}
