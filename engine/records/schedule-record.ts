import type { Backfill, Schedule, ScheduleFiring } from "../../proto/gen/nl/v1/schedules.ts";
import { triggersToWire } from "../model/triggers/triggers.ts";
import { knownTimes, timeOrNull } from "./job-record.ts";
import { scheduleDefinition } from "./schedule-definition.ts";
import type { BackfillRecord, FiringRecord, ScheduleRecord } from "./schedule-schema.ts";

/** A schedule. Its jobs' specs are included only when a single schedule is requested. */
export function scheduleRecord(schedule: Schedule): ScheduleRecord {
  const { definition } = schedule;
  const { name = "", description = "" } = definition ?? {};
  return {
    name,
    description,
    cron: definition?.cron || null,
    everyMillis: definition?.everyMillis || null,
    at: timeOrNull(definition?.at ?? 0),
    timezone: definition?.timezone ?? "",
    ...triggersToWire(definition?.triggers),
    overlap: definition?.overlap ?? "",
    catchUpMax: definition?.catchUpMax ?? 0,
    jitterMillis: definition?.jitterMillis ?? 0,
    noSuccessForMillis: definition?.noSuccessForMillis || null,
    runningForMillis: definition?.runningForMillis || null,
    alertFailing: definition?.alertFailing === true,
    paused: definition?.paused ?? false,
    by: schedule.principal,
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
    waiting: schedule.waiting.map(timeOrNull),
    parameters: schedule.parameters.map((one) => ({ ...one })),
    jobs: (definition?.jobs ?? []).map(({ name, spec }) => ({ name, spec: spec ?? null })),
    definition: scheduleDefinition(schedule),
    history: schedule.history.map(firingRecord),
    ...backfillOf(schedule),
  };
}

const backfillOf = ({ backfill }: Schedule) =>
  backfill === undefined ? {} : { backfill: backfillRecord(backfill) };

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
});

export const backfillRecord = (backfill: Backfill): BackfillRecord => ({
  ...backfill,
  from: new Date(backfill.from).toISOString(),
  to: new Date(backfill.to).toISOString(),
});
