import type { UnixMillis } from "../../model/ids.ts";
import { pausedMillis } from "../cluster/pause.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { followedTime } from "../runs/read-runs.ts";
import { historyKey } from "../runs/run-history.ts";
import type { DueRun } from "../schedules/overlap-policy.ts";

/**
 * A pause does not stop a job that has started. It explains an overlap until the job has had as
 * much time as the pause took from it, so that a job that hangs fills no queue.
 */
export function wasHeldUp(view: ClusterView, job: Job, { instant, now }: DueRun): boolean {
  const at = job.scheduled?.at ?? now;
  const assignedAt = job.state === "pending" ? now : view.attemptsOf(job.id).at(-1)?.assignedAt;
  const lostMillis = job.reason === "blocked" ? 0 : pausedMillis(view, at, assignedAt ?? at);
  return lostMillis > 0 && previousTime(view, job, instant) <= at + lostMillis;
}

function previousTime(view: ClusterView, { scheduled }: Job, instant: UnixMillis): number {
  return (scheduled && followedTime(view, historyKey(scheduled), instant - 1)) ?? 0;
}
