import { expect, test } from "bun:test";
import { periodFlags } from "./time-flags.ts";

const local = (day: number, hour: number): number => new Date(2026, 11, day, hour).getTime();

test.each([
  [9, "22:00", "06:00", local(23, 22), local(24, 6)],
  [2, "22:00", "06:00", local(23, 22), local(24, 6)],
  [11, "10:00", "12:00", local(24, 10), local(24, 12)],
  [9, "yesterday", "03:00", local(23, 0), local(24, 3)],
])("at %d o'clock, --since %s --until %s is the latest such period", (...row) => {
  const [hour, from, to, since, until] = row;
  const args = { since: from, until: to };

  expect(periodFlags(args, { now: () => local(24, hour) })).toEqual({ since, until });
});
