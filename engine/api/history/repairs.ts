import type { ScheduledRun } from "../../schedules/state-reads.ts";
import { allJobsOf, isRunReplaced, runForJob } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { newerRun, ownRuns } from "../../state/lineage/latest-runs.ts";
import { wasStoppedByTimeout } from "../reruns/latest-row.ts";

/** Whether a job or an element has failed, and a rerun or backfill of its work has completed. */
export function isRepairedFailure(view: ClusterView, job: Job): boolean {
  if (job.state !== "failed" && !wasStoppedByTimeout(view, job)) return false;
  if (isRunReplaced(view, job)) return runForJob(view, job)?.state === "completed";
  const newer = newerRun(view, job);
  if (newer === undefined) return false;
  return (isElement(newer) ? newer.state : ownRuns(view, newer).state) === "completed";
}

/** A record does not tell why it was rerun, so a repair by a rerun is known while its jobs are. */
export function isRunRepaired(view: ClusterView, run: ScheduledRun): boolean {
  if (run.state !== "completed") return false;
  if (run.replaced?.some(({ state }) => state === "failed")) return true;
  if (run.rerunId === undefined) return false;
  return allJobsOf(view, run).some((job) => !isElement(job) && isRepairedFailure(view, job));
}
