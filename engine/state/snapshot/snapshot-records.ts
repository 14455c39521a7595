import {
  ACCESS_LEVEL,
  EXTENSIBLE_RECORDS_LEVEL,
  LINEAGE_LEVEL,
  V1_LEVEL,
} from "../../model/feature-level.ts";
import {
  type AttemptId,
  attemptId,
  type Index,
  type JobId,
  type NodeId,
  type PeerId,
  type UnixMillis,
} from "../../model/ids.ts";
import type { AttemptEnd } from "../../model/jobs/run-facts.ts";
import type {
  Attempt,
  AttemptCause,
  AttemptState,
  JobReason,
  JobRun,
  JobState,
} from "../cluster-state.ts";
import {
  CAUSE_NUMBERS,
  OUTPUTS_NUMBERS,
  REASON_NUMBERS,
  RULE_NUMBERS,
  STATE_NUMBERS,
} from "../hash/record-hash.ts";
import type { AttemptFields } from "../jobs/job-fields.ts";
import { RUN_RECORD } from "../jobs/rerun-fields.ts";
import { enumNamesOf, readEnum } from "../store/enum-numbers.ts";
import type { ExpiredJob, ExpiryRule } from "../store/expired-jobs.ts";
import type { SnapshotEnd, SnapshotHead } from "../store/record-walk.ts";
import type { ByteReader, ByteWriter } from "../store/snapshot-bytes.ts";
import type { NewJob, StoredJob } from "../store/state-store.ts";
import type { NumberedSpecs } from "./spec-numbers.ts";

/**
 * The snapshot encoding of jobs, attempts, the header and the trailer. Each `write` is followed by
 * its `read`. Other kinds are listed in `record-kinds.ts`. The layout depends on the
 * cluster's feature level (`later-fields.ts`).
 */

/** The first frame: the values outside any record. */
const FIRST_KINDS = 3;

/**
 * Record tags in the `jobs` section. A spec precedes its jobs, and an attempt follows its job. An
 * ordinal is written only if the next job's ordinal is not consecutive.
 */
export const JOB_TAGS = { spec: 1, job: 2, attempt: 3, ordinal: 4 } as const;

export function writeHead(writer: ByteWriter, head: SnapshotHead): void {
  writer.number(head.featureLevel);
  writer.text(head.clusterId);
  writer.text(head.clusterName);
  writer.number(head.appliedIndex);
  writer.number(head.appliedAt);
  writer.number(head.nextPeerId);
}

export const readHead = (reader: ByteReader): SnapshotHead => ({
  featureLevel: reader.number(),
  clusterId: reader.text(),
  clusterName: reader.text(),
  appliedIndex: reader.number() as Index,
  appliedAt: reader.number() as UnixMillis,
  nextPeerId: reader.number() as PeerId,
});

export function writeEnd(writer: ByteWriter, end: SnapshotEnd, level: number): void {
  for (const count of end.firstKinds) writer.number(count);
  writer.number(end.jobs);
  writer.number(end.attempts);
  writer.text(end.stateHash);
  if (level >= EXTENSIBLE_RECORDS_LEVEL) writer.number(end.others);
}

export const readEnd = (reader: ByteReader, level: number): SnapshotEnd => ({
  firstKinds: Array.from({ length: FIRST_KINDS }, () => reader.number()),
  jobs: reader.number(),
  attempts: reader.number(),
  stateHash: reader.text(),
  others: level >= EXTENSIBLE_RECORDS_LEVEL ? reader.number() : 0,
});

export function writeJob(writer: ByteWriter, job: StoredJob, spec: number): void {
  writer.text(job.id);
  writer.number(spec);
  writer.byte(STATE_NUMBERS[job.state]);
  writer.byte(REASON_NUMBERS[job.reason]);
  writer.number(job.submittedAt);
  writer.number(job.submittedIndex);
  writer.number(job.updatedIndex - job.submittedIndex);
  writer.word(job.principal);
  writer.flag(job.run !== null);
  if (job.run !== null) writeRun(writer, job.run);
}

