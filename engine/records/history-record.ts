import type {
  Comparison,
  GetAttentionResponse,
  GetHistoryResponse,
  GetOverviewResponse,
  GetTimelineResponse,
  JobHistory,
  LateJob,
  ListScheduleRunsResponse,
  ListScheduleSummariesResponse,
} from "../../proto/gen/nl/v1/history.ts";
import { flowRecord, remarkFields } from "./flow-record.ts";
import type {
  AttentionRecord,
  ChangesRecord,
  HistoryRecord,
  JobHistoryRecord,
  OverviewRecord,
  ScheduleRunsRecord,
  ScheduleSummariesRecord,
  TimelineRecord,
} from "./history-schema.ts";
import { jobRecord, timeOrNull } from "./job-record.ts";
import { scheduleRecord } from "./schedule-record.ts";

const isoTime = (millis: number): string => new Date(millis).toISOString();
const orNull = (value: number | undefined): number | null => value ?? null;

export const historyRecord = (history: GetHistoryResponse): HistoryRecord => ({
  ...history,
  flows: history.flows.map(jobHistoryRecord),
  jobs: history.jobs.map(jobHistoryRecord),
  slowest: history.slowest.map(jobHistoryRecord),
  mostFailing: history.mostFailing.map(jobHistoryRecord),
  flaky: history.flaky.map(jobHistoryRecord),
});

function jobHistoryRecord({ principal, ...history }: JobHistory): JobHistoryRecord {
  const { completed, failed } = history;
  return {
    ...history,
    by: principal,
    successRate: completed + failed === 0 ? null : completed / (completed + failed),
    usualMillis: orNull(history.usualMillis),
    worstMillis: orNull(history.worstMillis),
    worstId: history.worstId || null,
    failedId: history.failedId ?? null,
    usualWaitMillis: orNull(history.usualWaitMillis),
    worstWaitMillis: orNull(history.worstWaitMillis),
    usualMemoryBytes: orNull(history.usualMemoryBytes),
    peakMemoryBytes: orNull(history.peakMemoryBytes),
    usualCpuMillis: orNull(history.usualCpuMillis),
    throttledPercent: orNull(history.throttledPercent),
    reservedMemoryBytes: orNull(history.reservedMemoryBytes),
    reservedCpuMillis: orNull(history.reservedCpuMillis),
    suggestedMemoryBytes: orNull(history.suggestedMemoryBytes),
    suggestedCpuMillis: orNull(history.suggestedCpuMillis),
    recent: history.recent.map((run) => ({
      ...run,
      submittedAt: isoTime(run.submittedAt),
      durationMillis: orNull(run.durationMillis),
      waitMillis: orNull(run.waitMillis),
      peakMemoryBytes: orNull(run.peakMemoryBytes),
    })),
  };
}

export const changesRecord = (comparisons: readonly Comparison[]): ChangesRecord => ({
  comparisons: comparisons.map(({ jobId, ...comparison }) => ({
    id: jobId,
    ...comparison,
    successAt: isoTime(comparison.successAt),
  })),
});

export const timelineRecord = ({ peaks, ...timeline }: GetTimelineResponse): TimelineRecord => ({
  ...timeline,
  ...(peaks && {
    peaks: { ...peaks, highest: peaks.highest.map((one) => ({ ...one, at: isoTime(one.at) })) },
  }),
  since: isoTime(timeline.since),
  until: isoTime(timeline.until),
  rows: timeline.rows.map(({ jobId, name, state, spans, slowest, origin }) => ({
    id: jobId,
    name,
    state,
    ...(slowest && { slowest }),
    ...(origin && { origin }),
    spans: spans.map(({ kind, from, to, nodeId, failed }) => ({
      kind,
      from: isoTime(from),
      to: isoTime(to),
      node: nodeId || null,
      failed,
    })),
  })),
  nodes: timeline.nodes.map(({ nodeId, running }) => ({ node: nodeId, running })),
  flow: timeline.flow === undefined ? null : flowRecord(timeline.flow),
});

export const overviewRecord = (overview: GetOverviewResponse): OverviewRecord => ({
  ...overview,
  since: isoTime(overview.since),
  until: isoTime(overview.until),
  failed: overview.failed.map(jobRecord),
  running: overview.running.map(jobRecord),
  waiting: overview.waiting.map(lateJobRecord),
  overdue: overview.overdue.map(lateJobRecord),
  lateSchedules: overview.lateSchedules.map((alert) => ({ ...alert, since: isoTime(alert.since) })),
  buckets: overview.buckets.map((bucket) => ({ ...bucket, from: isoTime(bucket.from) })),
});

export const attentionRecord = (attention: GetAttentionResponse): AttentionRecord => ({
  ...attention,
  schedules: attention.schedules.map((schedule) => ({
    ...schedule,
    since: timeOrNull(schedule.since ?? 0),
    job: schedule.job === undefined ? null : jobRecord(schedule.job),
    alerts: schedule.alerts.map((alert) => ({ ...alert, since: isoTime(alert.since) })),
    pausedUntil: timeOrNull(schedule.pausedUntil ?? 0),
  })),
  jobs: attention.jobs.map(jobRecord),
});

const lateJobRecord = ({ job, since, usualMillis }: LateJob) => ({
  job: job === undefined ? null : jobRecord(job),
  since: isoTime(since),
  usualMillis: orNull(usualMillis),
});

export const scheduleRunsRecord = (grid: ListScheduleRunsResponse): ScheduleRunsRecord => ({
  ...grid,
  runs: grid.runs.map(
    ({ flowId, cause, emptySince, isRepaired, startedAt, isCursorHeld, remarks, ...run }) => ({
      ...run,
      ...remarkFields({ isCursorHeld, remarks }),
      ...(isRepaired && { repaired: true }),
      ...(startedAt && { startedAt: isoTime(startedAt) }),
      ...(cause && { cause }),
      ...(emptySince && { emptySince: isoTime(emptySince) }),
      scheduledAt: isoTime(run.scheduledAt),
      flow: flowId || null,
      durationMillis: orNull(run.durationMillis),
      steps: run.steps.map(({ jobId, ...step }) => ({
        ...step,
        id: jobId,
        durationMillis: orNull(step.durationMillis),
      })),
    }),
  ),
});

export const scheduleSummariesRecord = (
  list: ListScheduleSummariesResponse,
): ScheduleSummariesRecord => ({
  ...list,
  now: isoTime(list.now),
  summaries: list.summaries.flatMap(({ schedule, flowId, jobId, ...summary }) =>
    schedule === undefined
      ? []
      : {
          ...summary,
          schedule: scheduleRecord(schedule),
          at: timeOrNull(summary.at),
          flow: flowId || null,
          job: jobId || null,
          marks: summary.marks.map((mark) => ({ ...mark, at: isoTime(mark.at) })),
          upcoming: summary.upcoming.map(isoTime),
        },
  ),
  late: list.late.map((late) => ({ ...late, since: isoTime(late.since) })),
  next: list.next.map((run) => ({ ...run, at: isoTime(run.at) })),
});
