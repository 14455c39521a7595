import { type NlError, nlError } from "../../model/error-code.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { QUOTA, quotaOf } from "../../state/quotas/quota.ts";
import type { PutSchedule } from "../../state/schedules/put-schedule.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";

/** Rejects a new number of runs that could not be kept. A lower quota blocks no other edit. */
export function rejectKeep(
  view: ClusterView,
  owner: string,
  { name, order }: PutSchedule,
): NlError | null {
  const { keepRuns, jobs } = order;
  if (keepRuns === undefined || keepRuns === view.records(SCHEDULE).get(name)?.keepRuns)
    return null;
  const quota = quotaOf(view.records(QUOTA), owner)?.jobs || Infinity;
  const limit = Math.min(quota, LIMITS.finishedJobs);
  const count = keepRuns * jobs.length;
  if (count <= limit) return null;
  const source = limit === quota ? "the owner's quota" : "the cluster's limit";
  return nlError(
    "invalid_spec",
    `keep: the runs of ${name} would have ${count} jobs, but ${source} is ${limit}`,
    limit === quota ? "keep fewer runs, or raise --jobs with nl quota set" : "keep fewer runs",
  );
}
