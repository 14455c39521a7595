import type {
  Backfill,
  BackfillTime,
  RunEffect,
  Schedule,
  ScheduleFiring,
  WaitingRun,
} from "../../proto/gen/nl/v1/schedules.ts";
import { localDate } from "../lib/time/local-time.ts";
import { triggersToWire } from "../schedules/model-definition.ts";
import { remarkFields } from "./flow-record.ts";
import { knownTimes, timeOrNull } from "./job-record.ts";
import { renderedDigest, scheduleDefinition } from "./schedule-definition.ts";
import { optionsRecord } from "./schedule-options.ts";
import type {
  BackfillRecord,
  BackfillTimeRecord,
  FiringRecord,
  ScheduleRecord,
  SourceRecord,
  WaitingRunRecord,
} from "./schedule-schema.ts";

/** A schedule. Its jobs' specs are included only when a single schedule is requested. */
export function scheduleRecord(schedule: Schedule): ScheduleRecord {
  const { definition, backfill, carried } = schedule;
  const { description, ...options } = optionsRecord(definition);
  const record = {
    name: definition?.name ?? "",
    description,
    cron: definition?.cron || null,
    everyMillis: definition?.everyMillis || null,
    at: timeOrNull(definition?.at ?? 0),
    timezone: definition?.timezone ?? "",
    ...triggersToWire(definition?.triggers),
    ...options,
    paused: definition?.paused ?? false,
    ...knownTimes({ pausedAt: schedule.pausedAt, pausedUntil: schedule.pausedUntil }),
    by: schedule.principal,
    ...(definition?.project && { project: definition.project }),
    updatedAt: timeOrNull(schedule.updatedAt),
    nextAt: timeOrNull(schedule.nextAt),
    lastAt: timeOrNull(schedule.lastAt),
    lastSuccessAt: timeOrNull(schedule.lastSuccessAt),
    missedRuns: schedule.missedRuns,
    alerts: schedule.alerts.map(({ kind, since, detail }) => ({
      kind,
      since: new Date(since).toISOString(),
      detail,
    })),
    ...(schedule.state && { state: schedule.state }),
    ...(schedule.stateReason && { stateReason: schedule.stateReason }),
    waiting: schedule.waiting.map(timeOrNull),
    ...runFields(schedule),
  };
  return {
    ...record,
    definition: scheduleDefinition(record),
    history: schedule.history.map(firingRecord),
    ...(backfill && { backfill: backfillRecord(backfill) }),
    ...(carried && { carried: { value: carried.value, at: new Date(carried.at).toISOString() } }),
  };
}

function runFields({
  definition,
  parameters,
}: Schedule): Pick<ScheduleRecord, "parameters" | "jobs" | "source"> {
  const rendered = {
    parameters: parameters.map((one) => ({ ...one })),
    jobs: (definition?.jobs ?? []).map(({ name, spec }) => ({ name, spec: spec ?? null })),
  };
  if (!definition?.source) return rendered;
  // The server has validated the source.
  const source = JSON.parse(definition.source) as SourceRecord;
  return { ...rendered, source: { ...source, digest: renderedDigest(rendered) } };
}

export const firingRecord = (firing: ScheduleFiring): FiringRecord => ({
  at: new Date(firing.instant).toISOString(),
  outcome: firing.outcome,
  ...(firing.cause && { cause: firing.cause }),
  detail: firing.detail,
  jobs: firing.jobs.map(({ id, state }) => ({ id, state })),
  flowState: firing.flowState,
  ...(firing.flowId === undefined ? {} : { flow: firing.flowId }),
  ...(firing.idleMillis ? { idleMillis: firing.idleMillis } : {}),
  ...knownTimes({ startedAt: firing.startedAt, finishedAt: firing.finishedAt }),
  ...(firing.state && { state: firing.state }),
  ...(firing.timezone && {
    timezone: firing.timezone,
    date: localDate(firing.instant, firing.timezone),
  }),
  ...(firing.version && { version: firing.version }),
  ...(firing.retries && { retries: firing.retries }),
  ...runNotes(firing),
});

const runNotes = (firing: ScheduleFiring): Partial<FiringRecord> => ({
  ...(firing.failedStep && { failedStep: firing.failedStep }),
  ...(firing.outOfDate && { outOfDate: firing.outOfDate }),
  ...(firing.rerunId && { rerun: firing.rerunId }),
  ...(firing.replaced && { replaced: firing.replaced.runs }),
  ...(firing.missedAfter && { missedAfter: firing.missedAfter }),
  ...(firing.isRepaired && { repaired: true }),
  ...(firing.isExpired && { expired: true }),
  ...(firing.empty && { empty: true }),
  ...(firing.previousResult && { previousResult: firing.previousResult }),
  ...(firing.storedResult && { storedResult: firing.storedResult }),
  ...(firing.hasLostFiles && { filesDeleted: true }),
  ...(firing.hasOwnValues && { hasOwnValues: true }),
  ...remarkFields(firing),
});

export const backfillTimeRecord = (time: BackfillTime): BackfillTimeRecord => ({
  at: new Date(time.at).toISOString(),
  skip: time.skip,
  ...(time.isBeforeRecords && { beforeRecords: true }),
  ...(time.isUnknown && { unknown: true }),
  ...(time.outOfDate && { outOfDate: time.outOfDate }),
});

export const waitingRunRecord = ({ instant, ...run }: WaitingRun): WaitingRunRecord => ({
  at: new Date(instant).toISOString(),
  ...run,
});

export const backfillRecord = (backfill: Backfill): BackfillRecord => ({
  ...backfill,
  from: new Date(backfill.from).toISOString(),
  to: new Date(backfill.to).toISOString(),
});

export type { RunEffect };

/** The field is omitted if there are none. */
export const effectsField = (effects: readonly RunEffect[] = []) =>
  effects.length === 0 ? {} : { effects: effects.map(effectRecord) };

const effectRecord = ({ kind, schedule, instants, message }: RunEffect) => ({
  kind,
  schedule,
  times: instants.map((at) => new Date(at).toISOString()),
  message,
});
