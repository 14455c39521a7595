import { expect, test } from "bun:test";
import { ok } from "../lib/result.ts";
import { parseInstant, parseTime } from "./parse-time.ts";

/** Friday, 09:00 on New Year's Day in Paris. */
const PARIS = { now: Date.parse("2027-01-01T09:00+01:00"), timezone: "Europe/Paris" };

test.each([
  ["now", "2027-01-01T09:00+01:00", "2027-01-01T09:00+01:00"],
  ["2h", "2027-01-01T07:00+01:00", "2027-01-01T11:00+01:00"],
  ["7d", "2026-12-25T09:00+01:00", "2027-01-08T09:00+01:00"],
  ["3:00", "2027-01-01T03:00+01:00", "2027-01-02T03:00+01:00"],
  ["09:00", "2027-01-01T09:00+01:00", "2027-01-02T09:00+01:00"],
  ["22:15:30", "2026-12-31T22:15:30+01:00", "2027-01-01T22:15:30+01:00"],
  ["Yesterday 03:00", "2026-12-31T03:00+01:00", "2026-12-31T03:00+01:00"],
  ["today 22:00", "2027-01-01T22:00+01:00", "2027-01-01T22:00+01:00"],
  ["monday", "2026-12-28T00:00+01:00", "2027-01-04T00:00+01:00"],
  ["Fri", "2027-01-01T00:00+01:00", "2027-01-01T00:00+01:00"],
  ["friday 22:00", "2026-12-25T22:00+01:00", "2027-01-01T22:00+01:00"],
  ["12-28", "2026-12-28T00:00+01:00", "2027-12-28T00:00+01:00"],
  ["07-14 06:00", "2026-07-14T06:00+02:00", "2027-07-14T06:00+02:00"],
  ["02-29", "2024-02-29T00:00+01:00", "2028-02-29T00:00+01:00"],
])("%p is %s in the past, and %s in the future", (text, past, future) => {
  expect(parseInstant(text, PARIS)).toEqual(ok(Date.parse(past)));
  expect(parseInstant(text, { ...PARIS, isFuture: true })).toEqual(ok(Date.parse(future)));
});

test.each([
  "2026-12-24 13:00",
  "2026-12-24T12:00Z",
  "2026-12-24T12:00:00.000Z",
  "2026-12-24T21:00+09:00",
  "2026-12-24T24:00+12:00",
  "2026-12-24 12:00 UTC",
  "2026-12-24 08:30 UTC-3:30",
  "2026-12-24 04:00 GMT−8",
])("%p is noon in UTC", (text) => {
  expect(parseInstant(text, PARIS)).toEqual(ok(Date.parse("2026-12-24T12:00Z")));
});

test("a date covers its whole day, however many hours it has", () => {
  const [from, next] = ["2026-10-25T00:00+02:00", "2026-10-26T00:00+01:00"].map(Date.parse);

  expect(parseTime("10-25", PARIS)).toMatchObject(ok({ from, to: Number(next) - 1, isDate: true }));
});

test("a number of days selects a whole date where a run is meant", () => {
  const time = parseTime("7d", { ...PARIS, prefersDate: true });

  expect(time).toMatchObject(ok({ text: "2026-12-25", isDate: true }));
});

test.each([
  ...["", "2", "24:00", "3:5", "yesterday03:00", "last week", "month", "constructor", "13-01"],
  ...["02-30", "2026-13-45", "2026-02-31", "12/24/2026", "2026-12-24T10:00+99:00", "2026-12-24Z"],
  ...["2026-02-30T24:00", "2026-12-24T24:01", "2026-12-24T25:00"],
])("%p is rejected", (text) => {
  expect(parseTime(text, PARIS).ok).toBe(false);
});
