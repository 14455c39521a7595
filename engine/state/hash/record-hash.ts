import type {
  Attempt,
  AttemptCause,
  AttemptState,
  Job,
  JobReason,
  JobRun,
  JobState,
} from "../cluster-state.ts";
import { ATTEMPT_FIELDS, JOB_FIELDS } from "../jobs/job-fields.ts";
import { RUN_RECORD } from "../jobs/rerun-fields.ts";
import type { ExpiredJob, ExpiryRule, Outputs } from "../store/expired-jobs.ts";
import { RECORD_COSTS } from "../store/record-costs.ts";
import type { RecordKind, SmallRecord } from "../store/record-kind.ts";
import { type HashLanes, type RecordHash, RecordHasher } from "./record-hasher.ts";

const hasher = new RecordHasher();

/**
 * Enum values are hashed and stored as numbers, because as text they would be most of a record. A
 * number never changes its meaning.
 */
export const STATE_NUMBERS: Readonly<Record<JobState | AttemptState, number>> = {
  pending: 1,
  assigned: 2,
  running: 3,
  completed: 4,
  failed: 5,
  cancelled: 6,
  starting: 7,
  exited: 8,
  declined: 9,
  lost: 10,
};

export const REASON_NUMBERS: Readonly<Record<JobReason, number>> = {
  "": 0,
  queued: 1,
  backoff: 2,
  cancelling: 3,
  "exit-code": 4,
  signal: 5,
  timeout: 6,
  "start-timeout": 7,
  "pending-timeout": 22,
  "oom-killed": 8,
  killed: 9,
  "output-limit": 10,
  "not-started": 11,
  "no-docker": 12,
  "no-image": 13,
  "node-lost": 14,
  "agent-fault": 15,
  "lost-too-often": 16,
  held: 17,
  blocked: 18,
  dependency: 19,
  elements: 20,
  skipped: 21,
  interrupted: 23,
};

export const CAUSE_NUMBERS: Readonly<Record<AttemptCause, number>> = {
  first: 1,
  retry: 2,
  "node-lost": 3,
  drain: 4,
  declined: 5,
  "agent-fault": 6,
  "out-of-memory": 7,
};

export const OUTPUTS_NUMBERS: Readonly<Record<Outputs, number>> = { unknown: 0, none: 1, some: 2 };

export const RULE_NUMBERS: Readonly<Record<ExpiryRule, number>> = { age: 1, room: 2, request: 3 };

/** The returned lanes are overwritten by the next call. */
export function hashJob(job: Job & { readonly spec: HashLanes }): RecordHash {
  hasher.begin(1);
  hasher.text(job.id);
  hasher.word(job.spec.low);
  hasher.word(job.spec.high);
  hasher.word(STATE_NUMBERS[job.state]);
  hasher.word(REASON_NUMBERS[job.reason]);
  hasher.number(job.submittedAt);
  hasher.number(job.submittedIndex);
  hasher.number(job.updatedIndex);
  hasher.text(job.principal);
  if (job.run !== null) feedRun(job.run);
  JOB_FIELDS.feed(hasher, job);
  if (job.scheduled !== null) hasher.valueBytes += RECORD_COSTS.scheduled;
  hasher.end();
  return hasher;
}

function feedRun(run: JobRun): void {
  hasher.number(run.attempt);
  hasher.text(run.nodeId ?? "");
  hasher.number(run.startedAt);
  hasher.number(run.finishedAt);
  hasher.number(run.exitCode);
  hasher.text(run.signal);
  hasher.number(run.failures);
  hasher.number(run.losses);
  hasher.number(run.notBefore);
  hasher.word(CAUSE_NUMBERS[run.cause]);
  hasher.number(run.cancelRequestedAt);
  hasher.text(run.detail);
}

