import type {
  Backfill,
  BackfillTime,
  FiredJob,
  ReplacedRuns,
  ScheduleFiring,
  WaitingRun,
} from "../../proto/gen/nl/v1/schedules.ts";
import { localDate } from "../lib/time/local-time.ts";
import { builderOf } from "./build-record.ts";
import { boolean, type JsonOf, listOf, number, recordOf, text, time } from "./record-table.ts";
import { RUN_CAUSE, runNotes } from "./run-notes.ts";

const NOTES = runNotes("omitZero");

const FIRED_JOBS = listOf(recordOf<FiredJob>()({ id: text, state: text }));

export const FIRING = recordOf<ScheduleFiring, "emptyRuns" | "emptySince">()({
  at: time.from("instant"),
  outcome: text,
  cause: RUN_CAUSE,
  detail: text,
  jobs: FIRED_JOBS,
  flowState: text.describe("The state of the run's flow, if it has one"),
  flow: text.from("flowId").describe("The run's newest flow").optional(),
  startedAt: time.describe("The first start of its jobs").optional(),
  finishedAt: time.describe("The last end of its jobs").optional(),
  idleMillis: number
    .describe("The time between its start and its end in which it waited to be rerun")
    .omitZero(),
  state: text
    .describe("If it started: running, completed, failed, cancelled or unknown")
    .omitZero(),
  date: text.describe("The NL_SCHEDULED_DATE of its jobs").optional().computed(dateOf),
  version: text.describe("A hash of the schedule's jobs when the run started").omitZero(),
  rerun: text.from("rerunId").describe("The latest rerun that counts: a job or a flow").omitZero(),
  replaced: FIRED_JOBS.describe("The earlier runs of this time, oldest first")
    .optional()
    .via(({ runs }: ReplacedRuns) => runs),
  expired: boolean.from("isExpired").describe("Its jobs have been deleted").omitZero(),
  filesDeleted: boolean
    .from("hasLostFiles")
    .describe("A node has deleted some of its artifacts for lack of space")
    .omitZero(),
  hasOwnValues: boolean.describe("Its parameter values differ from the defaults").omitZero(),
  ...NOTES,
});

export const WAITING_RUN = recordOf<WaitingRun>()({
  at: time.from("instant"),
  detail: text.describe("What it waits for"),
  remedy: text.describe("The commands that release or cancel it"),
});

export const BACKFILL = recordOf<Backfill>()(
  {
    id: text,
    state: text.describe("running, completed, failed, cancelled or stopped"),
    from: time,
    to: time,
    timezone: text,
    maxParallel: number,
    total: number,
    running: number,
    completed: number,
    empty: number.describe("The completed runs that had nothing to do").optional(),
    held: number.describe("The other completed runs that held the cursor").optional(),
    failed: number,
    skipped: number.describe("Times that had already succeeded"),
    detail: text.describe("Why the next run could not be submitted"),
  },
  "Backfill",
);

export const BACKFILL_TIME = recordOf<BackfillTime>()({
  at: time,
  skip: boolean,
  beforeRecords: boolean
    .from("isBeforeRecords")
    .describe("It is older than the records, so it may have succeeded")
    .omitZero(),
  unknown: boolean.from("isUnknown").describe("It has run, but its result is unknown").omitZero(),
  outOfDate: NOTES.outOfDate,
});

export type FiringRecord = JsonOf<typeof FIRING>;
export type BackfillTimeRecord = JsonOf<typeof BACKFILL_TIME>;

export const firingRecord = builderOf(FIRING);
export const backfillRecord = builderOf(BACKFILL);
export const backfillTimeRecord = builderOf(BACKFILL_TIME);

function dateOf({ instant, timezone }: ScheduleFiring): string | undefined {
  return timezone ? localDate(instant, timezone) : undefined;
}
