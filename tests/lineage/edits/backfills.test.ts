import { describe, expect, test } from "bun:test";
import { localDate } from "../../../engine/lib/time/local-time.ts";
import { EditedCluster } from "./edited-cluster.ts";

const daily = (hours: number | string) => ({ cron: `0 ${hours} * * *` });
const TOKYO = { ...daily(1), timezone: "Asia/Tokyo" };
const day = (number: number): string => `2027-02-${number}`;

/** The days of the month that the jobs of a schedule have seen, in the order of their start. */
const daysSeen = (nl: EditedCluster, name = "load"): number[] =>
  [...nl.state.jobs.values()].flatMap(({ scheduled: run }) =>
    run?.schedule === name ? Number(localDate(run.at, run.timezone).slice(8)) : [],
  );

/** The 11th and the 12th have succeeded before the edit. */
async function edited(before: object, after: object): Promise<EditedCluster> {
  const nl = new EditedCluster();
  await nl.put("load", before);
  await nl.backfill("load", day(11), { to: day(12) });
  await nl.put("load", after);
  return nl;
}

describe("after a change of times, a backfill", () => {
  test.each([
    [daily(2), daily(3), [11, 12, 10, 13], ["skipped load 11T03 12T03"]],
    [daily("2,14"), daily("3,14"), [11, 11, 12, 12, 10, 10, 13, 13], ["skipped load 11T03 12T03"]],
    [daily(16), TOKYO, [11, 12, 10, 13], ["skipped load 10T16 11T16", "replaced load 12T16"]],
    [TOKYO, daily(16), [11, 12, 10, 13], ["replaced load 10T16", "skipped load 11T16 12T16"]],
  ])("from %j to %j runs only the missing dates, once", async (before, after, days, effects) => {
    const nl = await edited(before, after);

    const named = await nl.backfill("load", day(10), { to: day(13) });
    await nl.backfill("load", day(10), { to: day(13) });

    expect(daysSeen(nl)).toEqual(days);
    expect(named).toEqual(effects);
  });

  test("names a date that has fewer successes than times, and runs it", async () => {
    const nl = await edited(daily(2), daily("3,14"));

    expect(await nl.backfill("load", day(11))).toEqual(["repeated load 11T03 11T14"]);
    expect(daysSeen(nl)).toEqual([11, 12, 11, 11]);
  });

  test("does not take one of the present times for another", async () => {
    const nl = await edited(daily(2), daily("2,14"));

    expect(await nl.backfill("load", `${day(11)} 14:00`)).toEqual([]);
    expect(daysSeen(nl)).toEqual([11, 12, 11]);
  });

  test("runs a date on which one of the former times has failed", async () => {
    const nl = await edited(daily(2), daily("2,14"));
    nl.jobs = { load: "fail" };
    await nl.backfill("load", day(11));
    await nl.put("load", daily(20));

    expect(await nl.backfill("load", day(11))).toEqual(["repeated load 11T20"]);
  });

  test("repeats no hour that has moved to another date", async () => {
    const nl = await edited(daily("*"), { ...daily("*"), timezone: "Asia/Tokyo" });

    expect(await nl.backfill("load", day(13))).toEqual([]);
    expect(daysSeen(nl)).toHaveLength(48 + 15);
  });

  test("runs the time that a dependent run waits for", async () => {
    const nl = new EditedCluster();
    await nl.put("other", daily(1));
    await nl.put("load", daily(2));
    await nl.put("report", { ...daily(20), needs: ["other"] });
    nl.jobs = { other: "fail" };
    nl.until("01T21");
    await nl.put("load", daily(3));
    await nl.put("report", { ...daily(20), needs: ["load"] });

    expect(await nl.followRemedy("report")).toEqual(["repeated load 01T03"]);
    expect(nl.runs("report")).toEqual(["01T20 completed"]);
  });
});

test.each([{}, daily(20)])(
  "a day that was backfilled without its need runs again after the repair, with %j",
  async (times) => {
    const nl = await edited(daily(20), daily(20));
    await nl.put("report", { ...times, needs: ["load"] });
    const report = () => nl.backfill("report", day(12), { to: day(13) });
    nl.jobs = { load: "fail" };
    await nl.backfill("load", day(13));

    await expect(report()).rejects.toThrow(/load, which has not succeeded for 2027-02-13\S+$/);
    const first = await nl.backfill("report", day(12), { to: day(13), ignoreNeeds: true });
    nl.jobs = {};
    await nl.backfill("load", day(13));
    const [second, third] = [await report(), await report()];
    await nl.backfill("load", day(12), { rerun: true });

    expect([first, second, third]).toEqual([[], ["repeated report 13T20"], []]);
    expect(await report()).toEqual(["skipped report 12T20"]);
    expect(daysSeen(nl, "report")).toEqual([12, 13, 13]);
  },
);

test("a parallel backfill in one directory starts its runs together", async () => {
  const nl = new EditedCluster();
  await nl.put("load", { ...daily(2), here: "/srv/sales" });
  nl.jobs = { load: "stay pending" };

  expect(await nl.backfill("load", day(11), { to: day(12), maxParallel: 2 })).toEqual([]);
  expect(daysSeen(nl)).toEqual([11, 12]);
});

test("a backfill of the days before the first cursor names the one that starts without", async () => {
  const load = { ...daily(2), carry: true, result: { from: "stdout" } };
  const nl = await edited(load, load);

  expect(await nl.backfill("load", "2027-02-08", { to: day(13) })).toEqual(["carried load 08T02"]);
});

test("a backfill names the waiting run that it releases with the work of another date", async () => {
  const nl = new EditedCluster();
  await nl.put("load", daily(16));
  await nl.put("report", { ...daily(20), needs: ["load"] });
  nl.jobs = { load: "fail" };
  nl.until("01T21");
  await nl.put("load", TOKYO);

  expect(await nl.backfill("load", "2027-03-02")).toEqual(["released report 01T20"]);
});

test("a poll's success of the day before does not meet the need of a backfill", async () => {
  const poll = { ...daily(2), empty_on_exit: 99 };
  const nl = await edited(poll, poll);
  await nl.put("report", { needs: ["load"] });

  await expect(nl.backfill("report", day(12), { to: day(13) })).rejects.toThrow(/for \S+-13\S+$/);
});

test("after a change of zone, a need is met by the run of its date, not of its instant", async () => {
  const nl = await edited(daily(16), TOKYO);
  await nl.put("report", { needs: ["load"] });

  await expect(nl.backfill("report", day(12), { to: day(13) })).rejects.toThrow(/for \S+-13\S+$/);
});

test("a removal names the first time that a backfill has not started", async () => {
  const nl = await edited(daily(2), daily(2));
  nl.jobs = { load: "hang" };
  await nl.backfill("load", day(13), { to: day(16) });

  expect(await nl.remove("load")).toContain("dropped load 14T02");
});
