import { expect, test } from "bun:test";
import { givenDuration } from "./duration-flag.ts";

test("--deadline 0 asks for no time, not for the hour that a request of 0 gets", () => {
  expect(givenDuration("deadline", "0")).toBe(1);
  expect(givenDuration("deadline", "1h30m")).toBe(5_400_000);
});
