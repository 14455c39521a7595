import { mayFailRun } from "../../api/history/failed-jobs.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Backfill } from "../state/backfill.ts";
import { isBeforeRecords, runAt } from "../state/runs/read-runs.ts";
import { allJobsOf } from "../state/runs/run-jobs.ts";
import { SCHEDULED_RUN, type ScheduledRun } from "../state/runs/scheduled-run.ts";
import type { Schedule } from "../state/schedule.ts";

/** Limit on the records that are searched for a failure whose jobs are stored. */
const RECORDS_MAX = 200;

/**
 * Whether the success of a later time leaves a run's failure standing. A backfill is started for
 * the work of its own time, and a rerun can fail after the schedule's last success.
 */
export function outlastsLaterRuns(
  view: ClusterView,
  schedule: Schedule,
  run: ScheduledRun,
): boolean {
  if (run.cause === "backfill") return true;
  if (run.rerunId === undefined) return false;
  const at = view.index(SCHEDULED_RUN).of(schedule).polled.fromEnd(0);
  const success = at && runAt(view, schedule, at);
  return (run.finishedAt ?? 0) > (success?.submittedAt ?? 0);
}

/** The newest failed backfill or rerun of a past time. It counts while its jobs are stored. */
export function pastFailure(view: ClusterView, schedule: Schedule): ScheduledRun | undefined {
  const { failedAgain } = view.index(SCHEDULED_RUN).of(schedule);
  let at = failedAgain.fromEnd(0);
  for (let left = RECORDS_MAX; at !== undefined && left > 0; left--) {
    const run = runAt(view, schedule, at);
    const stands = run !== undefined && outlastsLaterRuns(view, schedule, run);
    if (stands && allJobsOf(view, run).some((job) => mayFailRun(view, job))) return run;
    at = failedAgain.before(at);
  }
  return undefined;
}

/** A failed backfill, with the times that have been repaired since counted as completed. */
export function withRepairs(view: ClusterView, schedule: Schedule, backfill: Backfill): Backfill {
  const { state, from, to } = backfill;
  if (state !== "failed" || isBeforeRecords(view, schedule, from)) return backfill;
  const { unsuccessful } = view.index(SCHEDULED_RUN).of(schedule);
  const open = unsuccessful.countBefore(to + 1) - unsuccessful.countBefore(from);
  const failed = Math.min(backfill.failed, open);
  const completed = backfill.completed + backfill.failed - failed;
  return { ...backfill, state: failed === 0 ? "completed" : state, failed, completed };
}
