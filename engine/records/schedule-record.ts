import type {
  CarriedResult,
  GetScheduleResponse,
  RunEffect,
  Schedule,
  ScheduleAlert,
  ScheduledJob,
  Webhook,
} from "../../proto/gen/nl/v1/schedules.ts";
import type { TemplateParameter } from "../../proto/gen/nl/v1/templates.ts";
import type { Values } from "../model/job-fields/field.ts";
import {
  OPTION_ROWS,
  type OptionRow,
  pickOptions,
  type ScheduleOptions,
  triggersToWire,
} from "../schedules/model-definition.ts";
import { SCHEDULE_STATES } from "../schedules/model-outcomes.ts";
import { builderOf } from "./build-record.ts";
import { BACKFILL, FIRING, WAITING_RUN } from "./firing-record.ts";
import { SPEC } from "./job-record.ts";
import {
  boolean,
  type Column,
  type JsonOf,
  listOf,
  mappingOf,
  number,
  recordOf,
  text,
  texts,
  time,
  unknown,
} from "./record-table.ts";
import { renderedDigest, scheduleDefinition } from "./schedule-definition.ts";

export type { RunEffect };

const PARAMETERS = listOf(
  recordOf<TemplateParameter>()({
    name: text,
    type: text,
    required: boolean,
    default: text,
    choices: texts,
    description: text,
  }),
);

const JOBS = listOf(recordOf<ScheduledJob>()({ name: text, spec: SPEC.nullable() }));

const FIELDS = mappingOf(unknown);

type Template = { readonly definition: Values; readonly version: string };

type Source = {
  readonly fields: Values;
  readonly templates: Readonly<Record<string, Template>>;
  readonly numbers: Readonly<Record<string, string>>;
};

const SOURCE_FIELDS = {
  fields: FIELDS.describe("As in the schedule file, with placeholders"),
  templates: mappingOf(recordOf<Template>()({ definition: FIELDS, version: text })).describe(
    "The templates of the steps, as they were when the schedule was applied",
  ),
  numbers: mappingOf(text).describe("Numbers that JSON spells differently, by their path"),
};

/** Everything that a server needs to render the jobs again with other values. */
export const STORED_SOURCE = recordOf<Source>()(SOURCE_FIELDS);

const SOURCE = recordOf<Source & { readonly digest: string }>()({
  ...SOURCE_FIELDS,
  digest: text.describe("A hash of the rendered `jobs`, to detect an edit of them"),
});

/** `overlap` is any text, because a newer server may send a value that this version lacks. */
type OptionColumns = {
  [Key in keyof ScheduleOptions]-?: Column<
    Key extends "noSuccessForMillis" | "runningForMillis"
      ? number | null
      : Key extends "overlap"
        ? string
        : ScheduleOptions[Key],
    Flat[Key]
  >;
};

function optionColumn(row: OptionRow): unknown {
  const column = { text, number, duration: number, boolean }[row.type];
  if (row.isNullable) return column.zeroAsNull();
  return row.default === undefined ? column.optional() : column;
}

const { description, ...OPTIONS } = Object.fromEntries(
  OPTION_ROWS.map((row) => [row.key, optionColumn(row)]),
) as OptionColumns;

/** A record has the fields of the definition next to those of the state. */
type Flat = ReturnType<typeof flatten>;

function flatten({ definition, ...state }: Schedule) {
  const { name = "", timezone = "", jobs = [], source = "" } = definition ?? {};
  const { cron, everyMillis, at, paused, project, triggers } = definition ?? {};
  const set = { name, cron, everyMillis, at, timezone, paused, project, jobs, source };
  return Object.assign(state, set, triggersToWire(triggers), pickOptions(definition ?? {}));
}

const TIMING = {
  name: text,
  description,
  cron: text.zeroAsNull(),
  everyMillis: number.zeroAsNull(),
  at: time.zeroAsNull(),
  timezone: text,
  needs: texts.describe("The schedules whose latest runs must succeed first"),
  except: texts.describe("Dates without a run"),
  webhook: recordOf<Webhook>()({ verify: text, secret: text }).optional(),
  ...OPTIONS,
  paused: boolean.orElse(false),
};

const WORK = {
  parameters: PARAMETERS.describe("The parameters that a run can set"),
  jobs: JOBS,
  source: SOURCE.describe("What `jobs` is rendered from, if there are parameters")
    .optional()
    .computed(sourceOf),
};

