import type { Index, UnixMillis } from "../../model/ids.ts";
import { isFull, LIMITS } from "../../model/limits.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome, Rejection } from "../../state/command.ts";
import { rejectSecrets } from "../../state/jobs/submit-jobs.ts";
import type { LogCommand, WireMessage } from "../../state/log-command.ts";
import { parseEnum } from "../../state/parse-enum.ts";
import { type InProject, projectAfter } from "../../state/stored-project.ts";
import { type AlertRules, OVERLAPS } from "../model/schedule.ts";
import type { ScheduleOptions } from "../model/schedule-fields.ts";
import { whenFromWire, whenToWire } from "../model/schedule-message.ts";
import { groupOptions, optionsToWire, pickOptions } from "../model/schedule-options.ts";
import { hasTriggers, pickTriggers, triggersToWire } from "../model/triggers.ts";
import { noteScheduleChange } from "./alerts/watch-schedule.ts";
import { forgetNeededTimes } from "./blocked-runs.ts";
import { recordPut } from "./changes/record-change.ts";
import { passTurnOn } from "./delivery-turns.ts";
import { putWithTimes, rejectNeeds } from "./needs-graph.ts";
import { pauseFields } from "./pause-schedule.ts";
import { openHistory } from "./runs/history-lifetime.ts";
import { runAt } from "./runs/read-runs.ts";
import { recorded } from "./runs/record-firing.ts";
import { removedHistory } from "./runs/run-history.ts";
import { type MissedTimes, recordedCalendar } from "./runs/scheduled-run.ts";
import { SCHEDULE, type Schedule, type ScheduledJob, type ScheduleSpec } from "./schedule.ts";

/** Consecutive past times that an edit keeps from running. */
export type DroppedTimes = {
  readonly schedule: string;
  readonly at: UnixMillis;
  readonly until: UnixMillis;
  readonly count: number;
  readonly timezone: string;
};

export type PutSchedule = InProject & {
  readonly kind: "put-schedule";
  readonly name: string;
  readonly description?: string;
  readonly order: ScheduleSpec;
  readonly alert?: AlertRules;
  /** Null leaves it unchanged. */
  readonly paused: boolean | null;
  readonly nextAt: UnixMillis | null;
  readonly nextWall?: number | undefined;
  /** Set for an administrator, who may use every secret and replace any schedule. */
  readonly mayUseAll: boolean;
  /** As in `Schedule`; omitted without parameters. */
  readonly parameters?: string;
  readonly source?: string;
  /** Absent leaves it unchanged, and empty removes it. */
  readonly origin?: string | undefined;
  /** Replaces another user's schedule. The API has checked the caller's role. */
  readonly takeOver?: boolean;
  /** How far the time of the entry is ahead of the servers' clocks, which schedules follow. */
  readonly timeAheadMillis?: number;
  /** Of this schedule, and of those that inherit its times. */
  readonly dropped?: readonly DroppedTimes[];
  /** The revision from which the command has copied fields. It would revert any later change. */
  readonly revision?: Index;
};

export const PUT_SCHEDULE: LogCommand<PutSchedule, "putSchedule"> = {
  kind: "put-schedule",
  level: 3,
  encode: putToWire,
  decode: putFromWire,
  describe: ({ name }) => `set schedule ${name}`,
  apply: applyPutSchedule,
};

const NEVER_FIRED = {
  paused: false,
  waiting: [],
  running: [],
  history: [],
} as const;

/**
 * The caller becomes the owner, so the jobs that they define never run with another user's rights.
 */
function applyPutSchedule(applying: Applying, command: PutSchedule): Outcome {
  const { state, index, at, principal } = applying;
  const { name, order, nextAt, mayUseAll } = command;
  const known = state.records(SCHEDULE).get(name);
  const triggers = pickTriggers(order);
  const secrets = order.jobs.flatMap((job) => job.secrets);
  const rejection =
    rejectName(applying, command) ??
    rejectSecrets(applying, { secrets }, mayUseAll) ??
    rejectNeeds(state, { ...order, ...triggers, id: name, principal, mayUseAll });
  if (rejection !== null) return applying.reject(rejection);
  const clockAt = clockTime(applying, command);
  const before = known ?? {
    ...NEVER_FIRED,
    lastAt: createdAt(clockAt, order),
    createdIndex: createdIndexOf(applying, name),
  };
  const dropped = droppedWithCalendars(applying, command);
  const schedule: Schedule = {
    ...before,
    ...order,
    ...triggers,
    ...pickOptions(optionsOf(command), state.featureLevel),
    ...projectAfter(command, known),
    ...(command.origin !== undefined && { origin: command.origin || undefined }),
    ...newOwnership(applying, before),
    id: name,
    parameters: command.parameters ?? "",
    source: command.source ?? "",
    ...pauseFields(applying, before, { paused: command.paused ?? before.paused, clockAt }),
    principal,
    mayUseAll,
    nextAt,
    nextWall: command.nextWall,
    revision: index,
    updatedAt: at,
  };
  putWithTimes(applying, clockAt, schedule);
  recordPut(applying, known, schedule);
  openHistory(applying, { id: name, createdIndex: before.createdIndex });
  if (known === undefined) forgetNeededTimes(applying, name);
  for (const times of dropped) recordMissed(applying, times);
  noteScheduleChange(applying, name, known);
  passTurnOn(applying, schedule);
  return applying.done(known !== undefined);
}

