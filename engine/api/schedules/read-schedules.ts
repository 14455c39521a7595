import type {
  GetScheduleRequest,
  GetScheduleResponse,
  ListSchedulesRequest,
  ListSchedulesResponse,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { nextInstants } from "../../calendar/instants.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { HISTORY_PAGE_MAX } from "../../model/schedule.ts";
import { unknownSchedule } from "../../state/schedules/rejection.ts";
import { SCHEDULE } from "../../state/schedules/schedule.ts";
import { maySeeValues } from "../jobs/redact-job.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readView } from "../pipeline/read.ts";
import { scheduleHistory } from "./schedule-history.ts";
import { scheduleMessage } from "./schedule-message.ts";

const NEXT_MAX = 1_000;
const HISTORY_DEFAULT = 20;

export async function listSchedules(
  context: ApiContext,
  caller: Caller,
  _request: ListSchedulesRequest,
): Promise<Result<ListSchedulesResponse, NlError>> {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const schedules = [...view.records(SCHEDULE).values()]
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((schedule) => scheduleMessage(schedule, view, "names"));
  return ok({ schedules, index: view.appliedIndex });
}

export async function getSchedule(
  context: ApiContext,
  caller: Caller,
  { name, nextCount, after, historyLimit, historyBefore }: GetScheduleRequest,
): Promise<Result<GetScheduleResponse, NlError>> {
  const reading = await readView(context, caller, false);
  if (!reading.ok) return reading;
  const { view } = reading.value;
  const schedule = view.records(SCHEDULE).get(name);
  if (schedule === undefined) return err(unknownSchedule(name));
  const from = (after || context.platform.clock.now()) as UnixMillis;
  const next = nextCount === 0 ? [] : nextInstants(schedule, from, Math.min(nextCount, NEXT_MAX));
  const detail = maySeeValues(caller, schedule) ? "all" : "hidden";
  const history = scheduleHistory(view, schedule, {
    limit: Math.min(historyLimit || HISTORY_DEFAULT, HISTORY_PAGE_MAX),
    before: historyBefore || Number.POSITIVE_INFINITY,
  });
  const message = { ...scheduleMessage(schedule, view, detail), history };
  return ok({ schedule: message, next: [...next], index: view.appliedIndex });
}
