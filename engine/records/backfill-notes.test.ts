import { expect, test } from "bun:test";
import { backfillNotes } from "./backfill-notes.ts";

const day = (number: number) => ({
  at: new Date(Date.UTC(2024, 2, number)).toISOString(),
  skip: false,
});

test("names the days that are older than the records or unknown, and many as a range", () => {
  const old = Array.from({ length: 9 }, (_, i) => ({ ...day(i + 1), beforeRecords: true }));

  const notes = backfillNotes([...old, { ...day(10), unknown: true }, day(11)], "UTC");

  expect(notes).toEqual([
    expect.stringMatching(/older than .*: 9 days from 2024-03-01 to 2024-03-09$/),
    expect.stringMatching(/unknown.*: 2024-03-10$/),
  ]);
});
