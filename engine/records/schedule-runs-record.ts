import type {
  ListScheduleRunsResponse,
  ListScheduleSummariesResponse,
  RunMark,
  RunStep,
  ScheduleRun,
  ScheduleSummary,
  StatusCount,
} from "../../proto/gen/nl/v1/history.ts";
import type { NextRun, Schedule } from "../../proto/gen/nl/v1/schedules.ts";
import { SCHEDULE_STATUSES } from "../schedules/model-outcomes.ts";
import { builderOf } from "./build-record.ts";
import { IF_KNOWN, STATE } from "./history-record.ts";
import { LATE_SCHEDULES } from "./overview-record.ts";
import {
  boolean,
  choiceOf,
  type JsonOf,
  listOf,
  number,
  recordOf,
  text,
  texts,
  time,
} from "./record-table.ts";
import { CURSOR_HELD, RUN_CAUSE, runNotes } from "./run-notes.ts";
import { SCHEDULE } from "./schedule-record.ts";

type Listed = ScheduleSummary & { readonly schedule: Schedule };

const hasSchedule = (summary: ScheduleSummary): summary is Listed => summary.schedule !== undefined;

const SCHEDULE_RUN = recordOf<ScheduleRun>()({
  scheduledAt: time,
  outcome: text,
  cause: RUN_CAUSE,
  detail: text,
  state: text.describe("Empty if the run did not start"),
  ...runNotes("optional"),
  emptyRuns: number.describe("If it stands for consecutive empty runs: their number").optional(),
  emptySince: time.describe("The time of the first of those").omitZero(),
  flow: text.zeroAsNull().from("flowId"),
  startedAt: time.omitZero(),
  durationMillis: IF_KNOWN,
  steps: listOf(
    recordOf<RunStep>()({
      name: text,
      id: text.from("jobId"),
      state: STATE,
      durationMillis: IF_KNOWN,
      retries: number,
      hasArtifacts: boolean.optional(),
    }),
  ),
});

export const SCHEDULE_RUNS = recordOf<ListScheduleRunsResponse>()(
  {
    steps: texts,
    runs: listOf(SCHEDULE_RUN).describe("Oldest first"),
    index: number,
  },
  "ScheduleRuns",
);

const SCHEDULE_SUMMARY = recordOf<Listed>()({
  schedule: SCHEDULE,
  status: choiceOf(SCHEDULE_STATUSES),
  at: time.zeroAsNull().describe("The time of the run that decides the status, or of its alert"),
  detail: text,
  flow: text.zeroAsNull().from("flowId").describe("That run's flow"),
  job: text.zeroAsNull().from("jobId").describe("That run's first job"),
  cursorHeld: CURSOR_HELD.optional(),
  marks: listOf(
    recordOf<RunMark>()({
      at: time,
      state: text,
      count: number,
      cursorHeld: CURSOR_HELD.optional(),
    }),
  ).describe("For each hour of the last day: its worst run, and its number of runs"),
  upcoming: listOf(time).describe("The first time in each hour of the next day"),
});

export const SCHEDULE_SUMMARIES = recordOf<ListScheduleSummariesResponse>()(
  {
    now: time,
    summaries: listOf(SCHEDULE_SUMMARY)
      .via((all: readonly ScheduleSummary[]) => all.filter(hasSchedule))
      .describe("By status, then by name"),
    total: number.describe("The number of schedules that match"),
    counts: listOf(recordOf<StatusCount>()({ status: text, count: number })),
    late: LATE_SCHEDULES.describe("The first ten with the status late, missed or alert"),
    next: listOf(recordOf<NextRun>()({ schedule: text, at: time })).describe("The next ten"),
    index: number,
  },
  "ScheduleSummaries",
);

export type ScheduleRunsRecord = JsonOf<typeof SCHEDULE_RUNS>;
export type ScheduleSummaryRecord = JsonOf<typeof SCHEDULE_SUMMARY>;
export type ScheduleSummariesRecord = JsonOf<typeof SCHEDULE_SUMMARIES>;

export const scheduleRunsRecord = builderOf(SCHEDULE_RUNS);
export const scheduleSummariesRecord = builderOf(SCHEDULE_SUMMARIES);
