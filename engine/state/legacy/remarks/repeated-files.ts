import type { Remark } from "../../../model/notes/run-remarks.ts";
import type { ClusterView, Job } from "../../cluster-state.ts";
import { hasExitedEmpty } from "../../flows/skip-step.ts";
import { specOf } from "../../jobs/spec-of.ts";
import { notEmptyRunsBefore } from "../../runs/read-runs.ts";
import { tasksOf } from "../../runs/run-attempts.ts";
import { historyKey } from "../../runs/run-history.ts";
import type { RunResult } from "../../runs/run-result.ts";
import { hasLeftOutStep, hasRemark, hasStarted } from "../../runs/run-state.ts";
import { EARLIER_SUCCESS, type ScheduledRun } from "../../runs/scheduled-run.ts";
import { olderFiles, startedTasks } from "./file-remarks.ts";

type Repetition = Pick<RunResult, "jobs"> & { readonly run: ScheduledRun };

/**
 * Marks the unchanged files that a step may have written when it did the same work before: for a time
 * that was not delivered, or for a range to which a user has set the cursor.
 *
 * Example: `fetch` writes 1.csv, and `load` fails. In a full rerun, `fetch` leaves 1.csv as it is, and
 * adds 2.csv. `load` then completes with only 2.csv.
 */
export function withRepeatedFiles(
  view: ClusterView,
  repetition: Repetition,
  files: readonly Remark[],
): readonly Remark[] {
  const { run } = repetition;
  const isCursorSet = run.carry !== undefined && run.receivedId === `${run.carry.startedIndex}`;
  const mayLack = (one: Remark): boolean =>
    isCursorSet || (!wasDelivered(view, run) && mayHaveWritten(view, repetition, one));
  return files.map((one) =>
    one.kind === "unchanged-files" && mayLack(one) ? { ...one, kind: "moved-files" } : one,
  );
}

/** Whether old files may be those of the same time, or of a failure just before it. */
export function mayBelongToRun(view: ClusterView, repetition: Repetition, files: Remark): boolean {
  const { run } = repetition;
  const previous = notEmptyRunsBefore(view, historyKey(run), run.at).find(hasStarted);
  const followsFailure = previous !== undefined && previous.state !== "completed";
  return followsFailure || mayHaveWritten(view, repetition, files);
}

function wasDelivered(view: ClusterView, { id }: ScheduledRun): boolean {
  const success = view.records(EARLIER_SUCCESS).get(id);
  if (success === undefined || success.isCursorHeld || hasLeftOutStep(success)) return false;
  return !hasRemark(success, "moved-files") && !hasRemark(success, "passed-files");
}

/** Whether an earlier job of the step, for the same time, may have written these files. */
function mayHaveWritten(view: ClusterView, { run, jobs }: Repetition, files: Remark): boolean {
  const isOfStep = (job: Job | undefined): boolean =>
    job !== undefined && specOf(job.spec).name === files.step;
  // Later elements find the files of a failed one old, and only a rerun still keeps those.
  const foundThemOld = (job: Job): boolean =>
    olderFiles(view, job) === files.cause &&
    (job.scheduled?.runId === run.runId || startedTasks(view, job)[0]?.state === "completed");
  const present = jobs.find(isOfStep);
  if (present === undefined) return false;
  // Unlike a backfill, a rerun does not take the files of an unsuccessful job for old ones.
  const isResumed = (job: Job): boolean =>
    tasksOf(view, job).every(({ state }) => state !== "completed") &&
    job.scheduled?.runId === run.runId &&
    foundThemOld(present);
  return [...(view.scheduledJobs(historyKey(run)).byTime.get(run.at) ?? [])]
    .flatMap((id) => view.jobs.get(id) ?? [])
    .filter(isOfStep)
    .filter((job) => job.submittedIndex < present.submittedIndex && job.run?.startedAt != null)
    .some((job) => !hasExitedEmpty(view, job.id) && !foundThemOld(job) && !isResumed(job));
}
