import { MET_NEEDS_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { neededRunVariable } from "../../../model/jobs/variable-name.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { neededRun, pastEmptyRuns } from "../needed-run.ts";
import { type ReviewedRun, statusOfEachNeed } from "../needs-status.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { putRun } from "./put-run.ts";
import { runAt } from "./read-runs.ts";
import { jobsOfRun } from "./run-jobs.ts";
import { isSuccess } from "./run-state.ts";
import type { MetNeed, ScheduledRun } from "./scheduled-run.ts";

/** A date or a name can select another run than the one that a dependent has waited for. */

type Needed = { readonly schedule: string; readonly at: UnixMillis | null };

/** Call when a waiting run is released. It may start much later. */
export function recordMetNeeds(applying: Applying, schedule: Schedule, run: ReviewedRun): void {
  const { state } = applying;
  const record = runAt(state, schedule, run.at);
  if (record === undefined || state.featureLevel < MET_NEEDS_LEVEL) return;
  const followed = statusOfEachNeed(state, schedule, run).flatMap(({ needed }) => needed ?? []);
  putRun(applying, {
    ...record,
    metNeeds: successes(state, [...followed, ...(run.substitutes ?? [])]),
  });
}

/** For a run that has not waited, such as that of a backfill: the runs that it would have followed. */
export function metNeedsAt(
  view: ClusterView,
  dependent: Schedule,
  at: UnixMillis,
): ScheduledRun["metNeeds"] {
  if (view.featureLevel < MET_NEEDS_LEVEL) return undefined;
  const followed = (dependent.needs ?? [])
    .map((schedule) => neededRun(view, { schedule, at: null, isExcepted: false }, at))
    .map((time) => pastEmptyRuns(view, time, { dependent, at }));
  return successes(view, followed);
}

/** If a needed time has succeeded again since, its correction is what a job must read. */
export const neededRunVariables = (view: ClusterView, run: ScheduledRun): JobSpec["env"] =>
  Object.fromEntries(
    (run.metNeeds ?? []).map((met) => [
      neededRunVariable(met.schedule),
      (success(view, met) ?? met).id,
    ]),
  );

function successes(view: ClusterView, times: readonly Needed[]): ScheduledRun["metNeeds"] {
  const met = times.flatMap((time) => success(view, time) ?? []);
  return met.length === 0 ? undefined : met;
}

function success(view: ClusterView, { schedule, at }: Needed): MetNeed | undefined {
  const needed = view.records(SCHEDULE).get(schedule);
  const run = needed && at !== null ? runAt(view, needed, at) : undefined;
  if (run === undefined || !isSuccess(run)) return undefined;
  // A schedule without steps can have a flow too, but its user knows only the job.
  const [job] = run.jobCount === 1 ? jobsOfRun(view, run) : [];
  const isWhole = job !== undefined && (run.flowId === "" || specOf(job.spec).name === schedule);
  return { schedule, at: run.at, id: isWhole ? job.id : run.flowId || run.runId };
}