/** A new name needs a free entry, and an existing one the right to replace its schedule. */
function rejectName(
  { state, principal }: Applying,
  { name, mayUseAll, takeOver, revision }: PutSchedule,
): Rejection | null {
  const schedules = state.records(SCHEDULE);
  const known = schedules.get(name);
  if (revision !== undefined && revision !== known?.revision)
    return { kind: "firing-outdated", name };
  if (known === undefined) {
    return isFull("schedules", schedules.size)
      ? { kind: "too-many-schedules", limit: LIMITS.schedules }
      : null;
  }
  const anyOwner = mayUseAll || takeOver === true;
  return mayAccess({ principal, anyOwner }, known) ? null : { kind: "not-your-schedule", name };
}

/** After a take-over, or if a schedule continues a removed one, it has runs that are not its own. */
function newOwnership(
  { index, principal }: Applying,
  before: Pick<Schedule, "createdIndex"> & Partial<Pick<Schedule, "principal">>,
): Pick<Schedule, "ownedSince"> {
  const isContinuous = before.principal === principal || before.createdIndex === index;
  return isContinuous ? {} : { ownedSince: index };
}

/** Call before the edit replaces the calendars. */
function droppedWithCalendars(
  { state }: Applying,
  { dropped = [] }: PutSchedule,
): readonly (DroppedTimes & MissedTimes)[] {
  return dropped.flatMap((times) => {
    const schedule = state.records(SCHEDULE).get(times.schedule);
    return schedule === undefined ? [] : { ...times, calendar: recordedCalendar(schedule) };
  });
}

/** `needs` follows the record, so no dependent run takes an earlier success for this time. */
function recordMissed(applying: Applying, times: DroppedTimes & MissedTimes): void {
  const { state } = applying;
  const { at: instant, until, count, timezone, calendar } = times;
  const schedule = state.records(SCHEDULE).get(times.schedule);
  if (schedule === undefined) return;
  // The leader may have decided the time since the command was planned.
  if (runAt(state, schedule, instant) !== undefined && instant <= schedule.lastAt) return;
  const missed = count > 1 ? { count, until, calendar } : undefined;
  const detail = "the times of the schedule were changed";
  const firing = { instant, outcome: "missed", detail, missed, drop: "edited" } as const;
  recorded(applying, { ...schedule, timezone }, firing);
  if (until > schedule.lastAt) applying.put(SCHEDULE, { ...schedule, lastAt: until });
}

export const optionsOf = ({ order, alert, description }: PutSchedule): ScheduleOptions =>
  pickOptions({ ...order, ...alert, description });

/** A schedule continues the runs of a removed one of its name, if it has that one's last owner. */
function createdIndexOf(applying: Applying, name: string): Index {
  const { state, principal, index } = applying;
  return removedHistory(state, name, principal)?.createdIndex ?? index;
}

/** Grace period for a one-time schedule whose time passes while the request is in flight. */
export const GRACE_MILLIS = 5_000;

/**
 * A schedule fires only for times after its creation. So a retried request that recreates a removed
 * schedule does not start anything twice.
 */
const createdAt = (at: UnixMillis, { when }: PutSchedule["order"]): UnixMillis =>
  (when.kind === "at" ? at - GRACE_MILLIS : at) as UnixMillis;

function clockTime({ at }: Applying, { timeAheadMillis = 0 }: PutSchedule): UnixMillis {
  return (at - timeAheadMillis) as UnixMillis;
}

type PutMessage = WireMessage<"putSchedule">;

// The generated type requires a Buffer, but encoding accepts any bytes, so they are not copied.
export const scheduledToWire = (job: ScheduledJob): PutMessage["jobs"][number] => ({
  name: job.name,
  spec: job.spec as Buffer,
  secrets: [...job.secrets],
});

function putToWire(command: PutSchedule): PutMessage {
  const { name, order, paused, nextAt, mayUseAll } = command;
  const { when, timezone, startsAt } = order;
  return {
    name,
    timezone,
    startsAt,
    mayUseAll,
    ...whenToWire(when),
    ...optionsToWire(optionsOf(command)),
    triggers: hasTriggers(order) ? triggersToWire(order) : undefined,
    jobs: order.jobs.map(scheduledToWire),
    parameters: command.parameters ?? "",
    source: command.source ?? "",
    takeOver: command.takeOver ?? false,
    project: command.project,
    origin: command.origin,
    revision: command.revision,
    timeAheadMillis: command.timeAheadMillis || undefined,
    dropped: [...(command.dropped ?? [])],
    paused: paused ?? undefined,
    nextAt: nextAt ?? undefined,
    nextWall: command.nextWall,
  };
}

function putFromWire(value: PutMessage): PutSchedule {
  const { name, timezone, jobs, mayUseAll } = value;
  const { run, ...grouped } = groupOptions(pickOptions(value));
  return {
    kind: "put-schedule",
    ...grouped,
    name,
    mayUseAll,
    ...(value.source !== "" && { parameters: value.parameters, source: value.source }),
    ...(value.project && { project: value.project }),
    ...(value.origin !== undefined && { origin: value.origin }),
    ...(value.revision !== undefined && { revision: value.revision as Index }),
    ...(value.timeAheadMillis && { timeAheadMillis: value.timeAheadMillis }),
    ...(value.nextWall && { nextWall: value.nextWall }),
    ...(value.takeOver && { takeOver: true }),
    ...(value.dropped.length > 0 && { dropped: value.dropped as DroppedTimes[] }),
    order: {
      timezone,
      ...run,
      jobs,
      ...(value.triggers && pickTriggers(value.triggers)),
      when: whenFromWire(value),
      startsAt: value.startsAt as UnixMillis,
      overlap: parseEnum(OVERLAPS, value.overlap),
    },
    paused: value.paused ?? null,
    nextAt: (value.nextAt ?? null) as UnixMillis | null,
  };
}
