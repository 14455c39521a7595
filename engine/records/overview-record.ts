import type {
  GetAttentionResponse,
  GetOverviewResponse,
  JobBucket,
  LateJob,
  ScheduleAttention,
} from "../../proto/gen/nl/v1/history.ts";
import type { ScheduleAlert } from "../../proto/gen/nl/v1/schedules.ts";
import { builderOf } from "./build-record.ts";
import { IF_KNOWN } from "./history-record.ts";
import { JOB } from "./job-record.ts";
import { boolean, type JsonOf, listOf, number, recordOf, text, time } from "./record-table.ts";

const LATE_JOBS = listOf(
  recordOf<LateJob>()({ job: JOB.nullable(), since: time, usualMillis: IF_KNOWN }),
);

export const LATE_SCHEDULES = listOf(
  recordOf<ScheduleAlert>()({ schedule: text, kind: text, since: time, detail: text }),
);

const BUCKET = recordOf<JobBucket>()({
  from: time,
  submitted: number,
  completed: number,
  failed: number,
  repaired: number
    .describe("How many of the failed jobs have a rerun that has completed")
    .optional(),
  cancelled: number,
  running: number.describe("The average over the interval"),
  waiting: number.describe("The average over the interval"),
});

export const OVERVIEW = recordOf<GetOverviewResponse>()(
  {
    since: time,
    until: time,
    failed: listOf(JOB),
    failedTotal: number,
    repairedTotal: number.describe("Failed jobs whose rerun has completed").optional(),
    running: listOf(JOB),
    runningTotal: number,
    waiting: LATE_JOBS.describe("Waiting for a node for over five minutes"),
    waitingTotal: number,
    overdue: LATE_JOBS.describe("Running for twice the usual duration and a minute longer"),
    overdueTotal: number,
    lateSchedules: LATE_SCHEDULES,
    lateSchedulesTotal: number,
    buckets: listOf(BUCKET),
    index: number,
  },
  "Overview",
);

export const ATTENTION = recordOf<GetAttentionResponse>()(
  {
    schedules: listOf(
      recordOf<ScheduleAttention>()({
        name: text,
        state: text.describe("failed, alerting or paused"),
        reason: text,
        since: time.zeroAsNull().describe("When the run failed, or the alert or pause began"),
        job: JOB.nullable().describe("The job that made the run fail"),
        alerts: LATE_SCHEDULES,
        paused: boolean,
        pausedUntil: time.zeroAsNull(),
        timezone: text,
      }),
    ),
    schedulesTotal: number.describe("Failed or alerting schedules"),
    pausedTotal: number.describe("Other schedules that are paused"),
    jobs: listOf(JOB).describe("One job for each other failed run that has not been repaired"),
    jobsTotal: number,
    index: number,
  },
  "Attention",
);

export type OverviewRecord = JsonOf<typeof OVERVIEW>;
export type AttentionRecord = JsonOf<typeof ATTENTION>;

export const overviewRecord = builderOf(OVERVIEW);
export const attentionRecord = builderOf(ATTENTION);
