import { expect, test } from "bun:test";
import { localTime } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { bunTimers } from "../../node/bun-platform.ts";
import type { When } from "../model/schedule.ts";
import { backfillTimes } from "./backfill-times.ts";

const now = Date.parse("2026-12-25T12:00:00Z") as UnixMillis;
const timezone = "Europe/Paris";
const cron = (text: string): When => ({ kind: "cron", cron: text });

async function timesOf(when: When, from: string, to: string) {
  const timing = { when, timezone, startsAt: now };
  const found = await backfillTimes(timing, { from, to }, { now, timers: bunTimers() });
  return found.ok ? found.value.times.map((at) => localTime(at, timezone)) : found.error.message;
}

test("includes both dates, in the schedule's time zone", async () => {
  expect(await timesOf(cron("@daily"), "2026-03-29", "2026-03-30")).toEqual([
    "2026-03-29T00:00:00+01:00",
    "2026-03-30T00:00:00+02:00",
  ]);
  expect(await timesOf(cron("@hourly"), "2026-10-25", "2026-10-25")).toHaveLength(25);
});

test("a number of days is a whole date, whatever the time of day", async () => {
  expect(await timesOf(cron("0 2 * * *"), "7d", "yesterday")).toHaveLength(7);
  expect(await timesOf(cron("0 2,22 * * *"), "3d", "3d")).toHaveLength(2);
  expect(await timesOf(cron("0 2 * * *"), "48h", "now")).toHaveLength(2);
});

test("ends at the present", async () => {
  expect(await timesOf(cron("0 18 * * *"), "2026-12-24", "2027-01-31")).toHaveLength(1);
});

test("extends an interval to before the schedule was created", async () => {
  const every = { kind: "every", everyMillis: 3_600_000 } as const;

  expect(await timesOf(every, "2026-12-01 10:00", "2026-12-01T10:00:00Z")).toEqual([
    "2026-12-01T10:00:00+01:00",
    "2026-12-01T11:00:00+01:00",
  ]);
});

test.each([
  ["2026-02-30", "2026-03-01", 'from: "2026-02-30" is not a date'],
  ["2026-03-01", "last week", 'to: "last week" is not a date'],
  ["2026-03-02", "2026-03-01", "is after to"],
  ["2027-03-01", "2027-03-02", "no past times"],
  ["2026-03-01", "2026-03-01", "more than 10000"],
])("rejects the range from %s to %s", async (from, to, message) => {
  expect(await timesOf({ kind: "every", everyMillis: 1_000 }, from, to)).toContain(message);
});
