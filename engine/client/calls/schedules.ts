import {
  type GetScheduleResponse,
  type ListSchedulesResponse,
  type PauseScheduleResponse,
  type PutScheduleResponse,
  type RunScheduleResponse,
  SchedulesService,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { err, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import type { ScheduleDefinition } from "../../model/schedule.ts";
import { ALERT_RULES_LEVEL } from "../../model/schedule.ts";
import { scheduleToMessage } from "../../model/wire/schedule-message.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { levelOfJobs, requireLevel } from "./require-level.ts";

type Answer<T> = Promise<Result<T, NlError>>;

export interface ScheduleCalls {
  /** Creates or updates a schedule. `dryRun` only reports what would change. */
  putSchedule(schedule: ScheduleDefinition, dryRun: boolean): Answer<PutScheduleResponse>;
  listSchedules(): Answer<ListSchedulesResponse>;
  /** Includes the next `nextCount` run times after `after` (Unix milliseconds; 0 means now). */
  getSchedule(
    name: string,
    next?: { readonly nextCount: number; readonly after: number },
  ): Answer<GetScheduleResponse>;
  removeSchedule(name: string): Answer<{ readonly index: number }>;
  pauseSchedule(name: string, paused: boolean): Answer<PauseScheduleResponse>;
  /** Runs a schedule now. Its first job gets `jobId`, which makes the call idempotent. */
  runSchedule(name: string, jobId: JobId): Answer<RunScheduleResponse>;
}

export const scheduleCalls = (calls: UnaryCalls): ScheduleCalls => ({
  putSchedule: async (schedule, dryRun) => {
    const level = schedule.alert === undefined ? 0 : ALERT_RULES_LEVEL;
    const tooOld = await requireLevel(calls, Math.max(level, levelOfJobs(schedule.jobs)));
    if (tooOld !== null) return err(tooOld);
    const request = { schedule: scheduleToMessage(schedule), dryRun };
    return calls.call(SchedulesService.putSchedule, request);
  },
  listSchedules: () => calls.call(SchedulesService.listSchedules, {}),
  getSchedule: (name, next = { nextCount: 0, after: 0 }) =>
    calls.call(SchedulesService.getSchedule, { name, ...next }),
  removeSchedule: (name) => calls.call(SchedulesService.removeSchedule, { name }),
  pauseSchedule: (name, paused) => calls.call(SchedulesService.pauseSchedule, { name, paused }),
  runSchedule: (name, jobId) => calls.call(SchedulesService.runSchedule, { name, jobId }),
});
