import { describe, expect, test } from "bun:test";
import { stuckDetail } from "../../../engine/schedules/api/waiting-run.ts";
import { SCHEDULE_HEALTH } from "../../../engine/schedules/state/alerts/schedule-health.ts";
import { SCHEDULE, type Schedule } from "../../../engine/schedules/state/schedule.ts";
import { EditedCluster } from "./edited-cluster.ts";

const daily = (hours: number | string) => ({ cron: `0 ${hours} * * *` });
const REPORT = { ...daily(20), needs: ["load"] };

/** `report` runs at 20:00, and `index` at the times of `load`. */
async function pipeline(load: object = daily(18)): Promise<EditedCluster> {
  const nl = new EditedCluster();
  await nl.put("load", load);
  await nl.put("report", REPORT);
  await nl.put("index", { needs: ["load"] });
  return nl;
}

/** Both dependent runs of the 1st wait, and the fix is in. */
async function afterFailure(): Promise<EditedCluster> {
  const nl = await pipeline();
  nl.jobs = { load: "fail" };
  nl.until("02T00");
  nl.jobs = {};
  return nl;
}

describe("a change of times", () => {
  test.each([daily(16), { ...daily(18), timezone: "Europe/Athens" }])(
    "to %j, which has passed, gives no dependent run the data of yesterday",
    async (load) => {
      const nl = await pipeline();
      nl.until("02T17");

      const effects = await nl.put("load", load);
      nl.until("03T21");

      expect(nl.runs("report")).toEqual(["01T20 completed", "02T20 skipped", "03T20 completed"]);
      expect(nl.runs("load")).toEqual(["01T18 completed", "02T16 missed", "03T16 completed"]);
      expect(nl.runs("index")).toEqual(nl.runs("load"));
      expect(effects).toEqual(["dropped load 02T16", "stale report 02T20", "dropped index 02T16"]);
    },
  );

  test("loses nothing if the dropped date is backfilled", async () => {
    const nl = await pipeline();
    nl.until("02T17");
    await nl.put("load", daily(16));

    await nl.backfill("load", "today");
    nl.until("02T21");

    expect(nl.runs("report").at(-1)).toBe("02T20 completed");
  });

  test.each([
    [daily(18), daily(14), []],
    [daily(2), daily(3), []],
    [daily(2), daily(1), []],
    [daily(18), daily("*"), []],
    [daily(2), daily(14), ["repeated a 03T14"]],
    [daily(23), daily(1), ["dropped a 03T01"]],
    [daily("6,18"), daily("6,11"), ["dropped a 03T11"]],
    [{ cron: "45 * * * *" }, { cron: "15 * * * *" }, ["dropped a 03T12"]],
    [{ cron: "0 2 * * FRI" }, { cron: "0 2 * * TUE" }, ["dropped a 02T02"]],
    [{ cron: "0 2 25 * *" }, { cron: "0 2 2 * *" }, ["dropped a 02T02"]],
    [{ cron: "0 2 1 * *" }, { cron: "0 2 2 * *" }, []],
    [daily(18), { cron: "0 18 * * FRI" }, ["dropped a 03T18"]],
    [daily(18), { ...daily(18), except: ["2027-03-03"] }, ["dropped a 03T18"]],
    [{ ...daily(2), except: ["2027-03-03"] }, daily(2), ["owed a 03T02"]],
  ])("from %j to %j at noon on the 3rd has the effects %j", async (before, after, effects) => {
    const nl = new EditedCluster();
    await nl.put("a", before);
    nl.until("03T12");

    expect(await nl.put("a", after)).toEqual(effects);
  });

  test("names a dependent run that now comes first", async () => {
    const nl = await pipeline();

    expect(await nl.put("load", daily(22))).toEqual(["stale report 01T20"]);
  });

  test("names that run also if the new time first repeats the day", async () => {
    const nl = await pipeline();
    nl.until("01T19");

    expect(await nl.put("load", daily(22))).toContain("stale report 02T20");
  });

  test("keeps a dependent run skipped on an excepted date", async () => {
    const except = ["2027-03-02"];
    const nl = await pipeline({ ...daily(18), except });
    nl.until("02T19");

    await nl.put("load", { ...daily(17), except });
    nl.until("02T21");

    expect(nl.runs("report").at(-1)).toBe("02T20 skipped");
  });

  test("drops the times of a pause, and the runs that wait for them", async () => {
    const nl = await pipeline({ ...daily(18), paused: true });
    nl.until("03T00");

    const effects = await nl.put("load", daily(17));

    expect(nl.runs("load")).toEqual(["01T18 missed"]);
    expect(nl.runs("report")).toEqual(["01T20 skipped", "02T20 skipped"]);
    expect(effects).toEqual([
      "dropped load 01T18",
      "dropped report 01T20 02T20",
      "dropped index 01T18 02T18",
      "paused load",
    ]);
  });
});

