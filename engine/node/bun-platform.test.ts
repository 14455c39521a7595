import { expect, test } from "bun:test";
import { bunClock } from "./bun-platform.ts";

const HOUR = 3_600_000;

/** A machine's three clocks, and the clock that nl derives from them. */
function start() {
  const readings = { wall: 1_700_000_000_000, process: 40, boot: 90_000 };
  const clock = bunClock({
    wallMillis: () => readings.wall,
    processMillis: () => readings.process,
    bootMillis: () => readings.boot,
  });
  return { readings, clock, before: clock.monotonicMillis() };
}

test("time spent in suspend is counted as soon as the machine resumes", () => {
  const { readings, clock, before } = start();

  readings.wall += 8 * HOUR;
  readings.boot += 8 * HOUR;

  expect(clock.monotonicMillis() - before).toBe(8 * HOUR);
});

test("setting the wall clock changes no other clock", () => {
  const { readings, clock, before } = start();

  for (const jump of [HOUR, -2 * HOUR]) {
    readings.wall += jump;
    expect(clock.monotonicMillis()).toBe(before);
  }
});
