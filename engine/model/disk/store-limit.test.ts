import { expect, test } from "bun:test";
import { isHeld, nextStoreLimit } from "./store-limit.ts";

test.each([
  ["is half of the available space", null, null, 10, 90, 50],
  ["is the setting while that is available", null, 100, 10, 90, 100],
  ["is the default once the setting is not available", 100, 100, 10, 80, 45],
  ["is above a large store after an upgrade", null, null, 80, 10, 88],
  ["stops above the store when another program fills the disk", 100, null, 80, -5, 88],
  ["leaves an empty store space for running jobs", 100, null, 0, -5, 5],
  ["does not let a small store take the rest of the available space", null, null, 10, 4, 11],
  ["does not rise with a store that outgrows it", 88, null, 100, -5, 88],
  ["never exceeds the setting", null, 70, 80, -20, 70],
])("the limit %s", (_, previous, setBytes, storedBytes, spareBytes, expected) => {
  expect(nextStoreLimit(previous, { setBytes, storedBytes, spareBytes, minFreeBytes: 50 })).toBe(
    expected,
  );
});

test("a limit is held while it is above half of the available space", () => {
  const reading = { setBytes: null, storedBytes: 10, spareBytes: 90, minFreeBytes: 50 };

  expect([50, 51].map((limitBytes) => isHeld(limitBytes, reading))).toEqual([false, true]);
});
