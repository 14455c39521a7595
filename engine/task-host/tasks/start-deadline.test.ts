import { afterEach, expect, jest, test } from "bun:test";
import { StartDeadline } from "./start-deadline.ts";

afterEach(() => jest.useRealTimers());

test("a start reports its unpacking, and times out only when that stops", () => {
  jest.useFakeTimers();
  const events: string[] = [];
  const deadline = new StartDeadline({
    timeoutMillis: 1_000,
    onTimeout: () => events.push("timeout"),
    onProgress: (detail) => events.push(detail),
  });

  for (let step = 0; step < 8; step++) {
    jest.advanceTimersByTime(500);
    deadline.noteUnpacked(1024 ** 3);
  }
  jest.advanceTimersByTime(2_000);

  expect(events).toEqual([expect.stringMatching(/^unpacking its files: 6/), "timeout"]);
});
