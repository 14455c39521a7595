import { CronPattern } from "croner";
import { nextCronTime } from "../../calendar/cron-times.ts";
import { cronExpressions } from "../../lib/time/cron-list.ts";
import type { When } from "../model/schedule.ts";

const DAY_MILLIS = 86_400_000;
/** A fixed year, so that the answer for a definition never changes. */
const YEAR_START = Date.UTC(2029, 0, 1);
const YEAR_MILLIS = 365 * DAY_MILLIS;

/** Caches the counts, because each takes a search for every day of the year. */
const COUNTED_MAX = 1_024;
const counted = new Map<string, number>();

/** How often the times recur, without regard to time zones. 0 if they do not recur. */
export function timesPerYear(when: When): number {
  if (when.kind === "every") return YEAR_MILLIS / when.everyMillis;
  if (when.kind !== "cron") return 0;
  if (counted.size >= COUNTED_MAX) counted.clear();
  return cronExpressions(when.cron)
    .map((expression) => counted.getOrInsertComputed(expression, countTimes))
    .reduce((sum, count) => sum + count);
}

function countTimes(expression: string): number {
  const { minute, hour, pattern } = new CronPattern(expression, undefined, { mode: "5-part" });
  const perDay = minute.filter(Boolean).length * hour.filter(Boolean).length;
  const isDaily = pattern.split(/\s+/).slice(-3).join("") === "***";
  return perDay * (isDaily ? 365 : countDays(expression));
}

function countDays(expression: string): number {
  let count = 0;
  let at: number | null = nextCronTime(expression, "UTC", YEAR_START - 1);
  for (; at !== null && at < YEAR_START + YEAR_MILLIS; count++) {
    at = nextCronTime(expression, "UTC", at - (at % DAY_MILLIS) + DAY_MILLIS - 1);
  }
  return count;
}