/** The fields that a user sets. The others report the schedule's state. */
export const SETTING_FIELDS = { ...TIMING, ...WORK };

const SETTINGS = recordOf<Flat, keyof Flat>()(SETTING_FIELDS);

const SCHEDULE_FIELDS = {
  ...TIMING,
  pausedAt: time.describe("When its pause began, if that is known").optional(),
  pausedUntil: time.describe("When its pause ends by itself").optional(),
  by: text.from("principal").describe("The owner, such as user/alice"),
  project: text.describe("The project that it was applied under").omitZero(),
  updatedAt: time.zeroAsNull(),
  nextAt: time.zeroAsNull(),
  lastAt: time.zeroAsNull(),
  lastSuccessAt: time.zeroAsNull(),
  missedRuns: number.describe("Runs that were missed, refused, or skipped behind a waiting run"),
  alerts: listOf(recordOf<ScheduleAlert, "schedule">()({ kind: text, since: time, detail: text })),
  state: text.describe(`One of ${SCHEDULE_STATES.join(", ")}`).omitZero(),
  stateReason: text.describe("Such as the failed step, or the names of the alerts").omitZero(),
  waiting: listOf(time.zeroAsNull()).describe("Runs that wait behind an unfinished run"),
  ...WORK,
  definition: FIELDS.nullable()
    .computed(definitionOf)
    .describe("In the fields of a schedule file; null in a list"),
  history: listOf(FIRING),
  backfill: BACKFILL.optional(),
  carried: recordOf<CarriedResult>()({
    value: text,
    at: time.describe("The time of the run that stored it"),
  })
    .describe("The NL_PREVIOUS_RESULT of the next run; not in a list, nor for other users")
    .optional(),
};

type Omitted = "source" | "blockedRuns" | "lacksReceiver" | "origin" | "failureReceivers";

export const SCHEDULE = recordOf<Flat, Omitted>()(SCHEDULE_FIELDS, "Schedule").via(flatten);

export const NEXT_RUN_FIELDS = {
  ...SCHEDULE_FIELDS,
  next: listOf(time),
  waitingRuns: listOf(WAITING_RUN).describe("Runs that wait for their needs or nodes"),
  incompleteUntil: time.describe("Runs up to this time may be missing from the history").omitZero(),
  startsOnResume: time
    .describe("The paused time that a resumption would start; only with the default catch_up")
    .omitZero(),
};

type NextRuns = Pick<
  GetScheduleResponse,
  "next" | "waitingRuns" | "incompleteUntil" | "startsOnResume"
>;

export const SCHEDULE_WITH_NEXT_RUNS = recordOf<Flat & NextRuns, Omitted>()(NEXT_RUN_FIELDS).via(
  ({ schedule, ...runs }: NextRuns & { schedule: Schedule }) => ({ ...runs, ...flatten(schedule) }),
);

export type ScheduleSettings = JsonOf<typeof SETTINGS>;
export type SourceRecord = JsonOf<typeof SOURCE>;
export type ScheduleRecord = JsonOf<typeof SCHEDULE>;

/** A schedule. Its jobs' specs are included only when a single schedule is requested. */
export const scheduleRecord = builderOf(SCHEDULE);
export const scheduleWithNextRuns = builderOf(SCHEDULE_WITH_NEXT_RUNS);

const settingsRecord = builderOf(SETTINGS);
const jobRecords = builderOf(JOBS);

function definitionOf(schedule: Flat): Values | undefined {
  const isInList = schedule.jobs.some(({ spec }) => spec === undefined);
  return isInList ? undefined : (scheduleDefinition(settingsRecord(schedule)) ?? undefined);
}

function sourceOf({ source, jobs, parameters }: Flat): (Source & { digest: string }) | undefined {
  if (source === "") return undefined;
  // The server has validated the source.
  const stored = JSON.parse(source) as Source;
  return { ...stored, digest: renderedDigest({ jobs: jobRecords(jobs), parameters }) };
}

const effectRecord = builderOf(
  recordOf<RunEffect, "claim">()({
    kind: text,
    schedule: text,
    times: listOf(time).from("instants"),
    message: text,
  }),
);

/** The field is omitted if there are none. */
export const effectsField = (effects: readonly RunEffect[] = []) =>
  effects.length === 0 ? {} : { effects: effects.map(effectRecord) };