test("resuming names the runs that catch up", async () => {
  const nl = await pipeline({ ...daily(18), paused: true });
  nl.until("03T00");

  const effects = await nl.put("load", { ...daily(18), paused: false });

  expect(effects).toEqual([
    "dropped load 01T18",
    "dropped report 01T20",
    "dropped index 01T18",
    "owed load 02T18",
  ]);
  expect(nl.runs("report")).toEqual(["01T20 skipped", "02T20 completed"]);
  expect(nl.runs("load")).toEqual(["01T18 missed", "02T18 completed"]);
});

test("resuming names a dependent that will follow a run within 12 hours", async () => {
  const load = { cron: "0 18,22 * * *", catch_up: "none" };
  const nl = await pipeline({ ...load, paused: true });
  nl.until("01T21");

  const effects = await nl.put("load", { ...load, paused: false });
  nl.until("01T23");

  expect(effects).toContain("held report 01T20");
  expect(nl.runs("report")).toEqual(["01T20 completed"]);
});

test("an edit names the runs that it leaves running", async () => {
  const nl = await pipeline({ ...daily(18), overlap: "queue" });
  nl.jobs = { load: "hang" };
  nl.until("02T19");

  const effects = await nl.put("load", { ...daily(18), overlap: "allow", run: "other" });

  expect(effects).toEqual(["running load 01T18"]);
  expect(nl.runs("load")).toEqual(["01T18 running", "02T18 waiting"]);
});

test("a schedule that returns does not pass an old success off as today's", async () => {
  const nl = await pipeline();
  nl.until("01T21");
  for (const name of ["index", "report", "load"]) {
    nl.apply({ kind: "remove-schedule", name, mayChangeAny: true });
  }
  nl.until("03T19");

  await nl.put("load", daily(18));
  await nl.put("report", REPORT);
  nl.until("03T21");

  expect(nl.runs("report").at(-1)).toBe("03T20 skipped");
});

