import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import type { RunCause } from "../../model/jobs/run-cause.ts";
import type { Anchor } from "../store/pending-queue.ts";
import { type Field, group, number, type RecordOf, text, word } from "../store/record-fields.ts";

/** Without `createdIndex`, the newest schedule of that name that has jobs, even if it was removed. */
export type ScheduleKey = { readonly id: string; readonly createdIndex?: Index };

/** One run of a schedule. */
type RunLink = Omit<ScheduleLink, "step">;

/** The additions are stored in fields of their own, because the encoding of the link is released. */
export type StartingRun = RunLink & {
  readonly cause?: RunCause;
  readonly hasOwnValues?: boolean;
  readonly anchor?: Anchor | undefined;
};

export type FlowRun = Omit<RunLink, "jobCount">;

/**
 * The `createdIndex` of a test run: a flow that a user submitted with a scheduled time. Index 1 is
 * the initial snapshot, so no schedule has it, and none counts the flow as its run.
 */
export const TRIAL_RUN_INDEX = 1 as Index;

/** Links a job to its run. Array elements and reruns inherit it. */
export type ScheduleLink = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The name of the schedule. */
  schedule: word(),
  /** Distinguishes the schedule from another user's earlier one with the same name. */
  createdIndex: number<Index>(),
  /** The time that the run stands for, which is not necessarily when it started. */
  at: number<UnixMillis>(),
  /** The time zone of the schedule when the run started. */
  timezone: word(),
  /** The id from which the ids of its jobs were derived. A time can be run more than once. */
  runId: text(),
  /** The number of jobs that the run started with. */
  jobCount: number(),
  /** The original job that this one is or replaces. Empty for an element and for its reruns. */
  step: text<JobId | "">(),
};

const link = group<ScheduleLink>(FIELDS);

/** Null is the default, which is neither written nor hashed. */
export const SCHEDULE_LINK: Field<ScheduleLink | null> = {
  write: (writer, value) => value && link.write(writer, value),
  read: link.read,
  feed: (hasher, value) => value && link.feed(hasher, value),
  since: { level: PIPELINES_LEVEL, absent: null },
};
