import { expect, test } from "bun:test";
import { PauseWatch } from "./pause-watch.ts";

test("detects a possible pause when another clock advanced without the boot clock", () => {
  const readings = { hardware: 1_700_000_000_000, boot: 90_000 };
  const pauses = new PauseWatch([() => readings.hardware, () => null]);
  const after = (boot: number, hardware: number): boolean => {
    readings.boot += boot;
    readings.hardware += hardware;
    return pauses.check(readings.boot);
  };

  expect(after(0, 0)).toBe(false);
  expect(after(60_000, 61_000)).toBe(false);
  expect(after(10, 60_000)).toBe(true);
  expect(after(1_000, 1_000)).toBe(false);
});
