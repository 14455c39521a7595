import { type NlError, nlError } from "../../model/error-code.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { PutSchedule } from "../state/put-schedule.ts";
import { SCHEDULE } from "../state/schedule.ts";

/** Rejects a new number of runs that could not be kept. */
export function rejectKeep(view: ClusterView, { name, order }: PutSchedule): NlError | null {
  const { keepRuns, jobs } = order;
  if (keepRuns === undefined || keepRuns === view.records(SCHEDULE).get(name)?.keepRuns)
    return null;
  const limit = LIMITS.finishedJobs;
  const count = keepRuns * jobs.length;
  if (count <= limit) return null;
  return nlError(
    "invalid_spec",
    `keep: the runs of ${name} would have ${count} jobs, but the cluster's limit is ${limit}`,
    "keep fewer runs",
  );
}