/** `specs` has each spec under the number with which it was written. */
export function readJob(
  reader: ByteReader,
  specs: NumberedSpecs,
): Omit<NewJob, "links" | "scheduled"> | null {
  const id = reader.text() as JobId;
  const spec = specs.at(reader.number());
  const state = readEnum(JOB_STATES, reader);
  const reason = readEnum(REASONS, reader);
  const submittedAt = reader.number() as UnixMillis;
  const submittedIndex = reader.number() as Index;
  const updatedIndex = (submittedIndex + reader.number()) as Index;
  const principal = reader.word();
  const run = reader.flag() ? readRun(reader) : null;
  if (reader.isBroken || spec === undefined) return null;
  return { id, spec, state, reason, submittedAt, submittedIndex, updatedIndex, principal, run };
}

function writeRun(writer: ByteWriter, run: JobRun): void {
  writer.number(run.attempt);
  writer.word(run.nodeId ?? "");
  writer.optional(run.startedAt);
  writer.optional(run.finishedAt);
  writeExitCode(writer, run.exitCode);
  writer.word(run.signal);
  writer.number(run.failures);
  writer.number(run.losses);
  writer.optional(run.notBefore);
  writer.byte(CAUSE_NUMBERS[run.cause]);
  writer.optional(run.cancelRequestedAt);
  writer.text(run.detail);
}

const readRun = (reader: ByteReader): JobRun => ({
  attempt: reader.number(),
  nodeId: (reader.word() || null) as NodeId | null,
  startedAt: reader.optional() as UnixMillis | null,
  finishedAt: reader.optional() as UnixMillis | null,
  exitCode: readExitCode(reader),
  signal: reader.word(),
  failures: reader.number(),
  losses: reader.number(),
  notBefore: reader.optional() as UnixMillis | null,
  cause: readEnum(CAUSES, reader),
  cancelRequestedAt: reader.optional() as UnixMillis | null,
  detail: reader.text(),
});

/** An attempt belongs to the job written before it. */
export function writeAttempt(writer: ByteWriter, attempt: Attempt): void {
  writer.number(attempt.number);
  writer.word(attempt.nodeId);
  writer.number(attempt.fence);
  writer.byte(STATE_NUMBERS[attempt.state]);
  writer.byte(CAUSE_NUMBERS[attempt.cause]);
  writer.number(attempt.assignedAt);
  writer.optional(attempt.startedAt);
  writer.optional(attempt.finishedAt);
  writer.byte(attempt.end === null ? 0 : END_NUMBERS[attempt.end]);
  writeExitCode(writer, attempt.exitCode);
  writer.word(attempt.signal);
  writer.text(attempt.detail);
  writer.number(attempt.stdoutBytes);
  writer.number(attempt.stderrBytes);
  writer.flag(attempt.outputAtLeast);
  writer.word(attempt.driver);
  writer.number(attempt.peakMemoryBytes);
}

export function readAttempt(reader: ByteReader, jobId: JobId): Omit<Attempt, keyof AttemptFields> {
  const number = reader.number();
  const id: AttemptId = attemptId(jobId, number);
  return {
    id,
    jobId,
    number,
    nodeId: reader.word() as NodeId,
    fence: reader.number() as Index,
    state: readEnum(ATTEMPT_STATES, reader),
    cause: readEnum(CAUSES, reader),
    assignedAt: reader.number() as UnixMillis,
    startedAt: reader.optional() as UnixMillis | null,
    finishedAt: reader.optional() as UnixMillis | null,
    end: readEndWord(reader),
    exitCode: readExitCode(reader),
    signal: reader.word(),
    detail: reader.text(),
    stdoutBytes: reader.number(),
    stderrBytes: reader.number(),
    outputAtLeast: reader.flag(),
    driver: reader.word(),
    peakMemoryBytes: reader.number(),
  };
}