describe("a waiting run", () => {
  test.each([
    ["report", daily(20), "01T20"],
    ["index", {}, "01T18"],
  ])("of %s outlasts a rename, until its date is backfilled", async (name, times, at) => {
    const nl = await afterFailure();
    await nl.put("orders", daily(19));

    const effects = await nl.put(name, { ...times, needs: ["orders"] });
    await nl.backfill("orders", "2027-02-28");
    nl.until("02T21");
    const before = nl.runs(name)[0];
    await nl.followRemedy(name);

    expect([before, nl.runs(name)[0]]).toEqual([`${at} waiting`, `${at} completed`]);
    expect(nl.runs("orders")).toContain("01T19 completed");
    expect(effects).toContain(`held ${name} ${at}`);
  });

  test("keeps waiting, and says why, if the date of the needed run is unknown", async () => {
    const nl = EditedCluster.upgraded("a needed run of an unknown date at level 8");

    await nl.backfill("load", "2027-03-02");

    expect(nl.runs("report")).toEqual(["01T20 waiting"]);
    const report = nl.state.records(SCHEDULE).get("report") as Schedule;
    expect(stuckDetail(nl.state, report)).toContain("its time zone is not on record");
    await nl.followRemedy("report");
    expect(nl.runs("report")).toEqual(["01T20 completed"]);
  });

  test("is released if its need is only removed", async () => {
    const nl = await afterFailure();

    expect(await nl.put("report", daily(20))).toEqual(["released report 01T20"]);
    expect(nl.runs("report")).toEqual(["01T20 completed"]);
  });

  test.each([daily(3), daily(22), { ...daily(18), timezone: "Asia/Tokyo" }, { every: "24h" }])(
    "is released by a backfill of its date after a change to %j",
    async (load) => {
      const nl = await afterFailure();
      await nl.put("load", load);
      await nl.backfill("load", "2027-02-28");
      const before = nl.runs("report");

      const effects = await nl.backfill("load", "2027-03-01");

      expect([...before, ...nl.runs("report")]).toEqual(["01T20 waiting", "01T20 completed"]);
      expect(nl.runs("index")[0]).toBe("01T18 completed");
      expect(effects).toEqual([]);
    },
  );

  test("is named by a backfill that cannot release it, and follows a rerun", async () => {
    const nl = await afterFailure();
    await nl.put("load", daily("3,9"));

    const effects = await nl.backfill("load", "2027-03-01");
    const remedy = nl.remedy("report");
    nl.rerunFailed();

    expect(remedy).toContain("nl rerun load --date 2027-03-01T18:00:00Z --failed");
    expect(effects).toEqual(["held report 01T20", "held index 01T18"]);
    expect(nl.runs("report")).toEqual(["01T20 completed"]);
  });
});

describe("with overlap: skip, a run", () => {
  const pause = (nl: EditedCluster, paused: boolean) =>
    nl.apply(paused ? { kind: "pause-cluster", message: "" } : { kind: "resume-cluster" });

  function finish(nl: EditedCluster, name: string): string[] {
    nl.jobs = {};
    nl.work();
    return nl.runs(name).map((run) => run.slice("01T18 ".length));
  }

  test.each([
    ["rerun", "load"],
    ["backfill", "load"],
    ["rerun", "report"],
  ])("waits behind the %s of another day, in %s", async (repair, name) => {
    const nl = await afterFailure();
    nl.jobs = { [name]: "hang" };

    if (repair === "rerun") nl.rerunFailed();
    else await nl.backfill("load", "2027-03-01");
    nl.until("03T21");

    expect(finish(nl, name)).toEqual(["completed", "completed", "completed"]);
  });

  test.each([["stay pending"], ["hang"]] as const)(
    "behind jobs that %s in a pause completes",
    async (behaviour) => {
      const nl = await pipeline();
      nl.jobs = { load: behaviour };
      nl.until("01T18");
      pause(nl, true);
      nl.until("02T19");

      pause(nl, false);
      nl.work();

      expect(finish(nl, "load")).toEqual(["completed", "completed"]);
    },
  );

  test("behind one that hangs after a pause fills no queue", async () => {
    const nl = await pipeline();
    nl.jobs = { load: "hang" };
    pause(nl, true);
    nl.until("02T17");

    pause(nl, false);
    nl.work();
    nl.until("03T21");

    expect(finish(nl, "load")).toEqual(["completed", "missed", "completed"]);
  });
});

describe("a weekly schedule that needs a daily one", () => {
  const weekdays = { cron: "0 7 * * 1-5" };
  const weekly = { cron: "0 6 * * 1", needs: ["load"] };

  test("is stuck if a holiday costs it the week", async () => {
    const nl = await pipeline({ ...weekdays, except: ["2027-03-05", "2027-03-08", "2027-03-09"] });
    nl.until("01T08");
    await nl.put("weekly", weekly);

    nl.until("09T08");

    const health = [...nl.state.records(SCHEDULE_HEALTH).values()];
    const alerts = health.flatMap(({ id, alerts }) => alerts.map(({ kind }) => `${id} ${kind}`));
    expect(nl.runs("weekly")).toEqual(["08T06 skipped"]);
    expect(alerts).toEqual(["weekly stuck"]);
  });
});
