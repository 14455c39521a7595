import { expect, test } from "bun:test";
import { minute, TestSchedule } from "../../state/testing/test-schedule.ts";
import { scheduleHistory } from "./schedule-history.ts";

/** 60 scheduled times. The even ones were skipped. */
function longHistory(): TestSchedule {
  const cluster = new TestSchedule();
  for (let number = 1; number < 60; number += 2) {
    cluster.fire(number);
    cluster.fire(number + 1);
    cluster.exit(number);
  }
  return cluster;
}

const ALL = { limit: 1_000, before: Number.POSITIVE_INFINITY };

test("lists every run that started or was skipped", () => {
  const { state, schedule } = longHistory();

  const history = scheduleHistory(state, schedule, ALL);

  expect(history.map(({ outcome }) => outcome)).toEqual(
    Array(30).fill(["started", "skipped"]).flat(),
  );
});

test("returns the page before a time, also with a run whose jobs are deleted", () => {
  const cluster = longHistory();

  cluster.collect(3);

  const page = scheduleHistory(cluster.state, cluster.schedule, { limit: 3, before: minute(6) });
  expect(page.map(({ instant }) => instant)).toEqual([3, 4, 5].map(minute));
});
