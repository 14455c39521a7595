import { expect, test } from "bun:test";
import { Pace } from "./pace.ts";

test("the rate limiter passes the first bytes at once and spreads out the rest", () => {
  const pace = new Pace(1_000);

  const waits = [pace.take(100, 0), pace.take(100, 0), pace.take(50, 100), pace.take(50, 260)];

  expect(waits).toEqual([0, 100, 100, 0]);
});

test("the rate limiter accumulates no credit while idle", () => {
  const pace = new Pace(1_000);
  pace.take(100, 0);

  expect([pace.take(100, 60_000), pace.take(100, 60_000)]).toEqual([0, 100]);
});
