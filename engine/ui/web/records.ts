import type { Attempt, Job } from "../../client/client.ts";
import type { AttemptRecord, JobDetail, JobRecord } from "../../records/job-schema.ts";

/** Events add the position in the order of submission. */
export type JobRow = JobRecord & Partial<Pick<Job, "submittedOrder">>;

/** A job's links to other jobs, present only where they apply. */
type Links = Pick<Job, "flow" | "rerunOf" | "array" | "arrayIndex" | "elements">;

const ALONE: Links = { flow: "", rerunOf: "", array: "", arrayIndex: 0, elements: undefined };

/** Converts a job from the REST API or from an event to the type that the screens use. */
export function jobOf(record: JobRow & Partial<JobDetail>): Job {
  const submittedAt = millisOf(record.submittedAt);
  return {
    ...ALONE,
    ...record,
    spec: record.spec ?? undefined,
    data: record.data && { locations: record.data },
    used: record.used && usedOf(record.used),
    submittedOrder: record.submittedOrder ?? 0,
    nodeId: record.node ?? "",
    principal: record.by,
    exitCode: record.exitCode ?? undefined,
    submittedAt,
    scheduledAt: record.scheduledAt === undefined ? undefined : millisOf(record.scheduledAt),
    startedAt: millisOf(record.startedAt),
    finishedAt: millisOf(record.finishedAt),
    // Records have timestamps instead of log indexes, and both sort the same way.
    submittedIndex: submittedAt,
    updatedIndex: 0,
    attempts: (record.attempts ?? []).map(attemptOf),
  };
}

const attemptOf = (record: AttemptRecord): Attempt => ({
  ...record,
  ...usedOf(record),
  memoryBytes: record.memoryBytes ?? undefined,
  reserved: { units: Object.entries(record.reserved).map(([name, ids]) => ({ name, ids })) },
  exitCode: record.exitCode ?? undefined,
  assignedAt: millisOf(record.assignedAt),
  startedAt: millisOf(record.startedAt),
  finishedAt: millisOf(record.finishedAt),
});

const usedOf = (used: NonNullable<JobRecord["used"]>) => ({
  peakMemoryBytes: used.peakMemoryBytes ?? 0,
  cpuTimeMillis: used.cpuTimeMillis ?? undefined,
  throttledMillis: used.throttledMillis ?? undefined,
});

const millisOf = (time: string | null): number => (time === null ? 0 : Date.parse(time));
