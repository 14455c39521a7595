import { z } from "zod";
import { SchedulesService } from "../../../proto/gen/nl/v1/schedules.ts";
import { scheduleDocument } from "../../documents/published-schemas.ts";
import { parseSchedule } from "../../documents/schedules/schedule-document.ts";
import { scheduleToMessage } from "../../model/wire/schedule-message.ts";
import { done } from "../../records/cluster-schema.ts";
import { scheduleRecord } from "../../records/schedule-record.ts";
import { schedule, scheduleWithNextRuns } from "../../records/schedule-schema.ts";
import { time } from "../../records/schema-parts.ts";
import { badSpec, count, flag, queryOf, readSpecDocument, validate } from "../http/input.ts";
import { problemResponse } from "../http/problem.ts";
import {
  type Call,
  callApi,
  IDEMPOTENCY_KEY,
  json,
  type Route,
  routeOf,
  translated,
} from "../http/route.ts";
import { templatesFor, typedDocument } from "../templates/typed-document.ts";

const DOCUMENT_BYTES_MAX = 256 * 1024;
const NEXT_MAX = 1_000;

const putQuery = z.strictObject({ dryRun: flag.default(false) });

const put = z.looseObject({
  change: z.enum(["created", "changed", "same"]),
  fields: z.array(z.string()).describe("names of the changed fields, as in the schedule file"),
  nextAt: time.nullable(),
});

export const SCHEDULE_ROUTES: readonly Route[] = [
  translated(SchedulesService.listSchedules, {
    summary: "List schedules and their next runs",
    request: () => ({}),
    answer: z.looseObject({ schedules: z.array(schedule), index: z.number() }),
    show: ({ schedules, index }) => ({ schedules: schedules.map(scheduleRecord), index }),
  }),
  translated(SchedulesService.getSchedule, {
    summary: "Get a schedule with its history and next runs",
    query: z.strictObject({ next: count(NEXT_MAX).default(0) }),
    request: ({ id, query }) => ({ name: id, nextCount: query.next, after: 0 }),
    answer: scheduleWithNextRuns,
    show: ({ schedule: found, next }) => ({
      ...(found === undefined ? {} : scheduleRecord(found)),
      next: next.map((at) => new Date(at).toISOString()),
    }),
  }),
  {
    ...routeOf(SchedulesService.putSchedule),
    summary: "Create or update a schedule",
    query: putQuery,
    body: {
      "application/yaml": z.string().describe("the schedule, as written under its name in a file"),
      "application/json": scheduleDocument,
    },
    answer: { "application/json": put },
    handle: putSchedule,
  },
  translated(SchedulesService.removeSchedule, {
    summary: "Remove a schedule; its jobs keep running",
    request: ({ id }) => ({ name: id }),
    answer: done,
    show: (response) => response,
  }),
  ...([true, false] as const).map((paused) =>
    translated(SchedulesService.pauseSchedule, {
      suffix: paused ? "/pause" : "/resume",
      summary: paused ? "Pause a schedule" : "Resume a schedule",
      request: ({ id }) => ({ name: id, paused }),
      answer: done,
      show: (response) => response,
    }),
  ),
  translated(SchedulesService.runSchedule, {
    summary: "Start a run of a schedule now",
    header: IDEMPOTENCY_KEY,
    request: ({ id, newId }) => ({ name: id, jobId: newId }),
    answer: done.extend({ jobIds: z.array(z.string()) }),
    show: (response) => response,
  }),
];

async function putSchedule(call: Call): Promise<Response> {
  const query = validate(putQuery, queryOf(call.request.url));
  if (!query.ok) return problemResponse(query.error);
  const document = await readSpecDocument(call.request, DOCUMENT_BYTES_MAX);
  if (!document.ok) return problemResponse(document.error);
  const typed = await typedDocument(document.value, templatesFor(call), { hasName: true });
  if (!typed.ok) return problemResponse(typed.error);
  const parsed = parseSchedule(call.id, typed.value.value, typed.value.written);
  if (!parsed.ok) return problemResponse(badSpec(parsed.error));
  const request = { schedule: scheduleToMessage(parsed.value), dryRun: query.value.dryRun };
  const answer = await callApi(call, SchedulesService.putSchedule, request);
  if (!answer.ok) return problemResponse(answer.error);
  const { nextAt, ...rest } = answer.value;
  return json({ ...rest, nextAt: nextAt === 0 ? null : new Date(nextAt).toISOString() });
}
