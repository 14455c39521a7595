import {
  ANCHOR_LEVEL,
  BOUND_LEVEL,
  ENFORCEMENT_LEVEL,
  FILE_REPORT_LEVEL,
  LINEAGE_LEVEL,
  MAINTENANCE_LEVEL,
  NEEDS_LEVEL,
  NEXT_MACHINE_LEVEL,
  OUTCOMES_LEVEL,
  RECEIVED_INPUT_LEVEL,
  STORE_LEVEL,
  V1_LEVEL,
} from "../../model/feature-level.ts";
import type { FileGroup, FileReport, PatternFiles } from "../../model/files/file-report.ts";
import type { Index, JobId } from "../../model/ids.ts";
import type { Approval } from "../../model/jobs/approval.ts";
import type { RunCause } from "../../model/jobs/run-cause.ts";
import type { Attempt } from "../cluster-state.ts";
import { LaterFields } from "../store/later-fields.ts";
import type { Anchor } from "../store/pending-queue.ts";
import type { RecordOf } from "../store/record-fields.ts";
import {
  choice,
  type Field,
  flag,
  group,
  later,
  list,
  number,
  omittable,
  optional,
  text,
  word,
} from "../store/record-fields.ts";
import type { RerunCause } from "./rerun-fields.ts";
import { SCHEDULE_LINK } from "./schedule-link.ts";

/** Links to other jobs that are not part of the spec. */
export type JobLinks = {
  /** The flow that the job belongs to, or empty. */
  readonly flow: string;
  /** The job that this one reruns, or empty. */
  readonly rerunOf: JobId | "";
  /** The array that the job is an element of, or empty. */
  readonly array: JobId | "";
  readonly index: number;
  /** Set for an array that has started. */
  readonly elements: Elements | null;
};

/** The progress of an array: how many elements were created, and their results. */
export type Elements = {
  readonly created: number;
  readonly completed: number;
  readonly failed: number;
  readonly cancelled: number;
};

export const NO_LINKS: JobLinks = { flow: "", rerunOf: "", array: "", index: 0, elements: null };

const links: Field<JobLinks | null> = {
  write(writer, value) {
    writer.flag(value !== null);
    if (value === null) return;
    writer.word(value.flow);
    writer.text(value.rerunOf);
    writer.word(value.array);
    writer.number(value.index);
    writer.flag(value.elements !== null);
    for (const count of countsOf(value.elements)) writer.number(count);
  },
  read(reader) {
    if (!reader.flag()) return null;
    const flow = reader.word();
    const rerunOf = reader.text() as JobId | "";
    const array = reader.word() as JobId | "";
    const index = reader.number();
    if (!reader.flag()) return { flow, rerunOf, array, index, elements: null };
    const [created, completed] = [reader.number(), reader.number()];
    const [failed, cancelled] = [reader.number(), reader.number()];
    const elements = { created, completed, failed, cancelled };
    return { flow, rerunOf, array, index, elements };
  },
  feed(hasher, value) {
    if (value === null) return;
    hasher.texts([value.flow, value.rerunOf, value.array]);
    hasher.number(value.index);
    for (const count of countsOf(value.elements)) hasher.number(count);
  },
  since: { level: 3, absent: null },
};

const countsOf = (elements: Elements | null): readonly number[] =>
  elements === null
    ? []
    : [elements.created, elements.completed, elements.failed, elements.cancelled];

export type AttemptFields = RecordOf<typeof OF_ATTEMPT>;

const approval = group<Approval>({
  requestedAt: number(),
  decision: choice({ "": 0, approved: 1, rejected: 2 }),
  decidedBy: word(),
  decidedAt: number(),
});

const fileReport = group<FileReport>({
  patterns: list(
    group<PatternFiles>({
      storedCount: number(),
      storedBytes: number(),
      writtenCount: number(),
      writtenBytes: number(),
      leftoverCount: number(),
      leftoverBytes: number(),
      unchangedCount: number(),
      unchangedBytes: number(),
      skippedCount: number(),
      skippedBytes: number(),
      linkCount: number(),
    }),
  ),
  groups: list(group<FileGroup>({ kind: word(), count: number(), names: list(text()) })),
  detailNames: list(text()),
  hadMatches: flag(),
  trace: word(),
  movedIn: list(number()),
});

/**
 * Fields added to jobs and attempts after feature level 1; a new field is one line here. For speed,
 * the original fields are written, read and hashed by hand (`snapshot-records.ts`,
 * `record-hash.ts`).
 */
const OF_JOB = {
  links,
  scheduled: SCHEDULE_LINK,
  item: omittable(STORE_LEVEL, text()),
  approval: omittable(V1_LEVEL, approval),
  runCause: omittable(V1_LEVEL, word<RunCause>()),
  hasOwnValues: omittable(NEEDS_LEVEL, flag()),
  cancelledBy: omittable(MAINTENANCE_LEVEL, word()),
  followedIndex: omittable(LINEAGE_LEVEL, number<Index>()),
  rerunCause: omittable(LINEAGE_LEVEL, word<RerunCause>()),
  anchor: omittable(ANCHOR_LEVEL, group<Anchor>({ submittedAt: number(), queueKey: number() })),
  failedMachines: omittable(NEXT_MACHINE_LEVEL, list(word())),
};

const OF_ATTEMPT = {
  cpuTimeMillis: later<number | null>(STORE_LEVEL, null, optional()),
  throttledMillis: later<number | null>(STORE_LEVEL, null, optional()),
  memoryBytes: later<number | null>(STORE_LEVEL, null, optional()),
  ahead: later<Attempt["ahead"]>(STORE_LEVEL, "", choice({ "": 0, queued: 1, promoted: 2 })),
  isRecalled: later<boolean>(STORE_LEVEL, false, flag()),
  imageDigest: omittable(V1_LEVEL, word()),
  receivedInput: omittable(RECEIVED_INPUT_LEVEL, text()),
  fileReport: omittable(FILE_REPORT_LEVEL, fileReport),
  limits: omittable(ENFORCEMENT_LEVEL, word()),
  isBound: omittable(BOUND_LEVEL, flag()),
  killedProcesses: omittable(OUTCOMES_LEVEL, text()),
};

export const JOB_FIELDS = new LaterFields<RecordOf<typeof OF_JOB>>(OF_JOB);
export const ATTEMPT_FIELDS = new LaterFields<AttemptFields>(OF_ATTEMPT);
