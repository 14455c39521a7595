import { expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import { overrideLimits } from "../../model/limits.ts";
import { RecordedSchedule } from "../../state/testing/recorded-schedule.ts";
import { minute, putNightly } from "../../state/testing/test-schedule.ts";
import { dateOfRun, findRun, mayBeAmbiguous } from "./find-run.ts";
import { scheduleHistory } from "./schedule-history.ts";

/** The minute of 00:16:40 UTC on a day of January 1980. */
const day = (number: number): number => (3_651 + number) * 1_440;

const find = ({ state, schedule }: RecordedSchedule, date: string) =>
  findRun(state, schedule, { date, now: minute(day(20)) });

const failure = (code: string, text: string) => ({
  error: { code, message: expect.stringContaining(text) },
});

test("a date selects the run that was given it, also after a change of zone", () => {
  const cluster = new RecordedSchedule({ overlap: "allow" });
  for (const number of [1, 2]) cluster.fire(day(number));

  cluster.run(putNightly({ timezone: "America/New_York" }));

  expect(find(cluster, "1980-01-01")).toEqual(ok(minute(day(1))));
  expect(find(cluster, "1979-12-31 19:16")).toEqual(ok(minute(day(1))));
  expect(find(cluster, "1979-12-31")).toMatchObject(failure("not_found", "no stored run"));
  expect(dateOfRun(cluster.state, cluster.schedule, minute(day(2)))).toBe("1980-01-02");
});

test("a run without jobs reports its result, and no other run takes its date", () => {
  using _ = overrideLimits({ runRecords: 3 });
  const cluster = new RecordedSchedule();

  for (const number of [1, 2, 3]) cluster.pass(day(number), 1);
  cluster.fire(day(3) + 1);

  expect(find(cluster, "1980-01-01")).toMatchObject(failure("not_found", "have expired"));
  expect(find(cluster, "1980-01-02")).toMatchObject(failure("expired", "(result: failed)"));
  expect(find(cluster, "1980-01-03")).toMatchObject(failure("ambiguous_id", "2 runs"));
});

test("a date that has lost the record of one run is marked, but not a time or a later date", () => {
  using _ = overrideLimits({ runRecords: 2 });
  const cluster = new RecordedSchedule({ overlap: "allow" });
  const isMarked = (date: string) =>
    mayBeAmbiguous(cluster.state, cluster.schedule, { date, now: minute(day(20)) });

  cluster.pass(day(1), 1);
  for (const number of [day(1) + 1, day(2)]) cluster.fire(number);

  expect(find(cluster, "1980-01-01")).toEqual(ok(minute(day(1) + 1)));
  expect(["1980-01-01", "1980-01-01 00:17", "1980-01-02", "last", ""].filter(isMarked)).toEqual([
    "1980-01-01",
  ]);
});

test("missed days keep their count when the first is backfilled", () => {
  const cluster = new RecordedSchedule();
  const { id: name, revision } = cluster.schedule;
  const times = { missedAt: minute(day(1)), missedCount: 7, instant: minute(day(7)), nextAt: null };
  cluster.run({
    kind: "fire-schedule",
    name,
    revision,
    cause: "due",
    ...times,
    jobIds: [],
    flowId: "",
    mayChangeAny: false,
  });
  const first = () =>
    scheduleHistory(cluster.state, cluster.schedule, { limit: 9, before: Infinity })[0];
  const before = first();

  for (const number of [1, 2]) cluster.backfill(day(number), number);

  expect(before).toMatchObject({
    outcome: "missed",
    missedAfter: 6,
    detail: "it could not be started in time",
  });
  expect(first()).toMatchObject({ state: "completed", missedAfter: 5 });
  expect(find(cluster, "1980-01-07")).toMatchObject(failure("not_found", "missed 7 times"));
});
