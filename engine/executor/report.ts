import { assert } from "../lib/assert.ts";
import { inBatches } from "../lib/collections/in-batches.ts";
import { boundedReport, fileReportBytes } from "../model/files/file-report.ts";
import type { NodeId } from "../model/ids.ts";
import { type AttemptEnd, NOTHING_RAN, type RunFacts } from "../model/jobs/run-facts.ts";
import { measuredUseOf } from "../model/usage/measured-use.ts";
import type { TaskStatus } from "../platform/task-host.ts";
import type { Attempt } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";

/** Many reports share one entry of 512 KiB, and the detail is kept in the replicated state. */
const DETAIL_LENGTH_MAX = 1_000;
/** Keeps an entry well below 512 KiB. */
export const ENTRY_BYTES_MAX = 400 * 1024;
const REPORTS_PER_CALL_MAX = 100;
/** The size of a report without its texts. */
const REPORT_BYTES = 256;
const KILLED_LENGTH_MAX = 200;
const BYTES_PER_CHARACTER_MAX = 3;

/** Reports an unfinished attempt, with the progress of its task if it has one. */
export function phaseReport(
  nodeId: NodeId,
  attempt: Attempt,
  phase: "starting" | "running" | "declined",
  task: TaskStatus | null = null,
): AttemptReport {
  const { id, fence } = attempt;
  const facts = task === null ? NOTHING_RAN : factsOf(task);
  return { ...facts, attemptId: id, nodeId, fence, phase };
}

/** Reports an attempt that ended without a task. */
export function endedReport(
  nodeId: NodeId,
  attempt: Attempt,
  ended: { readonly end: AttemptEnd; readonly detail: string },
): AttemptReport {
  const { id, fence } = attempt;
  return { ...NOTHING_RAN, ...ended, attemptId: id, nodeId, fence, phase: "exited" };
}

/** Reports an attempt with the outcome of its task. */
export function taskReport(nodeId: NodeId, attempt: Attempt, task: TaskStatus): AttemptReport {
  assert(task.end !== null, "an exited task has an end reason");
  const { id, fence } = attempt;
  const { artifactBytes, carriedResult, isOverruled } = task;
  const outcome = { ...factsOf(task), artifactBytes, carriedResult, isOverruled };
  return { ...outcome, attemptId: id, nodeId, fence, phase: "exited" };
}

/** An upper bound of the size of a report in the log. */
export function reportBytes(report: AttemptReport): number {
  const { detail, carriedResult = "", killedProcesses = "", fileReport } = report;
  const length = detail.length + carriedResult.length + killedProcesses.length;
  return REPORT_BYTES + BYTES_PER_CHARACTER_MAX * length + fileReportBytes(fileReport);
}

/** Splits reports into calls of which each fits into one log entry. */
export const reportCalls = (reports: readonly AttemptReport[]): Generator<AttemptReport[]> =>
  inBatches(reports, {
    countMax: REPORTS_PER_CALL_MAX,
    bytesMax: ENTRY_BYTES_MAX,
    bytesOf: reportBytes,
  });

function factsOf(task: TaskStatus): RunFacts {
  const { startedAt, finishedAt, end, exitCode, signal, stdoutBytes, stderrBytes } = task;
  const { outputAtLeast, driver, imageDigest, receivedInput, fileReport } = task;
  return {
    startedAt,
    finishedAt,
    end,
    exitCode,
    signal,
    detail: reportedDetail(task),
    stdoutBytes,
    stderrBytes,
    outputAtLeast,
    driver,
    imageDigest,
    receivedInput,
    killedProcesses: task.killedProcesses?.slice(0, KILLED_LENGTH_MAX).toWellFormed(),
    ...(fileReport && { fileReport: boundedReport(fileReport) }),
    ...measuredUseOf(task),
  };
}

export const reportedDetail = ({ detail }: TaskStatus): string =>
  detail.length <= DETAIL_LENGTH_MAX ? detail : `${detail.slice(0, DETAIL_LENGTH_MAX)}…`;
