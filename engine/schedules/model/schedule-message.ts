import type { UnixMillis } from "../../model/ids.ts";
import { specToMessage } from "../../model/wire/spec-message.ts";
import type { ScheduleDefinition, When } from "./schedule.ts";
import { optionsToWire } from "./schedule-options.ts";
import type { ZonedFields } from "./schedule-zone.ts";
import { hasTriggers, triggersToWire } from "./triggers.ts";

/**
 * The wire form of a definition. It mirrors the generated message, which this layer cannot import.
 */
export function scheduleToMessage(schedule: ScheduleDefinition) {
  const { name, when, timezone, paused, jobs } = schedule;
  return {
    name,
    timezone,
    ...optionsToWire({ ...schedule, ...schedule.alert }),
    ...whenToWire(when),
    ...(hasTriggers(schedule) && { triggers: triggersToWire(schedule) }),
    paused: paused ?? undefined,
    project: schedule.project,
    source: schedule.source ?? "",
    jobs: jobs.map((job) => ({ name: job.name, spec: specToMessage(job.spec) })),
  };
}

/** Zero and empty mean unset: the times of a schedule are never zero. */
type WireWhen = { readonly cron: string; readonly everyMillis: number; readonly at: number };

export const whenToWire = (when: When): WireWhen => ({
  cron: when.kind === "cron" ? when.cron : "",
  everyMillis: when.kind === "every" ? when.everyMillis : 0,
  at: when.kind === "at" ? when.at : 0,
});

export function whenFromWire({ cron, everyMillis, at }: WireWhen): When {
  if (cron !== "") return { kind: "cron", cron };
  if (everyMillis > 0) return { kind: "every", everyMillis };
  return at === 0 ? { kind: "none" } : { kind: "at", at: at as UnixMillis };
}

type WireTimes = WireWhen &
  Pick<ZonedFields, "doneBy"> & {
    readonly timezone: string;
    readonly triggers?: Pick<ZonedFields, "needs" | "except"> | undefined;
  };

export function zonedFromWire(message: WireTimes): ZonedFields & { readonly timezone: string } {
  const { timezone, doneBy, triggers } = message;
  const { needs, except } = triggers ?? {};
  return { when: whenFromWire(message), timezone, doneBy, needs, except };
}
