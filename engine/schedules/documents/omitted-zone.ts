import { instantOf } from "../../calendar/periods.ts";
import { mapping } from "../../documents/flows/each-job.ts";
import { offsetName } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { nextInstants } from "../calendar/instants.ts";
import { SCHEDULE_DEFAULTS, type ScheduleDefinition } from "../model/schedule.ts";
import { namesLocalTimes, takesZone } from "../model/schedule-zone.ts";

/** A schedule that names no zone, as read in UTC. */
export type Unzoned = {
  readonly schedule: ScheduleDefinition;
  /** The text of its field `at`. */
  readonly at: unknown;
};

const QUARTER_MILLIS = 91 * 86_400_000;
const UTC = SCHEDULE_DEFAULTS.timezone;

/** Whether `schedule` was read in UTC only because its document names no zone. */
export const lacksZone = (document: unknown, schedule: ScheduleDefinition): boolean =>
  mapping(document)["timezone"] === undefined && schedule.timezone === UTC && takesZone(schedule);

/** Whether it names a time of day or a date, and no offset with it. */
export function dependsOnZone({ schedule, at }: Unzoned): boolean {
  const { when, alert } = schedule;
  const hasOffset =
    when.kind === "at" && instantOf(String(at), "Asia/Tokyo") === instantOf(String(at), UTC);
  return !hasOffset && namesLocalTimes({ ...schedule, ...alert });
}

/** Whether it would run at other times in `zone`, which is null if it is unknown. */
export function hasOtherTimes(unzoned: Unzoned, zone: string | null, now: number): boolean {
  if (zone === null) return dependsOnZone(unzoned);
  const quarters = [0, 1, 2, 3].map((quarter) => now + quarter * QUARTER_MILLIS);
  if (quarters.every((at) => offsetName(at, zone) === UTC)) return false;
  const { when } = unzoned.schedule;
  if (when.kind !== "cron" || dependsOnZone(unzoned)) return dependsOnZone(unzoned);
  // In a zone such as India's, even the full hours are others.
  const startsAt = now as UnixMillis;
  const next = (timezone: string) => nextInstants({ when, timezone, startsAt }, startsAt, 60);
  return !Bun.deepEquals(next(zone), next(UTC));
}
