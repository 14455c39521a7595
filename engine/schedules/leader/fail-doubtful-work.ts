import { DELIVERY_LEVEL } from "../../model/feature-level.ts";
import { parseAttemptId } from "../../model/ids.ts";
import { isNullCursor } from "../../model/jobs/carried-result.ts";
import { isCrontabLine } from "../../model/jobs/spec-kinds.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { AttemptReport } from "../../state/command.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { stepOf } from "../../state/lineage/flow-outcome.ts";
import { carries } from "../state/runs/carry.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";

/**
 * Fails a scheduled step whose exit could lose rows in silence. These are the two checks that only a
 * run can decide, so the schedule's `accept` lifts them (ADR-0222).
 */
export function failDoubtfulWork(view: ClusterView, report: AttemptReport): AttemptReport {
  const isPlainSuccess = report.exitCode === 0 && report.carriedResult === undefined;
  if (report.end !== "exited" || isPlainSuccess || report.isOverruled) return report;
  const job = view.jobs.get(parseAttemptId(report.attemptId).jobId);
  const schedule = job?.scheduled && view.records(SCHEDULE).get(job.scheduled.schedule);
  if (!job || !schedule || view.featureLevel < DELIVERY_LEVEL) return report;
  const failed = (name: string, cause: string): AttemptReport => {
    if (schedule.accept?.split(",").includes(name)) return report;
    const detail = `${cause}; if this is intended, add accept: [${name}] to the schedule`;
    const exitCode = report.exitCode || 1;
    return { ...report, exitCode, isOverruled: true, carriedResult: undefined, detail };
  };
  if (report.carriedResult !== undefined)
    return isNullCursor(report.carriedResult) ? failed("null-cursor", NULL_CURSOR) : report;
  return isEmptyRetry(view, job, report) && skipsWork(view, job, schedule)
    ? failed("empty-retry", EMPTY_RETRY)
    : report;
}

const NULL_CURSOR =
  'carry: the command exited with 0, but its result is null or "": use empty_on_exit for a run without rows';

const EMPTY_RETRY =
  "it had nothing to do after an unsuccessful attempt, which may have taken the input: check what that attempt has done";

function isEmptyRetry(view: ClusterView, job: Job, report: AttemptReport): boolean {
  const spec = specOf(job.spec);
  if (report.exitCode !== spec.emptyOnExit || isCrontabLine(spec)) return false;
  // A lost attempt may have run without reporting its start.
  return view
    .attemptsOf(job.id)
    .some(({ id, state, startedAt }) => id !== report.attemptId && (state === "lost" || startedAt));
}

/** With `carry`, the cursor has not moved, so the retry was shown the same work as the first attempt. */
function skipsWork(view: ClusterView, job: Job, schedule: Schedule): boolean {
  if (carries(schedule)) return false;
  if (view.index(SCHEDULE).dependents(schedule.id).length > 0) return true;
  const found = stepOf(view, job);
  const position = found?.steps.indexOf(found.step) ?? -1;
  return found?.steps.some(({ after }) => after.success.includes(position)) ?? false;
}
