import { expect, test } from "bun:test";
import { pollDelayMillis } from "./poll-delay.ts";

test("polls fall on multiples of their period, whenever they started", () => {
  for (const now of [0, 1, 499, 500, 501, 999, 1_000.25, 86_400_123.5]) {
    expect((now + pollDelayMillis(now, 1_000)) % 1_000).toBe(0);
  }
});

test("a slightly early or late timer does not shift a poll by a period", () => {
  expect(pollDelayMillis(1_999.5, 1_000)).toBe(1_000.5);
  expect(pollDelayMillis(2_000, 1_000)).toBe(1_000);
  expect(pollDelayMillis(2_003, 1_000)).toBe(997);
});

test("the first poll comes after 0.5 to 1.5 periods", () => {
  for (let now = 0; now < 2_000; now += 7) {
    expect(pollDelayMillis(now, 1_000)).toBeGreaterThanOrEqual(500);
    expect(pollDelayMillis(now, 1_000)).toBeLessThanOrEqual(1_500);
  }
});
