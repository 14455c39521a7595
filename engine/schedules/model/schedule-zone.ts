import { cronExpressions } from "../../lib/time/cron-list.ts";
import { SCHEDULE_DEFAULTS, type When } from "./schedule.ts";

/** The fields of a schedule that a time zone can apply to. */
export type ZonedFields = {
  readonly when: When;
  readonly needs?: readonly string[] | undefined;
  readonly except?: readonly string[] | undefined;
  readonly doneBy?: string | undefined;
};

const ONLY_MINUTES = /^(?:@hourly|\S+(?:\s+(?:[*?]|\*\/1)){4})$/i;

/** False for a schedule that inherits its times, and with them its zone. */
export const takesZone = ({ when, needs = [] }: ZonedFields): boolean =>
  when.kind !== "none" || needs.length === 0;

/** Whether a schedule names a time of day or a date. */
export function namesLocalTimes(schedule: ZonedFields): boolean {
  const { when, except = [], doneBy } = schedule;
  if (!takesZone(schedule)) return false;
  if (when.kind === "at" || except.length > 0 || doneBy !== undefined) return true;
  return when.kind === "cron" && !cronExpressions(when.cron).every((one) => ONLY_MINUTES.test(one));
}

/**
 * The zone that a stored schedule keeps if its new definition names none. Nobody has chosen the UTC
 * of a schedule that had no local times, so its first ones count as those of a new schedule.
 */
export function keptZone(
  stored: (ZonedFields & { readonly timezone: string }) | undefined,
  wanted: ZonedFields,
): string | undefined {
  if (stored?.timezone !== SCHEDULE_DEFAULTS.timezone) return stored?.timezone;
  return !namesLocalTimes(stored) && namesLocalTimes(wanted) ? undefined : stored.timezone;
}
