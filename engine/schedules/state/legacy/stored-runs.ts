import type { UnixMillis } from "../../../model/ids.ts";
import type { RunCause } from "../../../model/jobs/run-cause.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { Schedule } from "../schedule.ts";
import { outcomeAt8, type RunOutcome } from "./run-outcome-8.ts";

/** A run of a schedule, as far as its jobs are stored. */
export type StoredRun = RunOutcome & {
  readonly id: string;
  readonly at: UnixMillis;
  /** Its oldest stored job. */
  readonly first: Job;
  /** Unknown for a run that started below `V1_LEVEL`. */
  readonly cause: RunCause | undefined;
};

type Named = Pick<Schedule, "id" | "createdIndex">;

/** The runs for one scheduled time, oldest first. Only a backfill starts more than one. */
export function storedRunsAt(
  view: ClusterView,
  schedule: Named,
  at: UnixMillis,
): readonly StoredRun[] {
  const ids = view.scheduledJobs(schedule).byTime.get(at) ?? [];
  const jobs = [...ids].flatMap((id) => view.jobs.get(id) ?? []);
  return [...Map.groupBy(jobs, ({ scheduled }) => scheduled?.runId ?? "")].map(([id, all]) => ({
    id,
    at,
    first: all[0] as Job,
    cause: all.find(({ runCause }) => runCause)?.runCause,
    ...outcomeAt8(view, all),
  }));
}
