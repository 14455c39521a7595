import type { BlobReport } from "../../model/blobs/blob-sync.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { CARRIED_BYTES_MAX } from "../../model/jobs/carried-result.ts";
import type { HostBeat } from "../../platform/host-link.ts";
import type { TaskStatus } from "../../platform/task-host.ts";
import type { Attempt, ClusterView } from "../../state/cluster-state.ts";
import { isPersonalWorker } from "../../state/nodes/personal-workers.ts";

/**
 * Limits what a personal worker reports to values that an honest one could have. Its reports share
 * log entries, totals and lists with those of other users.
 *
 * Invariants: an honest report is unchanged, unless the worker's clock is wrong. A batch of reports
 * fits into its log entry, and no total in the state leaves the safe integers.
 *
 * Example: a worker reports that a task of one second ended in the year 285,000. The usage of that
 * day would overflow, and no server could write a snapshot. The leader's time is recorded instead.
 */

const SKEW_MILLIS = 60_000;
const WAIT_MILLIS_MAX = 60_000;
const CORES_MAX = 1_024;
const BYTES_MAX = 2 ** 42;
const WORD_LENGTH_MAX = 16;
const TEXT_LENGTH_MAX = 200;

export function boundedBeat(view: ClusterView, beat: HostBeat, now: UnixMillis): HostBeat {
  const { nodeId, agent } = beat;
  if (!isPersonalWorker(view, nodeId)) return beat;
  const tasks = beat.tasks.flatMap((task) => {
    const attempt = view.attempt(task.attemptId);
    if (attempt !== undefined && attempt.nodeId !== nodeId) return [];
    // An unknown attempt may be assigned while this call waits.
    return boundedTask(task, attempt ?? { assignedAt: now, startedAt: null }, now);
  });
  return {
    ...beat,
    tasks,
    agent: agent && {
      ...agent,
      version: agent.version.slice(0, TEXT_LENGTH_MAX),
      lowDiskCause: agent.lowDiskCause?.slice(0, TEXT_LENGTH_MAX),
      waitMillis: Math.min(agent.waitMillis, WAIT_MILLIS_MAX),
    },
  };
}

/** It never makes copies, so it has nothing to report about those that servers make. */
export function boundedBlobReport(view: ClusterView, report: BlobReport): BlobReport {
  const { changes } = report;
  if (!isPersonalWorker(view, changes.holder)) return report;
  const sealed = changes.sealed.filter(({ blobs }) =>
    blobs.every(({ sizeBytes }) => sizeBytes <= BYTES_MAX),
  );
  const noCopies = { wantsCopies: false, largeCopy: undefined, failed: [] };
  return { ...report, ...noCopies, changes: { ...changes, sealed } };
}

function boundedTask(
  task: TaskStatus,
  { assignedAt, startedAt }: Pick<Attempt, "assignedAt" | "startedAt">,
  now: UnixMillis,
): TaskStatus {
  const isPossible = (at: UnixMillis | null): boolean =>
    at === null || (at >= assignedAt - SKEW_MILLIS && at <= now + SKEW_MILLIS);
  const cpuMillisMax = CORES_MAX * (Math.max(0, now - assignedAt) + SKEW_MILLIS);
  return {
    ...task,
    startedAt: isPossible(task.startedAt) ? task.startedAt : (startedAt ?? assignedAt),
    finishedAt: isPossible(task.finishedAt) ? task.finishedAt : now,
    cpuTimeMillis: task.cpuTimeMillis && Math.min(task.cpuTimeMillis, cpuMillisMax),
    throttledMillis: task.throttledMillis && Math.min(task.throttledMillis, cpuMillisMax),
    peakMemoryBytes: Math.min(task.peakMemoryBytes, BYTES_MAX),
    stdoutBytes: Math.min(task.stdoutBytes, BYTES_MAX),
    stderrBytes: Math.min(task.stderrBytes, BYTES_MAX),
    artifactBytes: task.artifactBytes && Math.min(task.artifactBytes, BYTES_MAX),
    signal: ascii(task.signal, WORD_LENGTH_MAX),
    driver: ascii(task.driver, WORD_LENGTH_MAX),
    imageDigest: undefined,
    receivedInput: task.receivedInput && ascii(task.receivedInput, TEXT_LENGTH_MAX),
    carriedResult: task.carriedResult?.slice(0, CARRIED_BYTES_MAX),
  };
}

const ascii = (text: string, lengthMax: number): string =>
  text.slice(0, lengthMax).replace(/[^ -~]/g, "?");
