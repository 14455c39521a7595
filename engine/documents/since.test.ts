import { expect, test } from "bun:test";
import { ok } from "../lib/result.ts";
import { parseDate, parseSince } from "./since.ts";

const NOW = Date.parse("2026-12-24T12:00:00Z");

test("a time is a duration before now, or a date that defaults to the local time zone", () => {
  expect(parseSince("2h", NOW)).toEqual(ok(NOW - 7_200_000));
  expect(parseSince("2026-12-24T10:00:00Z", NOW)).toEqual(ok(NOW - 7_200_000));
  expect(parseSince("2026-12-23", NOW)).toEqual(ok(new Date(2026, 11, 23).getTime()));
});

test("an invalid time is rejected, not read as the epoch", () => {
  for (const text of [
    "",
    "2",
    "24:00",
    "3:5",
    "yesterday03:00",
    "last week",
    "2026-13-45",
    "2026-02-31",
    "12/24/2026",
  ]) {
    expect(parseSince(text, NOW)).toMatchObject({ ok: false });
  }
});

test("a date with an explicit zone is the same everywhere", () => {
  expect(parseDate("2026-12-24 12:00", "Z")).toBe(NOW);
  expect(parseDate("2026-12-24T13:00+01:00", "Z")).toBe(NOW);
  expect(parseDate("5", "Z")).toBeNull();
});
