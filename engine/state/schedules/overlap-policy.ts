import { EDITS_LEVEL, PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { Overlap } from "../../model/schedule.ts";
import { pausedMillis } from "../cluster/pause.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { followedTime, runAt } from "../runs/read-runs.ts";
import { historyKey } from "../runs/run-history.ts";
import type { ScheduledRun } from "../runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

type DueRun = {
  readonly instant: UnixMillis;
  readonly now: UnixMillis;
  readonly hasWaitedForNeeds: boolean;
  /** Includes the jobs of a backfill, which `Schedule.running` does not. */
  readonly unfinished: readonly JobId[];
};

/** `skip` and `replace` are about a run that is still busy when the next one becomes due. */
export function overlapPolicy(view: ClusterView, schedule: Schedule, due: DueRun): Overlap {
  const { overlap, running, waiting, catchUpMax } = schedule;
  if (overlap === "allow" || view.featureLevel < PIPELINES_LEVEL) return overlap;
  const jobs = running.map((jobId) => view.jobs.get(jobId));
  const isBehindBackfill = running.length === 0 && due.unfinished.length > 0;
  // A run with other parameter values cannot stand in for the one that would be skipped.
  const isBehindOtherValues =
    overlap === "skip" && running.length > 0 && jobs.every((job) => job?.hasOwnValues);
  if ((isBehindBackfill || isBehindOtherValues) && waiting.length === 0) return "queue";
  const submittedAt = jobs[0]?.submittedAt ?? 0;
  const isCatchingUp = (catchUpMax > 1 || due.hasWaitedForNeeds) && due.instant < submittedAt;
  return isCatchingUp || isBehindDelay(view, schedule, due) ? "queue" : overlap;
}

/** Whether only repairs and pauses of the cluster are the reason for the unfinished runs. */
function isBehindDelay(view: ClusterView, schedule: Schedule, due: DueRun): boolean {
  if (view.featureLevel < EDITS_LEVEL || schedule.overlap !== "skip") return false;
  const jobs = due.unfinished.flatMap((jobId) => view.jobs.get(jobId) ?? []);
  const runs = [...Map.groupBy(jobs, ({ scheduled }) => scheduled?.at)];
  const isDelayed = ([at, own]: (typeof runs)[number]): boolean =>
    at !== undefined &&
    (followsRepair(view, schedule, at) || own.some((job) => wasHeldUp(view, job, due)));
  return runs.length > 0 && runs.every(isDelayed);
}

/** Whether the run of a time is a repair, or has waited for one, also through other schedules. */
function followsRepair(view: ClusterView, schedule: Schedule, at: UnixMillis): boolean {
  const own = runAt(view, schedule, at);
  if (own?.cause !== "needs" || isRepair(own)) return isRepair(own);
  const names = new Set(schedule.needs);
  // Iterating over a set also visits what is added meanwhile.
  for (const name of names) {
    const needed = view.records(SCHEDULE).get(name);
    if (needed === undefined) continue;
    if (wasRepairedAfter(view, needed, at)) return true;
    for (const next of needed.needs ?? []) names.add(next);
  }
  return false;
}

function wasRepairedAfter(view: ClusterView, needed: Schedule, at: UnixMillis): boolean {
  const followed = followedTime(view, needed, at);
  const run = followed && runAt(view, needed, followed);
  // Without this success, a substitute has released the dependent run.
  return run?.state !== "completed" || (isRepair(run) && (run.finishedAt ?? 0) > at);
}

const isRepair = (run: ScheduledRun | undefined): boolean =>
  run?.rerunId !== undefined || run?.cause === "backfill";

/**
 * A pause does not stop a job that has started. It explains an overlap until the job has had as
 * much time as the pause took from it, so that a job that hangs fills no queue.
 */
function wasHeldUp(view: ClusterView, job: Job, { instant, now }: DueRun): boolean {
  const at = job.scheduled?.at ?? now;
  const assignedAt = job.state === "pending" ? now : view.attemptsOf(job.id).at(-1)?.assignedAt;
  const lostMillis = job.reason === "blocked" ? 0 : pausedMillis(view, at, assignedAt ?? at);
  return lostMillis > 0 && previousTime(view, job, instant) <= at + lostMillis;
}

function previousTime(view: ClusterView, { scheduled }: Job, instant: UnixMillis): number {
  return (scheduled && followedTime(view, historyKey(scheduled), instant - 1)) ?? 0;
}
