import {
  type BackfillScheduleRequest,
  type BackfillScheduleResponse,
  type CancelBackfillResponse,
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
import { type SubmittedSpec, withDefaults } from "../../model/job-fields/spec-defaults.ts";
import type { ScheduleDefinition } from "../../model/schedule.ts";
import { scheduleToMessage } from "../../model/wire/schedule-message.ts";
import type { UnaryCalls } from "../unary-calls.ts";
import { levelOfJobs, requireLevel } from "./require-level.ts";

/** The feature level that introduced backfills. */
const BACKFILL_LEVEL = 5;

type Answer<T> = Promise<Result<T, NlError>>;

/** The feature level of alert rules, parameters and `takeOver`. */
const PIPELINES_LEVEL = 5;

/** What a client program passes: it may have been written before the newer job fields existed. */
type SubmittedSchedule = Omit<ScheduleDefinition, "jobs"> & {
  readonly jobs: readonly { readonly name: string; readonly spec: SubmittedSpec }[];
};

export interface ScheduleCalls {
  /** Creates or updates a schedule. `dryRun` only reports what would change. */
  putSchedule(
    schedule: SubmittedSchedule,
    dryRun: boolean,
    options?: {
      /** Replaces another user's schedule and makes the caller its owner. */
      readonly takeOver?: boolean;
    },
  ): Answer<PutScheduleResponse>;
  listSchedules(): Answer<ListSchedulesResponse>;
  /** Includes the next `nextCount` run times after `after` (Unix milliseconds; 0 means now). */
  getSchedule(
    name: string,
    next?: { readonly nextCount: number; readonly after: number },
  ): Answer<GetScheduleResponse>;
  /** Includes the latest `limit` runs (at most 1,000) for times before `before`; 0 means any time. */
  getScheduleHistory(
    name: string,
    page: { readonly limit: number; readonly before: number },
  ): Answer<GetScheduleResponse>;
  /** Runs a range of past times. `backfillId` makes it idempotent; `getSchedule` has the progress. */
  backfillSchedule(request: BackfillScheduleRequest): Answer<BackfillScheduleResponse>;
  /** Stops a backfill and cancels its unfinished runs. */
  cancelBackfill(name: string): Answer<CancelBackfillResponse>;
  removeSchedule(name: string): Answer<{ readonly index: number }>;
  pauseSchedule(name: string, paused: boolean): Answer<PauseScheduleResponse>;
  /** Runs a schedule now. Its first job gets `jobId`, which makes the call idempotent. */
  runSchedule(
    name: string,
    jobId: JobId,
    parameters?: Readonly<Record<string, string>>,
  ): Answer<RunScheduleResponse>;
}

export const scheduleCalls = (calls: UnaryCalls): ScheduleCalls => ({
  putSchedule: async (submitted, dryRun, { takeOver = false } = {}) => {
    const jobs = submitted.jobs.map((job) => ({ ...job, spec: withDefaults(job.spec) }));
    const schedule = { ...submitted, jobs };
    const isNewer = takeOver || schedule.source !== undefined || schedule.alert !== undefined;
    const level = isNewer ? PIPELINES_LEVEL : 0;
    const tooOld = await requireLevel(calls, Math.max(level, levelOfJobs(schedule.jobs)));
    if (tooOld !== null) return err(tooOld);
    const request = { schedule: scheduleToMessage(schedule), dryRun, takeOver };
    return calls.call(SchedulesService.putSchedule, request);
  },
  listSchedules: () => calls.call(SchedulesService.listSchedules, {}),
  getSchedule: (name, next = { nextCount: 0, after: 0 }) =>
    calls.call(SchedulesService.getSchedule, { name, ...next }),
  getScheduleHistory: (name, { limit: historyLimit, before: historyBefore }) => {
    const request = { name, nextCount: 0, after: 0, historyLimit, historyBefore };
    return calls.call(SchedulesService.getSchedule, request);
  },
  backfillSchedule: async (request) => {
    const tooOld = await requireLevel(calls, BACKFILL_LEVEL);
    return tooOld === null ? calls.call(SchedulesService.backfillSchedule, request) : err(tooOld);
  },
  cancelBackfill: (name) => calls.call(SchedulesService.cancelBackfill, { name }),
  removeSchedule: (name) => calls.call(SchedulesService.removeSchedule, { name }),
  pauseSchedule: (name, paused) => calls.call(SchedulesService.pauseSchedule, { name, paused }),
  runSchedule: async (name, jobId, parameters = {}) => {
    const level = Object.keys(parameters).length > 0 ? PIPELINES_LEVEL : 0;
    const tooOld = await requireLevel(calls, level);
    if (tooOld !== null) return err(tooOld);
    return calls.call(SchedulesService.runSchedule, { name, jobId, parameters: { ...parameters } });
  },
});