/** The returned lanes are overwritten by the next call. */
export function hashAttempt(attempt: Attempt): RecordHash {
  hasher.begin(2);
  hasher.text(attempt.id);
  hasher.text(attempt.nodeId);
  hasher.number(attempt.fence);
  hasher.word(STATE_NUMBERS[attempt.state]);
  hasher.word(CAUSE_NUMBERS[attempt.cause]);
  hasher.number(attempt.assignedAt);
  hasher.number(attempt.startedAt);
  hasher.number(attempt.finishedAt);
  hasher.text(attempt.end ?? "");
  hasher.number(attempt.exitCode);
  hasher.text(attempt.signal);
  hasher.text(attempt.detail);
  hasher.number(attempt.stdoutBytes);
  hasher.number(attempt.stderrBytes);
  hasher.word(attempt.outputAtLeast ? 1 : 0);
  hasher.text(attempt.driver);
  hasher.number(attempt.peakMemoryBytes);
  ATTEMPT_FIELDS.feed(hasher, attempt);
  hasher.end();
  return hasher;
}

/** The returned lanes are overwritten by the next call. */
export function hashExpired(job: ExpiredJob): RecordHash {
  hasher.begin(9);
  hasher.text(job.id);
  hasher.word(STATE_NUMBERS[job.state]);
  hasher.word(REASON_NUMBERS[job.reason]);
  hasher.number(job.exitCode);
  hasher.text(job.signal);
  hasher.word(RULE_NUMBERS[job.rule]);
  hasher.number(job.removedAt);
  hasher.word(job.specHash);
  hasher.number(job.ordinal);
  if (job.principal !== "") hasher.text(job.principal);
  if (job.outputs !== "unknown") hasher.word(OUTPUTS_NUMBERS[job.outputs]);
  if (job.isGated) hasher.word(1);
  if (job.link !== undefined) hasher.text(job.link.earlier);
  if (job.link?.isPartial) hasher.word(1);
  if (job.run !== undefined) RUN_RECORD.feed(hasher, job.run);
  // Only a lineage is stored outside the columns.
  if (job.link === undefined && job.run === undefined) hasher.valueBytes = 0;
  hasher.end();
  return hasher;
}

/** Hashes a record of any other kind. The returned lanes are overwritten by the next call. */
export function hashRecord<R extends SmallRecord>(kind: RecordKind<R>, record: R): RecordHash {
  hasher.begin(kind.hashTag);
  kind.feed(hasher, record);
  hasher.end();
  return hasher;
}

/** Hashes the values outside any record: feature level, replicated time and next peer id. */
export function hashScalars(scalars: {
  readonly clusterId: string;
  readonly featureLevel: number;
  readonly appliedAt: number;
  readonly nextPeerId: number;
}): HashLanes {
  hasher.begin(4);
  hasher.text(scalars.clusterId);
  hasher.number(scalars.featureLevel);
  hasher.number(scalars.appliedAt);
  hasher.number(scalars.nextPeerId);
  hasher.end();
  return hasher;
}

/** The returned lanes are overwritten by the next call. */
export function hashBytes(bytes: Uint8Array): HashLanes {
  hasher.begin(5);
  hasher.word(bytes.length);
  for (let i = 0; i < bytes.length; i += 4) hasher.word(fourBytes(bytes, i));
  hasher.end();
  return hasher;
}

/** Zeros beyond the end; the length is hashed as well. */
const fourBytes = (bytes: Uint8Array, at: number): number =>
  (bytes[at] ?? 0) |
  ((bytes[at + 1] ?? 0) << 8) |
  ((bytes[at + 2] ?? 0) << 16) |
  ((bytes[at + 3] ?? 0) << 24);

/** A uniform number in [0, 1) that every replica derives alike from `text`. */
export function fractionOf(text: string): number {
  hasher.begin(6);
  hasher.text(text);
  hasher.end();
  return (hasher.high >>> 0) / 0x1_0000_0000;
}

export const hexOf = (lanes: HashLanes): string =>
  (lanes.high >>> 0).toString(16).padStart(8, "0") +
  (lanes.low >>> 0).toString(16).padStart(8, "0");
