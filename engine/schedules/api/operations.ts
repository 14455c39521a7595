import { z } from "zod";
import {
  type CancelBackfillResponse,
  type PauseScheduleResponse,
  type RunScheduleRequest,
  Schedule,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { SharesService } from "../../../proto/gen/nl/v1/shares.ts";
import { count, flag, readSpecDocument, since } from "../../api/http/input.ts";
import { problemResponse } from "../../api/http/problem.ts";
import { rejectFields } from "../../api/http/reject-fields.ts";
import {
  type Call,
  callApi,
  chosenId,
  IDEMPOTENCY_KEY,
  json,
  NOTHING,
  type RouteDeclaration,
  readBody,
  translated,
  withQuery,
} from "../../api/http/route.ts";
import { idempotentWrite, type Operation, read, write } from "../../api/operations/declare.ts";
import { OWNERS, OWNERS_OR_ADMINS, USERS } from "../../api/operations/grants.ts";
import { templatesFor } from "../../api/templates/typed-document.ts";
import { canonicalDocument } from "../../documents/canonical-document.ts";
import { scheduleDocument } from "../../documents/published-schemas.ts";
import { givenTexts } from "../../documents/templates/typed-jobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import { done } from "../../records/cluster-schema.ts";
import {
  BACKFILL,
  BACKFILL_TIME,
  backfillRecord,
  backfillTimeRecord,
} from "../../records/firing-record.ts";
import { schemaOf } from "../../records/record-schema.ts";
import {
  effectsField,
  SCHEDULE,
  SCHEDULE_WITH_NEXT_RUNS,
  scheduleRecord,
  scheduleWithNextRuns,
} from "../../records/schedule-record.ts";
import { time } from "../../records/schema-parts.ts";
import { BACKFILL_PARALLEL_MAX, HISTORY_PAGE_MAX } from "../model/schedule.ts";
import { scheduleToMessage } from "../model/schedule-message.ts";
import { backfillSchedule, cancelBackfill } from "./backfill-schedule.ts";
import { removeSchedule, runSchedule } from "./change-schedule.ts";
import { cancelWaitingRun, getRun } from "./get-run.ts";
import { pauseSchedule } from "./pause-schedule.ts";
import { putSchedule } from "./put-schedule.ts";
import { readInZone } from "./read-in-zone.ts";
import { getSchedule, listSchedules } from "./read-schedules.ts";
import { setScheduleTimes } from "./set-schedule-times.ts";

/** A schedule must fit in one log entry of 512 KiB. */
const SCHEDULE_BYTES = 480 * 1024;
const DOCUMENT_BYTES_MAX = 256 * 1024;
const NEXT_MAX = 1_000;

const putQuery = z.strictObject({
  dryRun: flag.default(false),
  takeOver: flag.default(false).describe("replace another user's schedule and become its owner"),
});

const runEffects = z
  .array(
    z.looseObject({
      kind: z.string(),
      schedule: z.string(),
      times: z.array(time),
      message: z.string(),
    }),
  )
  .describe(
    "what the change does to runs, such as dropping or releasing them (nl help schedule-edits)",
  )
  .optional();

const put = z.looseObject({
  change: z.enum(["created", "changed", "same"]),
  fields: z.array(z.string()).describe("names of the changed fields, as in the schedule file"),
  nextAt: time.nullable(),
  previousOwner: z.string().describe("empty unless the owner changes"),
  effects: runEffects,
});

const runBody = z.strictObject({
  parameters: z
    .record(z.string(), z.unknown())
    .default({})
    .describe("values for this run, by name"),
  previousResult: z.string().describe("replaces the carried result as the run starts").optional(),
  unsetPreviousResult: z
    .boolean()
    .describe("removes the carried result as the run starts")
    .optional(),
});

const backfillAnswer = z.looseObject({
  index: z.number(),
  backfill: schemaOf(BACKFILL).nullable(),
});

const showBackfill = (response: CancelBackfillResponse) => ({
  index: response.index,
  backfill: response.backfill === undefined ? null : backfillRecord(response.backfill),
});

const putRoute: RouteDeclaration = {
  route: "POST /v1/schedules/{id}",
  alsoCalls: [SchedulesService.getSchedule, SharesService.getJobDefaults],
  summary: "Create or update a schedule",
  query: putQuery,
  body: {
    "application/yaml": z.string().describe("the schedule, as written under its name in a file"),
    "application/json": scheduleDocument,
  },
  response: { "application/json": put },
  handle: withQuery(putQuery, handlePut),
};

const runRoute: RouteDeclaration = {
  route: "POST /v1/schedules/{id}/run",
  alsoCalls: [SchedulesService.getSchedule],
  summary: "Start a run of a schedule now",
  header: IDEMPOTENCY_KEY,
  body: { "application/json": runBody },
  response: { "application/json": done.extend({ jobIds: z.array(z.string()) }) },
  handle: withQuery(NOTHING, handleRun),
};

const PAUSE_ANSWER = {
  response: done.extend({ effects: runEffects }),
  toJson: ({ effects, ...response }: PauseScheduleResponse) => ({
    ...response,
    ...effectsField(effects),
  }),
};

const pauseRoute = translated(SchedulesService.pauseSchedule, {
  route: "POST /v1/schedules/{id}/pause",
  operationId: "pauseSchedule",
  summary: "Pause a schedule",
  request: ({ id }) => ({ name: id, paused: true }),
  ...PAUSE_ANSWER,
});

const resumeRoute = translated(SchedulesService.pauseSchedule, {
  route: "POST /v1/schedules/{id}/resume",
  operationId: "resumeSchedule",
  summary: "Resume a schedule",
  query: z.strictObject({
    noCatchUp: flag.default(false).describe("start none of the paused times"),
  }),
  request: ({ id, query }) => ({ name: id, paused: false, ...query }),
  ...PAUSE_ANSWER,
});

export const SCHEDULE_OPERATIONS: readonly Operation[] = [
  read(SchedulesService.listSchedules, listSchedules, {
    roles: USERS,
    route: "GET /v1/schedules",
    summary: "List schedules and their next runs",
    response: z.looseObject({ schedules: z.array(schemaOf(SCHEDULE)), index: z.number() }),
    toJson: ({ schedules, index }) => ({ schedules: schedules.map(scheduleRecord), index }),
  }),
  read(SchedulesService.getSchedule, getSchedule, {
    roles: USERS,
    route: "GET /v1/schedules/{id}",
    summary: "Get a schedule with its history and next runs",
    query: z.strictObject({
      next: count(NEXT_MAX).default(0),
      history: count(HISTORY_PAGE_MAX)
        .describe("how many runs to return; 20 by default")
        .optional(),
      before: since.optional().describe("only runs for earlier times: 7d, yesterday or a date"),
    }),
    request: ({ id, query }) => ({
      name: id,
      nextCount: query.next,
      after: 0,
      historyLimit: query.history,
      historyBefore: query.before === undefined ? undefined : Math.max(1, query.before),
    }),
    response: schemaOf(SCHEDULE_WITH_NEXT_RUNS),
    toJson: ({ schedule = Schedule.create(), ...runs }) =>
      scheduleWithNextRuns({ ...runs, schedule }),
  }),
  // An administrator may change the times of another user's schedule, but not its jobs.
  idempotentWrite(SchedulesService.putSchedule, putSchedule, {
    roles: OWNERS_OR_ADMINS,
    limitBytes: SCHEDULE_BYTES,
    routes: [putRoute],
  }),
  idempotentWrite(SchedulesService.setScheduleTimes, setScheduleTimes, { roles: OWNERS_OR_ADMINS }),
  write(SchedulesService.removeSchedule, removeSchedule, {
    roles: OWNERS,
    route: "DELETE /v1/schedules/{id}",
    summary: "Remove a schedule; its jobs keep running",
    request: ({ id }) => ({ name: id }),
    response: done,
  }),
  idempotentWrite(SchedulesService.pauseSchedule, pauseSchedule, {
    roles: OWNERS,
    routes: [pauseRoute, resumeRoute],
  }),
  idempotentWrite(SchedulesService.runSchedule, runSchedule, { roles: OWNERS, routes: [runRoute] }),
  read(SchedulesService.getRun, getRun, { roles: USERS }),
  write(SchedulesService.cancelWaitingRun, cancelWaitingRun, { roles: OWNERS }),
  idempotentWrite(SchedulesService.backfillSchedule, backfillSchedule, {
    roles: OWNERS,
    route: "POST /v1/schedules/{id}/backfill",
    summary: "Run a schedule for a range of past times; the schedule shows the progress",
    header: IDEMPOTENCY_KEY,
    body: z.strictObject({
      from: z.string().describe("the first date or time, in the schedule's time zone"),
      to: z.string().describe("the last date or time, inclusive"),
      maxParallel: z.int().min(1).max(BACKFILL_PARALLEL_MAX).default(1),
      rerun: z.boolean().describe("also run the times that have succeeded").default(false),
      ignoreNeeds: z
        .boolean()
        .describe("also run the times whose needed run has failed or does not exist")
        .default(false),
      dryRun: z.boolean().describe("only list the times").default(false),
      fromStep: z
        .string()
        .min(1)
        .optional()
        .describe("rerun this step and those after it in the latest run of each time"),
      onlyStep: z.string().min(1).optional().describe("like fromStep, for this step alone"),
    }),
    request: ({ id, body, newId }) => ({ name: id, backfillId: newId, ...body }),
    response: backfillAnswer.extend({
      effects: runEffects,
      notes: z
        .array(z.string())
        .describe("remarks on the backfill that effects does not cover, one sentence each"),
      times: z.array(schemaOf(BACKFILL_TIME)),
    }),
    toJson: (response) => ({
      ...showBackfill(response),
      ...effectsField(response.effects),
      notes: response.notes,
      times: response.times.map(backfillTimeRecord),
    }),
  }),
  idempotentWrite(SchedulesService.cancelBackfill, cancelBackfill, {
    roles: OWNERS,
    route: "DELETE /v1/schedules/{id}/backfill",
    summary: "Stop a backfill and cancel its unfinished runs",
    request: ({ id }) => ({ name: id }),
    response: backfillAnswer,
    toJson: showBackfill,
  }),
];

async function handlePut(call: Call, query: z.output<typeof putQuery>): Promise<Response> {
  const document = await readSpecDocument(call.request, DOCUMENT_BYTES_MAX);
  if (!document.ok) return problemResponse(document.error);
  const { value, written } = canonicalDocument(document.value);
  const rejection = rejectFields(value);
  if (rejection !== null) return problemResponse(rejection);
  const parsed = await readInZone(call, value, { written, find: templatesFor(call) });
  if (!parsed.ok) return problemResponse(parsed.error);
  const request = {
    schedule: scheduleToMessage(parsed.value),
    clientLevel: FEATURE_LEVEL,
    ...query,
  };
  const answer = await callApi(call, SchedulesService.putSchedule, request);
  if (!answer.ok) return problemResponse(answer.error);
  const { nextAt, effects, preview: _, ...rest } = answer.value;
  const next = nextAt === 0 ? null : new Date(nextAt).toISOString();
  return json({ ...rest, nextAt: next, ...effectsField(effects) });
}

async function handleRun(call: Call): Promise<Response> {
  const values = await valuesInBody(call);
  if (!values.ok) return problemResponse(values.error);
  const jobId = chosenId(call, `/v1/schedules/{id}/run/${call.id}`);
  if (!jobId.ok) return problemResponse(jobId.error);
  const request = { name: call.id, jobId: jobId.value, ...values.value };
  const answer = await callApi(call, SchedulesService.runSchedule, request);
  if (!answer.ok) return problemResponse(answer.error);
  return json({ index: answer.value.index, jobIds: answer.value.jobIds });
}

type RunValues = Pick<RunScheduleRequest, "parameters" | "previousResult" | "unsetPreviousResult">;

/** A schedule that takes no values ignores any other body, because webhooks send their own. */
async function valuesInBody(call: Call): Promise<Result<RunValues, NlError>> {
  const body = await readBody(call.request, runBody, DOCUMENT_BYTES_MAX);
  if (body.ok) {
    const { parameters, ...cursor } = runBody.parse(body.value.value);
    return ok({ parameters: givenTexts(parameters, body.value.written), ...cursor });
  }
  const request = { name: call.id, nextCount: 0, after: 0 };
  const found = await callApi(call, SchedulesService.getSchedule, request);
  if (!found.ok) return found;
  const { parameters = [], definition } = found.value.schedule ?? {};
  const takesValues = parameters.length > 0 || definition?.jobs.some(({ spec }) => spec?.carry);
  return takesValues ? body : ok({ parameters: {} });
}
