import { expect, test } from "bun:test";
import { ok } from "../lib/result.ts";
import { parseDate, parseSince } from "./since.ts";

const NOW = Date.parse("2026-12-24T12:00:00Z");

test("a time is so long ago, or a date, with this machine's zone where it names none", () => {
  expect(parseSince("2h", NOW)).toEqual(ok(NOW - 7_200_000));
  expect(parseSince("2026-12-24T10:00:00Z", NOW)).toEqual(ok(NOW - 7_200_000));
  expect(parseSince("2026-12-23", NOW)).toEqual(ok(new Date(2026, 11, 23).getTime()));
});

test("what is no time is refused, not read as the beginning of all times", () => {
  for (const text of ["", "2", "yesterday", "2026-13-45", "2026-02-31", "12/24/2026"]) {
    expect(parseSince(text, NOW)).toMatchObject({ ok: false });
  }
});

test("a date by the clock of another place is the same everywhere", () => {
  expect(parseDate("2026-12-24 12:00", "Z")).toBe(NOW);
  expect(parseDate("2026-12-24T13:00+01:00", "Z")).toBe(NOW);
  expect(parseDate("5", "Z")).toBeNull();
});
