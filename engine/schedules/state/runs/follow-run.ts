import type { JobId } from "../../../model/ids.ts";
import { newestWithin } from "../../../model/limits.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { isJobFinished } from "../../../state/jobs/attempts/attempt-lifecycle.ts";
import { DEAD_LETTER } from "../../../state/jobs/dead-letter.ts";
import { isInProgress } from "../../../state/lineage/flow-outcome.ts";
import { reopenDependents } from "../blocked-runs.ts";
import { noteRunFiles } from "../deprecated/note-run-files.ts";
import { earlierNeeds } from "../needed-run.ts";
import { releaseValues, valueId } from "./carried-value.ts";
import { type Start, startCarrying } from "./carry.ts";
import { concludeRun } from "./conclude-run.ts";
import { definitionVersion } from "./definition-version.ts";
import { metNeedsAt } from "./met-needs.ts";
import { putRun, trimRuns } from "./put-run.ts";
import { runForJob } from "./read-runs.ts";
import { historyKey } from "./run-history.ts";
import { allJobsOf, presentResult } from "./run-jobs.ts";
import { receivedRemarks, withRemarks } from "./run-notes.ts";
import { type RunResult, withResult } from "./run-result.ts";
import { hasStarted } from "./run-state.ts";
import { blankRun, SCHEDULED_RUN, type ScheduledRun } from "./scheduled-run.ts";

/**
 * Keeps a record in step with the jobs of its run. Only a submission opens a result again, and only
 * the end of a job decides it, so no deletion can change it.
 */

export function recordStart(applying: Applying, start: Start): void {
  const { definition, link, earlier } = start;
  const { at, timezone, runId, jobCount, cause = "", hasOwnValues } = link;
  const replaced =
    earlier !== undefined && hasStarted(earlier)
      ? newestWithin("replacedRuns", [
          ...(earlier.replaced ?? []),
          { runId: earlier.runId, state: earlier.state },
        ])
      : undefined;
  const run: ScheduledRun = {
    ...blankRun(definition, at),
    timezone,
    cause,
    version: definitionVersion(definition),
    state: "running",
    runId,
    jobCount,
    flowId: flowById(applying.state, runId)?.id ?? "",
    submittedAt: applying.at,
    replaced,
    missed: earlier?.missed,
    wallTime: earlier?.timezone === timezone ? earlier.wallTime : undefined,
    hasOwnValues,
    metNeeds:
      (earlier?.state === "waiting" && earlier.metNeeds) ||
      metNeedsAt(applying.state, definition, at),
    ...startCarrying(applying, start),
  };
  const { state } = applying;
  const remarks = () => [
    ...receivedRemarks(state, run),
    ...(cause === "needs" ? earlierNeeds(state, definition, at) : []),
  ];
  putRun(applying, withRemarks(run, remarks()));
}

/** Call after a single job was submitted, or with one job after all those of a flow. */
export function recordRerun(applying: Applying, jobId: JobId): void {
  const job = applying.state.jobs.get(jobId);
  const run = job && ownRecord(applying.state, job);
  if (job === undefined || run === undefined || job.rerunCause === "lost-files") return;
  const flowId = job.links?.flow || run.flowId;
  if (run.state === "running" && flowId === run.flowId) return;
  const result = presentResult(applying.state, { ...run, flowId });
  // The rerun of a job in a flow that a full rerun has replaced changes nothing.
  const counts = result?.state === "running" || flowId !== run.flowId || isJobFinished(job);
  if (result === undefined || !counts) return;
  putResult(applying, run, result);
}

/** Call when a job has finished, after its flow has advanced. */
export function recordJobEnd(applying: Applying, job: Job): void {
  const { state } = applying;
  const run = ownRecord(state, job);
  if (run?.state !== "running") return;
  const flow = flowById(state, run.flowId);
  if (flow !== undefined && isInProgress(state, flow)) return;
  const result = presentResult(state, run);
  if (result === undefined || result.state === "running") return;
  putResult(applying, run, result);
  if (result.state !== "completed") return;
  for (const { id, rerunCause } of allJobsOf(state, run)) {
    if (rerunCause !== "lost-files") applying.remove(DEAD_LETTER, id);
  }
}

function putResult(applying: Applying, run: ScheduledRun, result: RunResult): void {
  const concluded = concludeRun(applying, withResult(applying.state, run, result), result);
  putRun(applying, concluded);
  reopenDependents(applying, concluded);
  noteRunFiles(applying, concluded);
}

/** Call when the last copy of the job's artifacts has been given up. */
export function recordLostFiles(applying: Applying, job: Job): void {
  const run = ownRecord(applying.state, job);
  if (run !== undefined && !run.hasLostFiles) putRun(applying, { ...run, hasLostFiles: true });
}

/** Stores a record that the upgrade has not reached, while it can still be built in full. */
export function recordBeforeRemoval(applying: Applying, job: Job): void {
  const { state } = applying;
  const run = runForJob(state, job);
  if (run !== undefined && !state.records(SCHEDULED_RUN).has(run.id)) putRun(applying, run);
}

export function trimAfterRemoval(applying: Applying, job: Job): void {
  const { scheduled } = job;
  if (scheduled === null) return;
  const key = historyKey(scheduled);
  if (job.spec.relates) releaseValues(applying, key, [valueId(job)]);
  const hasJobs = applying.state.scheduledJobs(key).byTime.has(scheduled.at);
  if (!hasJobs) trimRuns(applying, key, [scheduled.at]);
}

/** Undefined if the job's run has been replaced. */
function ownRecord(view: ClusterView, job: Job): ScheduledRun | undefined {
  const run = runForJob(view, job);
  return run?.runId === job.scheduled?.runId ? run : undefined;
}
