import type * as wire from "../../../proto/gen/nl/v1/command.ts";
import type { PutSchedule as PutMessage } from "../../../proto/gen/nl/v1/schedule_command.ts";
import { unreachable } from "../../lib/assert.ts";
import type { Index, JobId, UnixMillis } from "../../model/ids.ts";
import { OVERLAPS, type When } from "../../model/schedule.ts";
import { parseEnum } from "../parse-enum.ts";
import type { ScheduleCommand } from "./schedule-command.ts";

type ScheduleKind = Extract<
  NonNullable<wire.Command["kind"]>,
  { $case: "putSchedule" | "removeSchedule" | "pauseSchedule" | "fireSchedule" }
>;
type PutSchedule = Extract<ScheduleCommand, { kind: "put-schedule" }>;

const CAUSES = ["due", "waiting", "asked"] as const;

export function scheduleToWire(body: ScheduleCommand): ScheduleKind {
  switch (body.kind) {
    case "put-schedule":
      return { $case: "putSchedule", value: putToWire(body) };
    case "remove-schedule": {
      const { kind: _, ...value } = body;
      return { $case: "removeSchedule", value };
    }
    case "pause-schedule": {
      const { kind: _, ...value } = body;
      return { $case: "pauseSchedule", value };
    }
    case "fire-schedule": {
      const { kind: _, jobIds, nextAt, missedAt, ...rest } = body;
      const times = { nextAt: nextAt ?? undefined, missedAt: missedAt ?? undefined };
      return { $case: "fireSchedule", value: { ...rest, ...times, jobIds: [...jobIds] } };
    }
    default:
      return unreachable(body);
  }
}

export function scheduleFromWire(kind: ScheduleKind): ScheduleCommand {
  switch (kind.$case) {
    case "putSchedule":
      return putFromWire(kind.value);
    case "removeSchedule":
      return { kind: "remove-schedule", ...kind.value };
    case "pauseSchedule":
      return { kind: "pause-schedule", ...kind.value };
    case "fireSchedule": {
      const { name, cause, mayChangeAny, flowId } = kind.value;
      return {
        kind: "fire-schedule",
        name,
        mayChangeAny,
        flowId,
        cause: parseEnum(CAUSES, cause),
        revision: kind.value.revision as Index,
        instant: kind.value.instant as UnixMillis,
        nextAt: timeOf(kind.value.nextAt),
        missedAt: timeOf(kind.value.missedAt),
        jobIds: kind.value.jobIds as JobId[],
      };
    }
    default:
      return unreachable(kind);
  }
}

const timeOf = (at: number | undefined): UnixMillis | null =>
  at === undefined ? null : (at as UnixMillis);

function putToWire({ name, order, paused, nextAt, mayUseAll }: PutSchedule): PutMessage {
  const { when, timezone, startsAt, overlap, catchUpMax, jitterMillis } = order;
  return {
    name,
    timezone,
    startsAt,
    overlap,
    catchUpMax,
    jitterMillis,
    mayUseAll,
    ...whenToWire(when),
    // The generated type says Buffer; writing needs no more than bytes, so they are not copied.
    jobs: order.jobs.map((job) => ({
      name: job.name,
      spec: job.spec as Buffer,
      secrets: [...job.secrets],
    })),
    paused: paused ?? undefined,
    nextAt: nextAt ?? undefined,
  };
}

function putFromWire(value: PutMessage): PutSchedule {
  const { name, timezone, catchUpMax, jitterMillis, jobs, mayUseAll } = value;
  return {
    kind: "put-schedule",
    name,
    mayUseAll,
    order: {
      timezone,
      catchUpMax,
      jitterMillis,
      jobs,
      when: whenFromWire(value),
      startsAt: value.startsAt as UnixMillis,
      overlap: parseEnum(OVERLAPS, value.overlap),
    },
    paused: value.paused ?? null,
    nextAt: timeOf(value.nextAt),
  };
}

type WireWhen = Pick<PutMessage, "cron" | "everyMillis" | "at">;

export const whenToWire = (when: When): WireWhen => ({
  cron: when.kind === "cron" ? when.cron : "",
  everyMillis: when.kind === "every" ? when.everyMillis : 0,
  at: when.kind === "at" ? when.at : 0,
});

export function whenFromWire({ cron, everyMillis, at }: WireWhen): When {
  if (cron !== "") return { kind: "cron", cron };
  return everyMillis > 0 ? { kind: "every", everyMillis } : { kind: "at", at: at as UnixMillis };
}
