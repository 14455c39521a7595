import type { JobId } from "../../model/ids.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView } from "../cluster-state.ts";
import { endJob } from "../jobs/end-job.ts";
import { isSkipped } from "../jobs/job-kinds.ts";
import type { StoredJob } from "../store/state-store.ts";

/**
 * Finishes a job without running it. Its state is `cancelled`,
 * because released clients wait for one of the final states that they know.
 */
export function skipStep(applying: Applying, job: StoredJob, detail: string): void {
  endJob(applying, job, { state: "cancelled", reason: "skipped", detail });
}

/** Whether a job, stored or deleted, exited with its `empty_on_exit`. No other skipped job has run. */
export function hasExitedEmpty(view: ClusterView, id: JobId): boolean {
  const job = view.jobs.get(id);
  const end = job === undefined ? view.expired(id) : { reason: job.reason, ...job.run };
  return end !== undefined && isSkipped(end) && end.exitCode != null;
}
