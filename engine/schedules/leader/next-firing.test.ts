import { expect, test } from "bun:test";
import type { Index, UnixMillis } from "../../model/ids.ts";
import { LIMITS } from "../../model/limits.ts";
import { CATCH_UP_ALL } from "../model/schedule.ts";
import type { Schedule } from "../state/schedule.ts";
import { nextFiring } from "./next-firing.ts";

const at = (millis: number): UnixMillis => millis as UnixMillis;

const everySecond: Schedule = {
  id: "again",
  when: { kind: "every", everyMillis: 1_000 },
  timezone: "UTC",
  startsAt: at(0),
  overlap: "allow",
  catchUpMax: 1,
  jitterMillis: 0,
  jobs: [],
  paused: false,
  principal: "user/alice",
  mayUseAll: false,
  revision: 7 as Index,
  updatedAt: at(0),
  nextAt: at(3_000),
  lastAt: at(2_000),
  createdIndex: 0 as Index,
  parameters: "",
  source: "",
  description: "",
  noSuccessForMillis: 0,
  runningForMillis: 0,
  alertFailing: false,
  waiting: [],
  running: [],
  history: [],
};

test("of several due firings the latest starts, and the others are missed", () => {
  expect(nextFiring(everySecond, at(5_500), true)).toMatchObject({
    kind: "fire",
    starts: true,
    instant: at(5_000),
    nextAt: at(6_000),
    missedAt: at(3_000),
  });
});

test("a firing that was decided during a schedule update is neither due nor missed", () => {
  const changed = { ...everySecond, nextAt: at(2_000) };

  expect(nextFiring(changed, at(2_500), true)).toEqual({ kind: "wait", until: at(3_000) });
  expect(nextFiring(changed, at(3_500), true)).toMatchObject({
    instant: at(3_000),
    missedAt: null,
  });
});

test("catch_up: all starts with the oldest of any number of missed firings", () => {
  const all = { ...everySecond, catchUpMax: CATCH_UP_ALL };

  expect(nextFiring(all, at(5_000_000), true)).toMatchObject({ instant: 3_000, missedAt: null });
});

test("catch_up: all decides no more firings while the queue is full", () => {
  const waiting = Array.from({ length: LIMITS.waitingRuns }, (_, i) => at(i));
  const full = { ...everySecond, catchUpMax: CATCH_UP_ALL, waiting };

  expect(nextFiring(full, at(5_000_000), false)).toEqual({ kind: "wait", until: null });
});

test.each([
  [0, 5_200, false],
  [0, 4_800, true],
  [1, 5_200, true],
  [0, 3_600_000, true],
])(
  "with a catch-up of %i and a resume at %i, the time 5000 starts: %p",
  (catchUpMax, resumed, starts) => {
    const schedule = { ...everySecond, catchUpMax, watchedSince: at(resumed) };

    expect(nextFiring(schedule, at(5_500), true)).toMatchObject({ instant: at(5_000), starts });
  },
);
