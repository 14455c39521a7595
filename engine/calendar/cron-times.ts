import { Cron } from "croner";
import type { UnixMillis } from "../model/ids.ts";

/** Null is UTC without the time zone database, which is much faster. */
type Zone = string | null;

/** Caches parsed expressions, because parsing costs as much as finding a time. */
const READ_MAX = 1_024;
const read = new Map<string, Cron>();

/** Caches results, because every poll and list needs that of each schedule that has not run yet. */
const FOUND_MAX = 4_096;
const found = new Map<string, UnixMillis | null>();

const MINUTES = 60;
const HOURS = 24;

/** The next time after `after`; null if there is none. */
export const nextCronTime = (cron: string, timezone: Zone, after: UnixMillis): UnixMillis | null =>
  nextTime(`${timezone} ${cron}`, () => cronOf(cron, timezone), after);

/** The same for the expression of one date. It is not kept: a parsed expression takes 80 kB. */
export const nextDateTime = (cron: string, timezone: Zone, after: UnixMillis): UnixMillis | null =>
  nextTime(`${timezone} ${cron}`, () => parseCron(cron, timezone), after);

function nextTime(key: string, parse: () => Cron, after: UnixMillis): UnixMillis | null {
  if (found.size >= FOUND_MAX) found.clear();
  return found.getOrInsertComputed(`${key} ${after}`, () => {
    const next = parse().nextRun(new Date(after));
    return next === null ? null : (next.getTime() as UnixMillis);
  });
}

/** The last times up to and including `until`, newest first. */
export const lastCronTimes = (
  { cron, timezone }: { readonly cron: string; readonly timezone: Zone },
  until: UnixMillis,
  count: number,
): readonly UnixMillis[] =>
  cronOf(cron, timezone)
    // croner excludes the given second, so start one later. That may return one time too many.
    .previousRuns(count + 1, new Date(until + 1_000))
    .map((date) => date.getTime() as UnixMillis)
    .filter((at) => at <= until)
    .slice(0, count);

function cronOf(cron: string, timezone: Zone): Cron {
  const key = `${timezone} ${cron}`;
  const known = read.get(key);
  if (known !== undefined) return known;
  if (read.size >= READ_MAX) read.clear();
  return read.getOrInsert(key, parseCron(cron, timezone));
}

const parseCron = (cron: string, timezone: Zone): Cron =>
  new Cron(withFixedHours(cron), {
    mode: "5-part",
    ...(timezone === null ? { utcOffset: 0 } : { timezone }),
    fixedTimeRule: "no-wildcard",
  });

/**
 * croner fires steps, like `*`, in both passes of a repeated hour. A user who names hours expects
 * each to fire once, so steps are expanded into lists unless the hour is `*`.
 */
function withFixedHours(cron: string): string {
  const [minute = "", hour = "", ...days] = cron.trim().split(/\s+/);
  if (cron.startsWith("@") || hour === "*") return cron;
  return [spelt(minute, MINUTES), spelt(hour, HOURS), ...days].join(" ");
}

/** `0-30/10,45` → `0,10,20,30,45` */
const spelt = (field: string, count: number): string =>
  field
    .split(",")
    .map((part) => {
      const [, range = "", step = "1"] = /^(\*|\d+-\d+)(?:\/(\d+))?$/.exec(part) ?? [];
      if (range === "") return part;
      const [from = 0, to = count - 1] = range === "*" ? [] : range.split("-").map(Number);
      const values: number[] = [];
      for (let value = from; value <= to; value += Number(step)) values.push(value);
      return values.join(",");
    })
    .join(",");
