import { z } from "zod";
import { OPTION_ROWS, type OptionRow } from "../schedules/model-definition.ts";
import { SCHEDULE_STATES } from "../schedules/model-outcomes.ts";
import type { OptionsRecord } from "./schedule-options.ts";
import { boolean, number, RUN_NOTES_SHAPE, runCause, text, time } from "./schema-parts.ts";
import { spec } from "./spec-schema.ts";

const firing = z.strictObject({
  at: time,
  outcome: text,
  cause: runCause,
  detail: text,
  jobs: z.array(z.strictObject({ id: text, state: text })),
  flowState: text.describe("The state of the run's flow, if it has one"),
  flow: text.describe("The run's newest flow").exactOptional(),
  startedAt: time.describe("The first start of its jobs").exactOptional(),
  finishedAt: time.describe("The last end of its jobs").exactOptional(),
  idleMillis: number.describe("The part of that time that passed until a rerun").exactOptional(),
  state: text
    .describe("If it started: running, completed, failed, cancelled or unknown")
    .optional(),
  date: text.describe("The NL_SCHEDULED_DATE of its jobs").optional(),
  version: text.describe("A hash of the schedule's jobs when the run started").optional(),
  rerun: text.describe("The latest rerun that counts: a job or a flow").optional(),
  replaced: z
    .array(z.strictObject({ id: text, state: text }))
    .describe("The earlier runs of this time, oldest first")
    .optional(),
  expired: boolean.describe("Its jobs have been deleted").optional(),
  filesDeleted: boolean
    .describe("A node has deleted some of its artifacts for lack of space")
    .optional(),
  hasOwnValues: boolean.describe("Its parameter values differ from the defaults").optional(),
  ...RUN_NOTES_SHAPE,
});

const waitingRun = z.strictObject({
  at: time,
  detail: text.describe("What it waits for"),
  remedy: text.describe("The commands that release or cancel it"),
});

const parameter = z.strictObject({
  name: text,
  type: text,
  required: boolean,
  default: text,
  choices: z.array(text),
  description: text,
});

export const backfill = z
  .strictObject({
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
  })
  .meta({ id: "Backfill" });

const fields = z.record(text, z.unknown());

/** Everything that a server needs to render the jobs again with other values. */
export const scheduleSource = z.strictObject({
  fields: fields.describe("As in the schedule file, with placeholders"),
  templates: z
    .record(text, z.strictObject({ definition: fields, version: text }))
    .describe("The templates of the steps, as they were when the schedule was applied"),
  numbers: z.record(text, text).describe("Numbers that JSON spells differently, by their path"),
});

const source = scheduleSource.extend({ digest: text.describe("Detects edits of `jobs`") });

type OptionsShape = {
  [Key in keyof OptionsRecord]-?: undefined extends OptionsRecord[Key]
    ? z.ZodOptional<z.ZodType<OptionsRecord[Key]>>
    : z.ZodType<OptionsRecord[Key]>;
};

function optionSchema(row: OptionRow): z.ZodType {
  const schema = { text, number, duration: number, boolean }[row.type];
  if (row.isNullable) return schema.nullable();
  return row.default === undefined ? schema.optional() : schema;
}

const { description, ...options } = Object.fromEntries(
  OPTION_ROWS.map((row) => [row.key, optionSchema(row)]),
) as OptionsShape;

const scheduleFields = z.strictObject({
  name: text,
  description,
  cron: text.nullable(),
  everyMillis: number.nullable(),
  at: time.nullable(),
  timezone: text,
  needs: z.array(text).describe("The schedules whose latest runs must succeed first"),
  except: z.array(text).describe("Dates without a run"),
  webhook: z.strictObject({ verify: text, secret: text }).exactOptional(),
  ...options,
  paused: boolean,
  pausedAt: time.describe("When its pause began, if that is known").exactOptional(),
  pausedUntil: time.describe("When its pause ends by itself").exactOptional(),
  by: text.describe("The owner, such as user/alice"),
  project: text.describe("The project that it was applied under").exactOptional(),
  updatedAt: time.nullable(),
  nextAt: time.nullable(),
  lastAt: time.nullable(),
  lastSuccessAt: time.nullable(),
  missedRuns: number.describe("Runs that were missed, refused, or skipped behind a waiting run"),
  alerts: z.array(z.strictObject({ kind: text, since: time, detail: text })),
  state: text.describe(`One of ${SCHEDULE_STATES.join(", ")}`).exactOptional(),
  stateReason: text.describe("Such as the failed step, or the names of the alerts").exactOptional(),
  waiting: z.array(time.nullable()).describe("Runs that wait behind an unfinished run"),
  parameters: z.array(parameter).describe("The parameters that a run can set"),
  jobs: z.array(z.strictObject({ name: text, spec: spec.nullable() })),
  source: source.describe("What `jobs` is rendered from, if there are parameters").exactOptional(),
  definition: fields.nullable().describe("In the fields of a schedule file; null in a list"),
  history: z.array(firing),
  backfill: backfill.exactOptional(),
  carried: z
    .strictObject({ value: text, at: time.describe("The time of the run that stored it") })
    .describe("The NL_PREVIOUS_RESULT of the next run; not in a list, nor for other users")
    .exactOptional(),
});

/** The fields that a user sets. The others report the schedule's state. */
export const scheduleSettings = z.object(
  scheduleFields.omit({
    pausedAt: true,
    pausedUntil: true,
    by: true,
    project: true,
    updatedAt: true,
    nextAt: true,
    lastAt: true,
    lastSuccessAt: true,
    missedRuns: true,
    alerts: true,
    state: true,
    stateReason: true,
    waiting: true,
    definition: true,
    history: true,
    backfill: true,
    carried: true,
  }).shape,
);

export const schedule = scheduleFields.meta({ id: "Schedule" });

export const scheduleWithNextRuns = scheduleFields.extend({
  next: z.array(time),
  waitingRuns: z.array(waitingRun).describe("Runs that wait for their needs or nodes"),
  incompleteUntil: time.describe("Runs up to this time may be missing from the history").optional(),
  startsOnResume: time
    .describe("The paused time that a resumption would start; only with the default catch_up")
    .optional(),
});

export const backfillTime = z.object({
  at: time,
  skip: boolean,
  beforeRecords: boolean
    .describe("It is older than the records, so it may have succeeded")
    .optional(),
  unknown: boolean.describe("It has run, but its result is unknown").optional(),
  outOfDate: RUN_NOTES_SHAPE.outOfDate,
});

export type BackfillRecord = z.infer<typeof backfill>;
export type BackfillTimeRecord = z.infer<typeof backfillTime>;
export type FiringRecord = z.infer<typeof firing>;
export type ScheduleSettings = z.infer<typeof scheduleSettings>;
export type WaitingRunRecord = z.infer<typeof waitingRun>;
export type SourceRecord = z.infer<typeof source>;
export type ScheduleRecord = z.infer<typeof schedule>;
