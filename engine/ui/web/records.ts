import type { Attempt, Job } from "../../client/client.ts";
import type { FlowRecord } from "../../records/flow-schema.ts";
import type { AttentionRecord } from "../../records/history-schema.ts";
import type { AttemptRecord, JobDetail, JobRecord } from "../../records/job-schema.ts";
import type { Attention } from "../view/problems.ts";
import { runDate, runDuration } from "../view/runs/run-text.ts";

/** Events add the position in the order of submission. */
export type JobRow = JobRecord & Partial<Pick<Job, "submittedOrder">>;

/** A job's links to other jobs, present only where they apply. */
type Links = Pick<Job, "flow" | "rerunOf" | "array" | "arrayIndex" | "elements">;

const ALONE: Links = { flow: "", rerunOf: "", array: "", arrayIndex: 0, elements: undefined };

/** Converts a job from the REST API or from an event to the type that the screens use. */
export function jobFromRecord(record: JobRow & Partial<JobDetail>): Job {
  const submittedAt = parseMillis(record.submittedAt);
  return {
    ...ALONE,
    ...record,
    spec: record.spec ?? undefined,
    data: record.data && { locations: record.data },
    approval: record.approval && {
      ...record.approval,
      requestedAt: parseMillis(record.approval.requestedAt),
      decidedAt: parseMillis(record.approval.decidedAt),
    },
    used: record.used && usageFromRecord(record.used),
    submittedOrder: record.submittedOrder ?? 0,
    nodeId: record.node ?? "",
    principal: record.by,
    exitCode: record.exitCode ?? undefined,
    submittedAt,
    scheduledAt: record.scheduledAt === undefined ? undefined : parseMillis(record.scheduledAt),
    startedAt: parseMillis(record.startedAt),
    finishedAt: parseMillis(record.finishedAt),
    // Records have timestamps instead of log indexes, and both sort the same way.
    submittedIndex: submittedAt,
    updatedIndex: 0,
    attempts: (record.attempts ?? []).map(attemptFromRecord),
  };
}

const attemptFromRecord = ({ files: _, ...record }: AttemptRecord): Attempt => ({
  ...record,
  ...usageFromRecord(record),
  memoryBytes: record.memoryBytes ?? undefined,
  imageDigest: record.imageDigest ?? undefined,
  reserved: { units: Object.entries(record.reserved).map(([name, ids]) => ({ name, ids })) },
  exitCode: record.exitCode ?? undefined,
  assignedAt: parseMillis(record.assignedAt),
  startedAt: parseMillis(record.startedAt),
  finishedAt: parseMillis(record.finishedAt),
});

const usageFromRecord = (used: NonNullable<JobRecord["used"]>) => ({
  peakMemoryBytes: used.peakMemoryBytes ?? 0,
  cpuTimeMillis: used.cpuTimeMillis ?? undefined,
  throttledMillis: used.throttledMillis ?? undefined,
});

export const attentionFromRecord = (record: AttentionRecord): Attention => ({
  ...record,
  schedules: record.schedules.map((schedule) => ({
    ...schedule,
    since: parseMillis(schedule.since),
    job: schedule.job === null ? undefined : jobFromRecord(schedule.job),
    alerts: schedule.alerts.map((alert) => ({ ...alert, since: parseMillis(alert.since) })),
    pausedUntil: parseMillis(schedule.pausedUntil),
  })),
  jobs: record.jobs.map(jobFromRecord),
});

/** The scheduled time and the duration of a flow. */
export function flowTimeTexts(flow: FlowRecord, now: number): { date: string; took: string } {
  const millis = (time?: string): number | undefined =>
    time === undefined ? undefined : Date.parse(time);
  const times = { startedAt: millis(flow.startedAt), finishedAt: millis(flow.finishedAt) };
  return { date: runDate(millis(flow.scheduledAt), flow.timezone), took: runDuration(times, now) };
}

const parseMillis = (time: string | null): number => (time === null ? 0 : Date.parse(time));
