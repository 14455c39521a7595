import { OWED_TIMES_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Overlap } from "../model/schedule.ts";
import { isAway } from "./absence.ts";
import { deferredTimes, isSparedFromSkip } from "./deferred-times.ts";
import type { FireSchedule } from "./fire-schedule.ts";
import { followedTime, runAt } from "./runs/read-runs.ts";
import type { ScheduledRun } from "./runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

export type DueRun = {
  readonly instant: UnixMillis;
  readonly now: UnixMillis;
  readonly cause: FireSchedule["cause"];
  /** Includes the jobs of a backfill, which `Schedule.running` does not. */
  readonly unfinished: readonly JobId[];
};

/** `catch_up` can remove a time that is `deferred`, but not one that is only `queued`. */
export type Delay = "deferred" | "queued";

/**
 * How a time joins the queue because of an absence, pause or outage. Null if `overlap`, which is the
 * result of `overlapPolicy`, decides alone.
 */
export function deferral(
  view: ClusterView,
  schedule: Schedule,
  { overlap, cause, ...due }: DueRun & Pick<Schedule, "overlap">,
): Delay | null {
  if (overlap === "allow" || cause === "waiting") return null;
  const isIdle = due.unfinished.length === 0;
  // A run that passed an earlier time would make that one load the same rows again.
  const isBehindDeferred = isIdle && deferredTimes(schedule).length > 0;
  if (cause === "asked") return isBehindDeferred && !schedule.paused ? "queued" : null;
  if (isAway(schedule) || isBehindDeferred) return delayOf(view, schedule, due.instant);
  if (overlap !== "skip" || isIdle) return null;
  return isSparedFromSkip(view, schedule, due.instant) ? "deferred" : null;
}

/** An earlier date that a repair has released from its needs is no candidate for `catch_up`. */
function delayOf(view: ClusterView, schedule: Schedule, at: UnixMillis): Delay {
  if (at >= schedule.lastAt) return "deferred";
  const isRepaired = view.featureLevel < OWED_TIMES_LEVEL || followsRepair(view, schedule, at);
  return isRepaired ? "queued" : "deferred";
}

/** `skip` and `replace` are about a run that is still busy when the next one becomes due. */
export function overlapPolicy(view: ClusterView, schedule: Schedule, due: DueRun): Overlap {
  const { overlap, running, waiting, catchUpMax } = schedule;
  if (overlap === "allow") return overlap;
  const jobs = running.map((jobId) => view.jobs.get(jobId));
  const isBehindBackfill = running.length === 0 && due.unfinished.length > 0;
  // A manual run has another time or other values, so it cannot stand in for the one that is due.
  const isManual = (job: Job | undefined) =>
    job?.hasOwnValues || (view.featureLevel >= OWED_TIMES_LEVEL && job?.runCause === "manual");
  const isBehindManual = overlap === "skip" && running.length > 0 && jobs.every(isManual);
  if ((isBehindBackfill || isBehindManual) && waiting.length === 0) return "queue";
  const submittedAt = jobs[0]?.submittedAt ?? 0;
  const isCatchingUp = (catchUpMax > 1 || due.cause === "needs") && due.instant < submittedAt;
  const mustWait =
    isCatchingUp || isBetweenQueuedRuns(schedule, due) || isBehindRepair(view, schedule, due);
  return mustWait ? "queue" : overlap;
}

/** A run can end between the proposal of a firing and its commit, which must not pass the queue. */
const isBetweenQueuedRuns = ({ waiting }: Schedule, due: DueRun): boolean =>
  due.cause !== "asked" && due.unfinished.length === 0 && waiting.length > 0;

/** Whether only repairs are the reason for the unfinished runs. */
function isBehindRepair(view: ClusterView, schedule: Schedule, due: DueRun): boolean {
  if (schedule.overlap !== "skip") return false;
  const jobs = due.unfinished.flatMap((jobId) => view.jobs.get(jobId) ?? []);
  const times = [...new Set(jobs.map(({ scheduled }) => scheduled?.at))];
  return (
    times.length > 0 && times.every((at) => at !== undefined && followsRepair(view, schedule, at))
  );
}

/** Whether the run of a time is a repair, or has waited for one, also through other schedules. */
export function followsRepair(view: ClusterView, schedule: Schedule, at: UnixMillis): boolean {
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
