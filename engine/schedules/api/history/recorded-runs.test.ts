import { expect, test } from "bun:test";
import { history } from "../../../api/history/job-history.ts";
import { RecordedSchedule } from "../../../state/testing/recorded-schedule.ts";

function countsOf({ state }: RecordedSchedule) {
  const work = history(state, { name: "nightly", limit: 0, since: 0, until: Number.MAX_VALUE });
  for (;;) {
    const { done, value } = work.next();
    if (done) return value.jobs.map(({ completed, failed }) => ({ completed, failed }));
  }
}

test.each([[[1, 9, 2]], [[9, 2, 1]]])(
  "a repaired run of one job counts once, while the jobs %j are deleted",
  (order) => {
    const cluster = new RecordedSchedule();
    for (const number of [1, 2]) {
      cluster.fire(number);
      cluster.exit(number, 1);
    }
    cluster.backfill(1, 9);

    expect(countsOf(cluster)).toEqual([{ completed: 1, failed: 1 }]);
    for (const number of order) {
      cluster.collect(number);
      expect(countsOf(cluster)).toEqual([{ completed: 1, failed: 1 }]);
    }
  },
);
