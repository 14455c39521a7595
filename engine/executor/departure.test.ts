import { expect, test } from "bun:test";
import type { UnixMillis } from "../model/ids.ts";
import { Departure, type DepartureLimits } from "./departure.ts";

function createDeparture(limits: Partial<DepartureLimits>) {
  let now = 0;
  const clock = { monotonicMillis: () => now, now: () => 0 as UnixMillis };
  const departure = new Departure(clock, { idleExitMillis: null, lifetimeMillis: null, ...limits });
  const reviewAt = (millis: number, isBusy: boolean): number | undefined => {
    now = millis;
    departure.review(isBusy);
    return departure.leaveWithinMillis;
  };
  return { departure, reviewAt };
}

test("idle time counts from the first heartbeat or the last job, and the decision is final", () => {
  const { reviewAt } = createDeparture({ idleExitMillis: 1_000 });

  expect([reviewAt(5_000, false), reviewAt(9_000, true), reviewAt(9_999, false)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  expect([reviewAt(10_000, false), reviewAt(11_000, true)]).toEqual([3_600_000, 3_599_000]);
});

test("a busy worker starts to leave shortly before its lifetime ends, and stops its jobs then", () => {
  const { reviewAt } = createDeparture({ lifetimeMillis: 3_600_000 });

  const deadlines = [3_539_999, 3_540_000, 3_700_000].map((millis) => reviewAt(millis, true));

  expect(deadlines).toEqual([undefined, 60_000, 0]);
});

test("a signal brings the deadline forward, but never back", () => {
  const { departure, reviewAt } = createDeparture({ lifetimeMillis: 100_000 });
  reviewAt(90_000, true);

  departure.leave("signal", 60_000);
  expect(departure.leaveWithinMillis).toBe(10_000);
  departure.leave("signal", 2_000);
  expect(departure.leaveWithinMillis).toBe(2_000);
});
