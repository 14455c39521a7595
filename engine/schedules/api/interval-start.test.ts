import { expect, test } from "bun:test";
import type { UnixMillis } from "../../model/ids.ts";
import type { Timing } from "../model/schedule.ts";
import { intervalStart } from "./interval-start.ts";

const every = (everyMillis: number, startsAt: number): Timing => ({
  when: { kind: "every", everyMillis },
  timezone: "UTC",
  startsAt: startsAt as UnixMillis,
});

test.each<[string, readonly Timing[], number]>([
  ["now if it is alone", [], 100_007],
  ["with one that was just created", [every(60_000, 100_002)], 100_002],
  ["with an older one of the same interval", [every(60_000, 3), every(15_000, 1)], 90_001],
  ["with the longest of other intervals", [every(1_000, 1), every(60_000, 3)], 90_003],
  ["at the last time of a shorter interval", [every(1_000, 1)], 100_001],
])("an interval starts %s", (_, together, expected) => {
  expect<number>(intervalStart(15_000, together, 100_007 as UnixMillis)).toBe(expected);
});
