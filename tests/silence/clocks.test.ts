import { expect, test } from "bun:test";
import { pauseCluster, resumeCluster } from "../../engine/api/cluster/pause.ts";
import { FEATURE_LEVEL } from "../../engine/model/feature-level.ts";
import { pauseSchedule } from "../../engine/schedules/api/pause-schedule.ts";
import { ALICE } from "../lineage/api-cluster.ts";
import { LoadCluster, successOf } from "../lineage/loads/load-cluster.ts";
import { CARRY } from "../lineage/remarks/scripted-load.ts";
import { DAY, HOUR, MINUTE, START } from "./scenario.ts";

/** An hourly load on a machine whose clock is set to one time after another, also back. */
async function hourlyLoad(fields: object = { cron: "0 * * * *" }, createdHour = 0) {
  const hourOf = (at: number) => (at - START) / HOUR;
  /** The hours of `NL_PREVIOUS_AT` and of the run. */
  const ranges: number[][] = [];
  /** The carried results, each of which is the hour of its run. */
  const received: string[] = [];
  const load = { exitCode: 0, clockAt: START + createdHour * HOUR };
  const cluster = new LoadCluster({
    seed: 1,
    level: FEATURE_LEVEL,
    startAt: load.clockAt,
    settings: {},
    run({ at, env, carry }) {
      ranges.push(
        [Date.parse(env["NL_PREVIOUS_AT"] ?? "") || START, at].map(hourOf).map(Math.round),
      );
      received.push(env["NL_PREVIOUS_RESULT"] ?? "");
      return { exitCode: load.exitCode, ...(carry && { carriedResult: `${hourOf(at)}` }) };
    },
    listItems: () => [],
    onMessage: () => {},
  });
  Object.assign(cluster.context.replica, { clockTime: () => load.clockAt });
  await cluster.apply("load", { run: "true", ...fields });
  const setClock = (...hours: readonly number[]): void => {
    for (const hour of hours) {
      load.clockAt = START + hour * HOUR + 1_000;
      cluster.nl.wait(Math.max(MINUTE, load.clockAt - cluster.nl.now));
      cluster.settle();
    }
  };
  return { cluster, load, ranges, received, setClock };
}

test("after a correction, each time runs once, and the ranges leave no gap", async () => {
  const { cluster, ranges, setClock } = await hourlyLoad();

  setClock(1, 4, 1.5, 2, 3, 4, 5);

  expect(ranges.join(" ")).toBe("0,1 1,4 1,2 2,3 3,5");
  expect(cluster.runAt("load", START + 4 * HOUR)).toMatchObject({
    outcome: "skipped",
    detail: expect.stringContaining("while the clocks were ahead"),
  });
});

test("the success of an early run does not hide a later failure", async () => {
  const { cluster, load, setClock } = await hourlyLoad();
  setClock(1, 9, 1.5);

  load.exitCode = 1;
  setClock(2);

  expect((await cluster.get("load")).state).toBe("failed");
});

test("an interval that was created while the clock was ahead keeps its phase", async () => {
  const { ranges, setClock } = await hourlyLoad({ every: "1h" }, 8);

  setClock(0.5, 1, 2);

  expect(ranges.join(" ")).toBe("0,1 1,2");
});

test.each(["latest", "all"])(
  "a clock that is behind for a while repeats no time and loses no success, with catch_up %s",
  async (catchUp) => {
    const { cluster, ranges, setClock } = await hourlyLoad({
      cron: "0 * * * *",
      catch_up: catchUp,
    });

    setClock(1, 2, 3, 4, 1.5, 4.5, 5);

    expect(ranges.join(" ")).toBe("0,1 1,2 2,3 3,4 4,5");
    const states = [2, 3, 4].map((hour) => cluster.runAt("load", START + hour * HOUR)?.state);
    expect(states).toEqual(["completed", "completed", "completed"]);
  },
);

test("a clock that is years behind starts nothing, and raises stuck after a day", async () => {
  const { cluster, ranges, setClock } = await hourlyLoad();
  const longAgo = (-3_000 * DAY) / HOUR;

  setClock(1, longAgo);
  cluster.nl.wait(DAY + HOUR);
  setClock(longAgo + 25, longAgo + 26);

  expect(ranges).toEqual([[0, 1]]);
  expect(cluster.status("load").alerts).toMatchObject([
    { kind: "stuck", detail: expect.stringContaining("clocks were set back") },
  ]);
});

test.each([
  ["at the next time", "0 * * * *", [1, 4, 5, 1.5, 2, 3], ["", "1", "4", "1", "2"]],
  ["when its own time is skipped", "0 1,4,9 * * *", [1, 4, 1.5, 4, 9], ["", "1", "1"]],
  ["unless the clock was behind", "0 * * * *", [1, 2, 3, 1.5, 3.5, 4], ["", "1", "2", "3"]],
])("the cursor of an early run is taken back %s", async (_, cron, hours, expected) => {
  const { received, setClock } = await hourlyLoad({ ...CARRY, cron });

  setClock(...hours);

  expect(received).toEqual(expected);
});

test("a time that is missed after a resumption under a wrong clock is not paused", async () => {
  const { cluster, setClock } = await hourlyLoad({ cron: "0 12 * * *", catch_up: "none" });
  const pause = (paused: boolean) =>
    cluster.nl.apply({ kind: "pause-schedule", name: "load", paused, mayChangeAny: true });
  pause(true);
  setClock(20, 1);
  pause(false);

  setClock(2, 14);

  expect(cluster.status("load").alerts).toMatchObject([{ kind: "missed" }]);
});

test("a pause with an end starts no paused time while the cluster's time is ahead", async () => {
  const { cluster, ranges, setClock } = await hourlyLoad({ cron: "0 * * * *", catch_up: "all" });
  cluster.nl.wait(2 * HOUR);
  setClock(1);
  const pause = { name: "load", paused: true, until: START + 5.5 * HOUR };
  successOf(await pauseSchedule(cluster.context, ALICE, pause));

  setClock(5.6, 6);

  expect(ranges.map(([, hour]) => hour)).toEqual([1, 6]);
});

const MISSED = { alerts: ["missed"], detail: "it could not be started in time" };

test.each([
  ["after a pause of the cluster is reported", 2, 3, MISSED],
  ["after a pause of the cluster under the wrong clock is reported", 169, 3, MISSED],
  ["in a pause of the cluster is not", 14, 14, { alerts: [], detail: "the cluster was paused" }],
])(
  "with the cluster's time ahead, a time missed %s",
  async (_, resumedHour, nextHour, expected) => {
    const { cluster, setClock } = await hourlyLoad({ cron: "0 12 * * *", catch_up: "none" });
    cluster.nl.wait(7 * DAY);
    successOf(await pauseCluster(cluster.context, ALICE, { message: "" }));
    setClock(resumedHour);
    successOf(await resumeCluster(cluster.context, ALICE, {}));

    setClock(nextHour, 14.5);

    expect({
      alerts: cluster.status("load").alerts.map(({ kind }): string => kind),
      detail: cluster.runAt("load", START + 12 * HOUR)?.detail,
    }).toEqual(expected);
  },
);
