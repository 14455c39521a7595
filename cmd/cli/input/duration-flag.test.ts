import { expect, test } from "bun:test";
import { givenDuration } from "./duration-flag.ts";

test("--deadline 0 means immediately, not the one-hour default of a request with 0", () => {
  expect(givenDuration("deadline", "0")).toBe(1);
  expect(givenDuration("deadline", "1h30m")).toBe(5_400_000);
});
