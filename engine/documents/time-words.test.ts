import { expect, test } from "bun:test";
import { expandTimeWords } from "./time-words.ts";

test.each([
  ["03:00", "latest", "2027-01-01 03:00:00"],
  ["3:00", "next", "2027-01-02 03:00:00"],
  ["22:15:30", "latest", "2026-12-31 22:15:30"],
  ["22:15", "next", "2027-01-01 22:15:00"],
  ["yesterday", "latest", "2026-12-31"],
  ["Yesterday 03:00", "next", "2026-12-31 03:00:00"],
  ["today 22:00", "latest", "2027-01-01 22:00:00"],
  ["25:00", "latest", "25:00"],
  ["2h", "latest", "2h"],
  ["", "latest", ""],
] as const)("at 09:00 on New Year's Day, %p (%s) is %p", (text, occurrence, expanded) => {
  expect(expandTimeWords(text, "2027-01-01T09:00:00Z", occurrence)).toBe(expanded);
});
