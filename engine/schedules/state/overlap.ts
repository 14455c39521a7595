import type { JobId } from "../../model/ids.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Rejection } from "../../state/command.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { BACKFILL } from "./backfill.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

/** The unfinished jobs that a new run of a schedule would overlap. */
export type ActiveJobs = {
  /** Jobs of scheduled runs, manual runs and reruns. */
  readonly regular: readonly JobId[];
  readonly backfill: readonly JobId[];
};

export function activeJobs(view: ClusterView, schedule: Schedule): ActiveJobs {
  const regular = new Set(schedule.running.filter((jobId) => isLive(view, jobId)));
  const backfill: JobId[] = [];
  const runs = new Set(
    view
      .records(BACKFILL)
      .get(schedule.id)
      ?.running.map(({ runId }) => runId),
  );
  for (const { id, scheduled } of unfinishedJobs(view, schedule)) {
    if (runs.has(scheduled?.runId ?? "")) backfill.push(id);
    else regular.add(id);
  }
  return { regular: [...regular], backfill };
}

export function isIdle(view: ClusterView, schedule: Schedule): boolean {
  const { regular, backfill } = activeJobs(view, schedule);
  return regular.length + backfill.length === 0;
}

export function isLive(view: ClusterView, jobId: JobId): boolean {
  const job = view.jobs.get(jobId);
  return job !== undefined && !isJobFinished(job);
}

/**
 * A rerun must not overlap another run, or the step that it repeats. It may join its own run while
 * other steps are unfinished, for example to recompute an input that they need.
 */
export function rejectOverlap(
  view: ClusterView,
  original: Job | undefined,
): Extract<Rejection, { kind: "schedule-still-runs" }> | null {
  const link = original?.scheduled ?? null;
  if (original === undefined || link === null) return null;
  const schedule = view.records(SCHEDULE).get(link.schedule);
  if (schedule?.createdIndex !== link.createdIndex || !mayAccess(schedule, original)) return null;
  const active = unfinishedJobs(view, schedule);
  const own = active.filter(({ scheduled }) => scheduled?.runId === link.runId);
  const same = own.find(({ scheduled }) => link.step !== "" && scheduled?.step === link.step);
  const other = own.length === 0 ? active[0] : same;
  return other === undefined
    ? null
    : { kind: "schedule-still-runs", name: schedule.id, jobId: other.id };
}

/**
 * Empty if the schedule allows overlap. A former owner's jobs do not count, or that user could
 * block the schedule with a rerun.
 */
function unfinishedJobs(view: ClusterView, schedule: Schedule): readonly Job[] {
  if (schedule.overlap === "allow") return [];
  return [...view.scheduledJobs(schedule).unfinished]
    .flatMap((jobId) => view.jobs.get(jobId) ?? [])
    .filter((job) => mayAccess(schedule, job));
}
