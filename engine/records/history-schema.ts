import { z } from "zod";
import { CHANGE_KINDS } from "../model/notes/change-text.ts";
import { SCHEDULE_STATUSES } from "../schedules/model-outcomes.ts";
import { flow } from "./flow-schema.ts";
import { job } from "./job-schema.ts";
import { schedule } from "./schedule-schema.ts";
import {
  boolean,
  number,
  oneOf,
  RUN_NOTES_SHAPE,
  runCause,
  text,
  texts,
  time,
} from "./schema-parts.ts";

const measured = number.nullable().describe("Null if unknown");
const state = text.describe("A job state, or skipped");

const pastRun = z.strictObject({
  id: text,
  state: text,
  submittedAt: time,
  durationMillis: measured,
  waitMillis: measured,
  retries: number,
  peakMemoryBytes: measured,
});

const jobHistory = z
  .strictObject({
    name: text,
    by: text,
    runs: number.describe("Finished runs; each element of an array is one"),
    completed: number,
    failed: number,
    cancelled: number,
    unfinished: number,
    successRate: measured.describe("Completed runs among the completed and failed ones, 0 to 1"),
    retries: number,
    flaky: number.describe("Runs that completed only after a failure"),
    usualMillis: measured.describe("The median of the completed runs among the newest 500"),
    worstMillis: measured,
    worstId: text.nullable(),
    usualWaitMillis: measured,
    worstWaitMillis: measured,
    usualMemoryBytes: measured,
    peakMemoryBytes: measured,
    usualCpuMillis: measured.describe("Thousandths of a core"),
    throttledPercent: measured,
    oomKills: number,
    reservedMemoryBytes: measured,
    reservedCpuMillis: measured,
    suggestedMemoryBytes: measured,
    suggestedCpuMillis: measured,
    recent: z.array(pastRun).describe("The newest 60 runs, oldest first"),
    failedId: text.nullable().describe("The newest finished job or array, if it failed"),
  })
  .meta({ id: "JobHistory" });

const histories = z.array(jobHistory);

export const history = z
  .strictObject({
    flows: histories.describe("With a name: the flows that match"),
    jobs: histories.describe("With a name: the jobs that match"),
    slowest: histories.describe("Without a name"),
    mostFailing: histories.describe("Without a name"),
    flaky: histories.describe("Without a name"),
    runs: number,
    names: number,
    omittedRuns: number.describe("Runs beyond the 10,000 most recently used names"),
    index: number,
  })
  .meta({ id: "History" });

const change = z.strictObject({
  kind: text.describe(CHANGE_KINDS.join(", ")),
  count: number.describe("0 if there is nothing to count, or an upload could not be read"),
  names: texts.describe("The first 10, for a caller that may read the job's output"),
});

const comparison = z.strictObject({
  id: text,
  name: text,
  successId: text,
  successAt: time,
  changes: z.array(change),
});

export const changes = z
  .strictObject({
    comparisons: z.array(comparison).describe("The failed jobs that have an earlier success"),
  })
  .meta({ id: "Changes" });

const span = z.strictObject({
  kind: oneOf(["waiting", "running"]),
  from: time,
  to: time,
  node: text.nullable(),
  failed: boolean,
});

const timelineRow = z.strictObject({
  id: text,
  name: text,
  state,
  spans: z.array(span),
  origin: text.describe("In a period: the name of the job's flow or schedule").exactOptional(),
  slowest: z
    .strictObject({ jobId: text, index: number, item: text, durationMillis: number })
    .describe("For an array: the element that ran longest")
    .exactOptional(),
});

const load = z.array(number).describe("The average number of jobs in each interval");

const peak = z.strictObject({
  of: text.describe("Jobs that were waiting or running, or reserved cpuMillis or memoryBytes"),
  value: number,
  at: time,
});

export const timeline = z
  .strictObject({
    since: time,
    until: time,
    rows: z.array(timelineRow),
    total: number.describe("The number of jobs in the period; the longest have a row"),
    nodes: z.array(z.strictObject({ node: text, running: load })),
    waiting: load,
    peaks: z
      .strictObject({ intervalMillis: number, highest: z.array(peak) })
      .describe("In a period: the highest load, as averages over short intervals")
      .exactOptional(),
    flow: flow.nullable(),
    criticalPath: texts,
    index: number,
  })
  .meta({ id: "Timeline" });

const lateJobs = z.array(
  z.strictObject({ job: job.nullable(), since: time, usualMillis: measured }),
);

