import { expect, test } from "bun:test";
import { overrideLimits } from "../../model/limits.ts";
import { RecordedSchedule } from "../../state/testing/recorded-schedule.ts";
import { minute, putNightly } from "../../state/testing/test-schedule.ts";
import { neededTimes } from "./needed-times.ts";

test("a run from before an edit of the times is still needed after its record was evicted", () => {
  using _ = overrideLimits({ runRecords: 1 });
  const cluster = new RecordedSchedule();
  cluster.pass(1);
  cluster.pass(5);
  cluster.run(putNightly({ when: { kind: "cron", cron: "* * * * *" }, startsAt: minute(6) }));

  const times = neededTimes(cluster.state, { ...cluster.schedule, needs: ["nightly"] }, minute(3));

  expect(times).toMatchObject([{ at: minute(1) }]);
});
