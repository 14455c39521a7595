import type { Approval, Attempt, Job, MeasuredUse } from "../../proto/gen/nl/v1/jobs.ts";
import { definitionOf } from "./definition.ts";
import { elementSpec } from "./element-spec.ts";
import type { AttemptRecord, JobDetail, JobRecord } from "./job-schema.ts";

/** A job as lists show it, without attempts. */
export function jobRecord(job: Job): JobRecord {
  const spec = job.spec && job.array !== "" ? elementSpec(job.spec) : job.spec;
  return {
    id: job.id,
    name: jobDisplayName(job),
    state: job.state,
    reason: job.reason,
    exitCode: job.exitCode ?? null,
    signal: job.signal,
    node: job.nodeId === "" ? null : job.nodeId,
    by: job.principal,
    submittedAt: timeOrNull(job.submittedAt),
    startedAt: timeOrNull(job.startedAt),
    finishedAt: timeOrNull(job.finishedAt),
    detail: job.detail,
    waitingFor: job.waitingFor,
    ...linksOf(job),
    ...(job.newerRun === undefined ? {} : { newerRun: job.newerRun }),
    ...standingOf(job),
    ...(job.failedRun && { failedRun: job.failedRun }),
    ...(job.origin === undefined ? {} : { origin: job.origin }),
    ...(job.runCause && { runCause: job.runCause }),
    ...(job.approval === undefined ? {} : { approval: approvalRecord(job.approval) }),
    ...cancellerOf(job),
    ...scheduleOf(job),
    ...(job.used === undefined ? {} : { used: usedRecord(job.used) }),
    ...pastStateOf(job),
    spec: spec ?? null,
    definition: spec === undefined ? null : definitionOf(spec),
  };
}

const cancellerOf = ({ cancelledBy }: Job) => (cancelledBy ? { cancelledBy } : {});

/** Links to other jobs, present only where they apply. */
const linksOf = ({ flow, rerunOf, array, arrayIndex, arrayItem, elements }: Job) => ({
  ...(flow === "" ? {} : { flow }),
  ...(rerunOf === "" ? {} : { rerunOf }),
  ...(array === "" ? {} : { array, arrayIndex }),
  ...(arrayItem === undefined ? {} : { arrayItem }),
  ...(elements === undefined ? {} : { elements }),
});

const approvalRecord = ({ requestedAt, decidedAt, ...approval }: Approval) => ({
  ...approval,
  requestedAt: new Date(requestedAt).toISOString(),
  decidedAt: timeOrNull(decidedAt),
});

const scheduleOf = ({ schedule, scheduledAt = 0 }: Job) =>
  schedule === undefined ? {} : { schedule, scheduledAt: new Date(scheduledAt).toISOString() };

const pastStateOf = ({ stateThen, nodeThen }: Job) =>
  stateThen === undefined ? {} : { stateThen, nodeThen };

/** A single job, with all its attempts. */
export const jobDetail = (job: Job): JobDetail => ({
  ...jobRecord(job),
  attempts: job.attempts.map(attemptRecord),
  data: job.data?.locations ?? [],
});

const jobDisplayName = ({ spec }: Job): string =>
  spec === undefined || spec.name === "" ? (spec?.command ?? []).join(" ") : spec.name;

const attemptRecord = ({
  receivedInput: _,
  files,
  limits,
  ...attempt
}: Attempt): AttemptRecord => ({
  ...attempt,
  ...(limits && { limits }),
  ...(files && { files: filesRecord(files) }),
  ...usedRecord(attempt),
  memoryBytes: attempt.memoryBytes ?? null,
  imageDigest: attempt.imageDigest ?? null,
  reserved: Object.fromEntries(attempt.reserved?.units.map(({ name, ids }) => [name, ids]) ?? []),
  exitCode: attempt.exitCode ?? null,
  assignedAt: timeOrNull(attempt.assignedAt),
  startedAt: timeOrNull(attempt.startedAt),
  finishedAt: timeOrNull(attempt.finishedAt),
});

const filesRecord = ({ patterns, counts, notWritten }: NonNullable<Attempt["files"]>) => ({
  patterns: counts.map((one, position) => ({ pattern: patterns[position] ?? "", ...one })),
  notWritten,
});

const usedRecord = (used: MeasuredUse) => ({
  peakMemoryBytes: used.peakMemoryBytes || null,
  cpuTimeMillis: used.cpuTimeMillis ?? null,
  throttledMillis: used.throttledMillis ?? null,
});

/** The times that are known, in ISO 8601. */
export const knownTimes = <Key extends string>(
  times: Readonly<Record<Key, number | undefined>>,
): { [One in Key]?: string } =>
  Object.fromEntries(
    Object.entries<number | undefined>(times).flatMap(([key, millis]) =>
      millis === undefined ? [] : [[key, new Date(millis).toISOString()]],
    ),
  ) as { [One in Key]?: string };

export const timeOrNull = (millis: number): string | null =>
  millis === 0 ? null : new Date(millis).toISOString();

const standingOf = ({ standing }: Job): Pick<JobRecord, "outOfDate" | "runChanges"> => ({
  ...(standing?.outOfDate && { outOfDate: standing.outOfDate }),
  ...(standing?.runChanges && { runChanges: standing.runChanges }),
});
