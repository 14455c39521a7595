import type { Index } from "../../../model/ids.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { canStoreResult } from "./carry.ts";
import { runForJob } from "./read-runs.ts";
import { historyKey, historyOf } from "./run-history.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/**
 * Whether the job's run has `carry` and has not stored its cursor, while a later run has newer data.
 * `steps` are the names of those that a repair would run.
 */
export function isOvertaken(view: ClusterView, job: Job, steps: ReadonlySet<string>): boolean {
  const run = runForJob(view, job);
  if (!run?.carry || run.storedId !== undefined) return false;
  if (hasCursorMovedSince(view, run, run.carry.startedIndex)) return true;
  if (!run.carry.mayStore) return false;
  return !canStoreResult(view, run) || hasLaterRunCompleted(view, run, steps);
}

/**
 * A run that started later has stored its cursor. This also applies to a backfill of a time that the
 * cursor had passed: it stores none, but its files age too.
 *
 * Example: Monday's run fails, and Tuesday's succeeds.
 */
const hasCursorMovedSince = (view: ClusterView, run: ScheduledRun, index: Index): boolean =>
  (historyOf(view, historyKey(run))?.carried?.startedIndex ?? 0) > index;

/**
 * A later run has completed one of these steps. Its repair would store its cursor without repeating the step.
 *
 * Example: Monday fails in `load`. Tuesday completes `load`, and fails in `report`. No cursor has
 * moved, but Monday's `load` would overwrite Tuesday's rows for good.
 */
const hasLaterRunCompleted = (
  view: ClusterView,
  run: ScheduledRun,
  steps: ReadonlySet<string>,
): boolean =>
  view
    .scheduledJobs(historyKey(run))
    .byTime.entries()
    .flatMap(([at, ids]) => (at > run.at ? ids : []))
    .map((id) => view.jobs.get(id))
    .some((later) => later?.state === "completed" && steps.has(specOf(later.spec).name));