export function writeExpired(writer: ByteWriter, job: ExpiredJob, level: number): void {
  writer.text(job.id);
  writer.byte(STATE_NUMBERS[job.state]);
  writer.byte(REASON_NUMBERS[job.reason]);
  writeExitCode(writer, job.exitCode);
  writer.word(job.signal);
  writer.byte(RULE_NUMBERS[job.rule]);
  writer.number(job.removedAt);
  writer.number(job.specHash >>> 0);
  writer.number(job.ordinal);
  if (level >= ACCESS_LEVEL) writer.word(job.principal);
  if (level >= V1_LEVEL) writer.byte(OUTPUTS_NUMBERS[job.outputs]);
  if (level >= V1_LEVEL) writer.flag(job.isGated);
  if (level >= V1_LEVEL) writer.text(job.link?.earlier ?? "");
  if (level >= V1_LEVEL && job.link) writer.flag(job.link.isPartial);
  if (level >= LINEAGE_LEVEL) writer.flag(job.run !== undefined);
  if (job.run !== undefined) RUN_RECORD.write(writer, job.run);
}

export const readExpired = (reader: ByteReader, level: number): ExpiredJob => ({
  id: reader.text() as JobId,
  state: readEnum(JOB_STATES, reader),
  reason: readEnum(REASONS, reader),
  exitCode: readExitCode(reader),
  signal: reader.word(),
  rule: readEnum(RULES, reader),
  removedAt: reader.number() as UnixMillis,
  specHash: reader.number() | 0,
  ordinal: reader.number(),
  principal: level >= ACCESS_LEVEL ? reader.word() : "",
  outputs: level >= V1_LEVEL ? readEnum(OUTPUTS, reader) : "unknown",
  isGated: level >= V1_LEVEL && reader.flag(),
  ...(level >= V1_LEVEL && readLink(reader)),
  ...(level >= LINEAGE_LEVEL && reader.flag() && { run: RUN_RECORD.read(reader) }),
});

function readLink(reader: ByteReader): Pick<ExpiredJob, "link"> {
  const earlier = reader.text();
  return earlier === "" ? {} : { link: { earlier: earlier as JobId, isPartial: reader.flag() } };
}

/**
 * Exit codes can be negative, so the sign is written separately: 0 none, 1 non-negative, 2
 * negative.
 */
function writeExitCode(writer: ByteWriter, code: number | null): void {
  writer.byte(code === null ? 0 : code < 0 ? 2 : 1);
  if (code !== null) writer.number(Math.abs(code));
}

function readExitCode(reader: ByteReader): number | null {
  const sign = reader.byte();
  if (sign === 0) return null;
  return sign === 1 ? reader.number() : -reader.number();
}

/** Stored as numbers, like the other enums. 0 means unfinished. */
const END_NUMBERS: Readonly<Record<AttemptEnd, number>> = {
  exited: 1,
  signalled: 2,
  timeout: 3,
  "start-timeout": 4,
  "oom-killed": 5,
  cancelled: 6,
  "output-limit": 7,
  "not-started": 8,
  "no-docker": 9,
  "no-image": 10,
  "lease-lost": 11,
  drained: 12,
  "agent-fault": 13,
};

const { assigned, running, pending, completed, failed, cancelled, ...attemptOnly } = STATE_NUMBERS;
const JOB_STATES = enumNamesOf<JobState>({
  pending,
  assigned,
  running,
  completed,
  failed,
  cancelled,
});
const ATTEMPT_STATES = enumNamesOf<AttemptState>({ assigned, running, ...attemptOnly });
const REASONS = enumNamesOf<JobReason>(REASON_NUMBERS);
const CAUSES = enumNamesOf<AttemptCause>(CAUSE_NUMBERS);
const OUTPUTS = enumNamesOf(OUTPUTS_NUMBERS);
const RULES = enumNamesOf<ExpiryRule>(RULE_NUMBERS);
const ENDS = enumNamesOf<AttemptEnd>(END_NUMBERS);

function readEndWord(reader: ByteReader): AttemptEnd | null {
  const number = reader.byte();
  const word = ENDS.byNumber[number];
  if (number !== 0 && word === undefined) reader.markBroken();
  return word ?? null;
}
