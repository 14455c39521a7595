import { LINEAGE_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { RunCause } from "../../model/triggers/triggers.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { outcomeBefore8 } from "../legacy/run-outcome.ts";
import { type RunOutcome, scheduledOutcome } from "../lineage/run-outcome.ts";
import type { Schedule } from "./schedule.ts";
import { TRIAL_RUN_INDEX } from "./schedule-link.ts";

/** A run of a schedule, as far as its jobs are stored. */
export type ScheduledRun = RunOutcome & {
  readonly id: string;
  readonly at: UnixMillis;
  /** Unknown for a run that started below `V1_LEVEL`. */
  readonly cause: RunCause | undefined;
};

type Named = Pick<Schedule, "id" | "createdIndex">;

/** The runs for one scheduled time, oldest first. Only a backfill starts more than one. */
export function runsAt(
  view: ClusterView,
  schedule: Named,
  at: UnixMillis,
): readonly ScheduledRun[] {
  const ids = view.scheduledJobs(schedule).byTime.get(at) ?? [];
  const jobs = [...ids].flatMap((id) => view.jobs.get(id) ?? []);
  const outcomeOf = view.featureLevel < LINEAGE_LEVEL ? outcomeBefore8 : scheduledOutcome;
  return [...Map.groupBy(jobs, ({ scheduled }) => scheduled?.runId ?? "")].map(([id, all]) => ({
    id,
    at,
    cause: all.find(({ runCause }) => runCause)?.runCause,
    ...outcomeOf(view, all),
  }));
}

/** Whether a later run of the same time, which a backfill starts, has replaced the job's run. */
export function isRunReplaced(view: ClusterView, { scheduled }: Job): boolean {
  if (scheduled === null || scheduled.createdIndex === TRIAL_RUN_INDEX) return false;
  const { schedule: id, createdIndex, at, runId } = scheduled;
  const ids = view.scheduledJobs({ id, createdIndex }).byTime.get(at) ?? [];
  const runIds = new Set([...ids].map((jobId) => view.jobs.get(jobId)?.scheduled?.runId));
  return [...runIds].at(-1) !== runId;
}
