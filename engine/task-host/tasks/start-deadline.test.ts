import { afterEach, expect, jest, test } from "bun:test";
import { StartDeadline } from "./start-deadline.ts";

afterEach(() => jest.useRealTimers());

test("a start reports its unpacking, and times out only when that stops", () => {
  jest.useFakeTimers();
  const events: string[] = [];
  const deadline = new StartDeadline({
    timeoutMillis: 1_000,
    jobTimeoutMillis: 500,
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

test("the job's timeout begins with the pull of its image", () => {
  jest.useFakeTimers();
  const endings: unknown[] = [];
  const deadline = new StartDeadline({
    timeoutMillis: 60_000,
    jobTimeoutMillis: 5_000,
    onTimeout: (ending) => endings.push(ending),
    onProgress: () => undefined,
  });
  jest.advanceTimersByTime(10_000);

  deadline.notePull();
  jest.advanceTimersByTime(4_000);
  expect([endings.length, deadline.sincePullMillis]).toEqual([0, 4_000]);
  jest.advanceTimersByTime(2_000);

  expect(endings).toEqual([{ end: "timeout", detail: "still pulling its image after 5 s" }]);
  deadline.cancel();
});
