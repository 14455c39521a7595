import type { ClusterView } from "../../state/cluster-state.ts";
import { contentOfJob } from "../../state/flows/job-notifications.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Notification } from "../../state/notifications/notification.ts";

/** For a notification from below `PIPELINES_LEVEL`, which is lost if its job is removed. */
export function contentFromJob(view: ClusterView, { id, jobId }: Notification) {
  const job = view.jobs.get(jobId);
  const target = job && specOf(job.spec).notify[Number(id.slice(id.indexOf("/") + 1))];
  return job === undefined || target === undefined ? null : contentOfJob(view, job, target);
}
