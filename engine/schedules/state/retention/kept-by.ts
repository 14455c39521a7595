import { keepsFiles } from "../../../model/files/outputs.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { isOfEmptyRun, lastSuccess } from "../runs/read-runs.ts";
import { historyKey, presentSchedule } from "../runs/run-history.ts";
import { hasKeep, newestMemberTest } from "./last-runs.ts";

/**
 * The schedule whose `keep` covers a job, or whose last success or newest files it belongs to. A run
 * beyond `keep` counts too, because the leader deletes it within minutes.
 */
export function keptBy(view: ClusterView, job: Job): string | undefined {
  const schedule = job.scheduled && presentSchedule(view, historyKey(job.scheduled));
  if (!schedule) return undefined;
  const isKept = hasKeep(schedule)
    ? !isOfEmptyRun(view, job) || keepsFiles(specOf(job.spec))
    : lastSuccess(view, schedule)?.at === job.scheduled?.at ||
      newestMemberTest(view, schedule)(job);
  return isKept ? schedule.id : undefined;
}
