import { beforeAll, describe, expect, test } from "bun:test";
import { RUNTIME_RULES, setZoneRules } from "../../lib/time/zone-rules.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timing, When } from "../model/schedule.ts";
import { lastInstants, nextInstants } from "./instants.ts";

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const timeOf = (text: string): UnixMillis => Date.parse(text) as UnixMillis;
const formatted = (at: number): string => new Date(at).toISOString().slice(0, 16);

const timing = (when: When, timezone = "UTC", startsAt = 0): Timing => ({
  when,
  timezone,
  startsAt: startsAt as UnixMillis,
});
const cron = (expression: string, timezone?: string): Timing =>
  timing({ kind: "cron", cron: expression }, timezone);

/** Zones that shift by an hour, by half an hour, at midnight, never, and backwards in spring. */
const ZONES = [
  ...["Europe/Paris", "Europe/London", "America/New_York", "America/Havana", "America/Santiago"],
  ...["Africa/Casablanca", "Asia/Beirut", "Asia/Kolkata", "Australia/Lord_Howe", "Pacific/Chatham"],
];

/** The local day and minute in a zone, according to Intl. */
function clockOf(timeZone: string): (at: number) => Reading {
  const format = new Intl.DateTimeFormat("sv", {
    timeZone,
    year: "numeric",
    month: "2-digit",
    day: "2-digit",
    hour: "2-digit",
    minute: "2-digit",
  });
  return (at) => {
    const [day = "", time = ""] = format.format(at).split(" ");
    const [hour = 0, minute = 0] = time.split(":").map(Number);
    return { at, day, minutes: hour * 60 + minute };
  };
}
type Reading = { readonly at: number; readonly day: string; readonly minutes: number };

/** The days of 2027 on which a zone's clocks change, each starting at local midnight. */
function changingDays(clock: (at: number) => Reading): readonly number[] {
  const days: number[] = [];
  const end = timeOf("2028-01-01T00:00Z");
  for (let at: number = timeOf("2027-01-01T00:00Z"); at < end; at += DAY) {
    if (clock(at).minutes === clock(at + DAY).minutes) continue;
    const changed = [...Array(24).keys()]
      .map((hour) => at + hour * HOUR)
      .find((one) => {
        return (clock(one + HOUR).minutes - clock(one).minutes + DAY / MINUTE) % (24 * 60) !== 60;
      });
    // Start from the previous noon, because midnight itself may be skipped.
    days.push((changed ?? at) - 18 * HOUR);
  }
  return days.length === 0 ? [timeOf("2027-03-28T00:00Z")] : days;
}

/** A reference implementation that reads the local time minute by minute. */
const WATCH_MINUTES = 36 * 60;

const within = (one: Timing, readings: readonly Reading[]): readonly string[] => {
  const [from = 0, to = 0] = [readings[0]?.at, readings.at(-1)?.at];
  const times: string[] = [];
  for (let [at] = nextInstants(one, (from - 1) as UnixMillis, 1); at !== undefined && at <= to;) {
    times.push(formatted(at));
    [at] = nextInstants(one, at, 1);
  }
  return times;
};

/** The first minute of each day that is not before `minutes`. */
function onceADay(readings: readonly Reading[], minutes: number): readonly string[] {
  const done = new Set<string>();
  return readings.flatMap(({ at, day, minutes: now }) => {
    if (now < minutes || done.has(day)) return [];
    done.add(day);
    return [formatted(at)];
  });
}