const lateSchedules = z.array(
  z.strictObject({ schedule: text, kind: text, since: time, detail: text }),
);

const bucket = z.strictObject({
  from: time,
  submitted: number,
  completed: number,
  failed: number,
  repaired: number.describe("The part of failed whose rerun has completed").optional(),
  cancelled: number,
  running: number.describe("The average over the interval"),
  waiting: number.describe("The average over the interval"),
});

export const overview = z
  .strictObject({
    since: time,
    until: time,
    failed: z.array(job),
    failedTotal: number,
    repairedTotal: number.describe("Failed jobs whose rerun has completed").optional(),
    running: z.array(job),
    runningTotal: number,
    waiting: lateJobs.describe("Waiting for a node for over five minutes"),
    waitingTotal: number,
    overdue: lateJobs.describe("Running for twice the usual duration and a minute longer"),
    overdueTotal: number,
    lateSchedules,
    lateSchedulesTotal: number,
    buckets: z.array(bucket),
    index: number,
  })
  .meta({ id: "Overview" });

export const attention = z
  .strictObject({
    schedules: z.array(
      z.strictObject({
        name: text,
        state: text.describe("failed, alerting or paused"),
        reason: text,
        since: time.nullable().describe("When the run failed, or the alert or pause began"),
        job: job.nullable().describe("The job that made the run fail"),
        alerts: lateSchedules,
        paused: boolean,
        pausedUntil: time.nullable(),
        timezone: text,
      }),
    ),
    schedulesTotal: number.describe("Failed or alerting schedules"),
    pausedTotal: number.describe("Other schedules that are paused"),
    jobs: z.array(job).describe("Other failures of the last day that no later run has ended"),
    jobsTotal: number,
    index: number,
  })
  .meta({ id: "Attention" });

const scheduleRun = z.strictObject({
  scheduledAt: time,
  outcome: text,
  cause: runCause,
  detail: text,
  state: text.describe("Empty if the run did not start"),
  ...RUN_NOTES_SHAPE,
  emptyRuns: number.describe("If it stands for consecutive empty runs: their number").optional(),
  emptySince: time.describe("The time of the first of those").optional(),
  flow: text.nullable(),
  startedAt: time.optional(),
  durationMillis: measured,
  steps: z.array(
    z.strictObject({
      name: text,
      id: text,
      state,
      durationMillis: measured,
      retries: number,
      hasArtifacts: boolean.optional(),
    }),
  ),
});

export const scheduleRuns = z
  .strictObject({
    steps: texts,
    runs: z.array(scheduleRun).describe("Oldest first"),
    index: number,
  })
  .meta({ id: "ScheduleRuns" });

const scheduleSummary = z.strictObject({
  schedule,
  status: oneOf(SCHEDULE_STATUSES),
  at: time.nullable().describe("The time of the run that decides the status, or of its alert"),
  detail: text,
  flow: text.nullable().describe("That run's flow"),
  job: text.nullable().describe("That run's first job"),
  cursorHeld: RUN_NOTES_SHAPE.cursorHeld,
  marks: z
    .array(
      z.strictObject({
        at: time,
        state: text,
        count: number,
        cursorHeld: RUN_NOTES_SHAPE.cursorHeld,
      }),
    )
    .describe("For each hour of the last day: its worst run, and its number of runs"),
  upcoming: z.array(time).describe("The first time in each hour of the next day"),
});

export const scheduleSummaries = z
  .strictObject({
    now: time,
    summaries: z.array(scheduleSummary).describe("By status, then by name"),
    total: number.describe("The number of schedules that match"),
    counts: z.array(z.strictObject({ status: text, count: number })),
    late: lateSchedules.describe("The first ten with the status late, missed or alert"),
    next: z.array(z.strictObject({ schedule: text, at: time })).describe("The next ten"),
    index: number,
  })
  .meta({ id: "ScheduleSummaries" });

export type ScheduleSummaryRecord = z.infer<typeof scheduleSummary>;
export type ScheduleSummariesRecord = z.infer<typeof scheduleSummaries>;
export type JobHistoryRecord = z.infer<typeof jobHistory>;
export type HistoryRecord = z.infer<typeof history>;
export type TimelineRecord = z.infer<typeof timeline>;
export type AttentionRecord = z.infer<typeof attention>;
export type OverviewRecord = z.infer<typeof overview>;
export type ScheduleRunsRecord = z.infer<typeof scheduleRuns>;
export type ChangesRecord = z.infer<typeof changes>;