describe("when clocks change", () => {
  beforeAll(() => setZoneRules(() => RUNTIME_RULES));

  test.each(ZONES)("%s: schedules follow local time", (zone) => {
    const clock = clockOf(zone);
    for (const day of changingDays(clock)) {
      const readings = Array.from({ length: WATCH_MINUTES }, (_, i) => clock(day + i * MINUTE));
      const first = readings.find((one) => one.day !== readings[0]?.day)?.at ?? 0;
      const seen = readings.filter(({ at }) => at >= first);
      for (const hour of [0, 1, 2, 3]) {
        const times = within(cron(`20 ${hour} * * *`, zone), seen);
        expect(times).toEqual(onceADay(seen, hour * 60 + 20));
      }
      const always = readings
        .filter(({ minutes }) => minutes % 15 === 0)
        .map(({ at }) => formatted(at));
      expect(within(cron("*/15 * * * *", zone), readings)).toEqual(always);
      for (const one of ["*/15 * * * *", "20,40 0-3 * * *"].map((text) => cron(text, zone))) {
        const times = nextInstants(one, day as UnixMillis, 100);
        const last = times.slice(3).map((at) => lastInstants(one, at, 4));
        expect(last).toEqual(times.slice(3).map((_, i) => times.slice(i, i + 4).reverse()));
      }
    }
  });

  test("a schedule that names its hour runs once, whatever its minutes are", () => {
    const times = cron("*/30 2 * * *", "Europe/Paris");

    expect(nextInstants(times, timeOf("2026-10-24T12:00Z"), 3).map(formatted)).toEqual([
      "2026-10-25T00:00",
      "2026-10-25T00:30",
      "2026-10-26T01:00",
    ]);
    // Both times are skipped, so they become one instant at the end of the gap.
    expect(nextInstants(times, timeOf("2026-03-28T12:00Z"), 2).map(formatted)).toEqual([
      "2026-03-29T01:00",
      "2026-03-30T00:00",
    ]);
  });
});

describe("instants", () => {
  test.each([
    ["cron", cron("*/10 * * * *")],
    ["every", timing({ kind: "every", everyMillis: 10 * MINUTE })],
  ])("of %s are the same from both sides", (_, one) => {
    const from = timeOf("2026-12-24T04:00Z");

    const next = nextInstants(one, from, 5);
    const last = lastInstants(one, next[4] ?? from, 5);

    expect(next[0]).toBe((from + 10 * MINUTE) as UnixMillis);
    expect(last.toReversed()).toEqual([...next]);
    expect(lastInstants(one, ((next[4] ?? 0) - 1) as UnixMillis, 1)).toEqual(next.slice(3, 4));
  });

  test.each([
    ["L * *", ["05-31", "06-30", "07-31"]],
    ["LW * *", ["05-31", "06-30", "07-30"]],
    ["1W * *", ["05-03", "06-01", "07-01"]],
    ["15W * *", ["05-14", "06-15", "07-15"]],
    ["* * 1#2", ["05-10", "06-14", "07-12"]],
    ["* * 5L", ["05-28", "06-25", "07-30"]],
  ])("of the days %s are those of the manual", (days, dates) => {
    const times = dates.map((date) => timeOf(`2027-${date}T06:00Z`));

    expect(nextInstants(cron(`0 6 ${days}`), timeOf("2027-05-01T00:00Z"), 3)).toEqual(times);
    expect(lastInstants(cron(`0 6 ${days}`), timeOf("2027-08-01T00:00Z"), 3)).toEqual(
      times.toReversed(),
    );
  });

  test("of a list are those of its expressions, each once", () => {
    const list = cron("30 6 * * *; 0 15 * * *; 30 6,7 * * 5", "Asia/Tokyo");
    const times = ["24T15:00", "25T06:30", "25T07:30", "25T15:00", "26T06:30"].map((time) =>
      timeOf(`2026-12-${time}+09:00`),
    );

    expect(nextInstants(list, timeOf("2026-12-24T07:00+09:00"), 5)).toEqual(times);
    expect(lastInstants(list, timeOf("2026-12-26T07:00+09:00"), 5)).toEqual(times.toReversed());
  });

  test("of `every` start one interval after the schedule was created", () => {
    const start = timeOf("2026-12-24T04:00:07Z");
    const one = timing({ kind: "every", everyMillis: MINUTE }, "UTC", start);

    expect(nextInstants(one, start, 1)).toEqual([(start + MINUTE) as UnixMillis]);
    expect(lastInstants(one, start, 3)).toEqual([]);
  });

  test("of `at` occur once, and never for an impossible date", () => {
    const at = timeOf("2026-12-24T18:00Z");
    const once = timing({ kind: "at", at });

    expect(nextInstants(once, (at - 1) as UnixMillis, 3)).toEqual([at]);
    expect(nextInstants(once, at, 3)).toEqual([]);
    expect(nextInstants(cron("0 0 30 2 *"), at, 3)).toEqual([]);
  });
});
