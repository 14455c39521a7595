import { expect, test } from "bun:test";
import { LIMITS } from "../../engine/model/limits.ts";
import { pauseSchedule } from "../../engine/schedules/api/pause-schedule.ts";
import { SCHEDULE } from "../../engine/schedules/state/schedule.ts";
import { job } from "../../engine/state/testing/test-cluster.ts";
import { EVERY_INTERVAL, Laptop, time } from "../lineage/absences/laptop.ts";
import { ALICE } from "../lineage/api-cluster.ts";
import { successOf } from "../lineage/loads/load-cluster.ts";
import { liveThrough } from "./properties.ts";
import { DAY, type Disturbance, HOUR, type Plan, START } from "./scenario.ts";

/** Which times start after an absence, a pause or a manual run. */

const at = (day: number, hour: number): number => START + day * DAY + hour * HOUR;

const daily = (name: string, hour: number, fields: Partial<Plan>): Plan => ({
  name,
  calendar: { minutes: [0], hours: [hour] },
  work: () => ({ millis: HOUR / 6 }),
  ...fields,
});

/** The node is away for the times of days 1 to 3. Returns the days whose reports have started. */
async function reportsAfter(kind: Disturbance["kind"], report: Partial<Plan>, failedDay = -1) {
  const work = (time: number) => ({
    millis: HOUR / 6,
    exitCode: Number(time === at(failedDay, 2)),
  });
  const { lines, nl } = await liveThrough({
    plans: [
      daily("load", 2, { catchUp: "all", work }),
      daily("report", 6, { need: "load", ...report }),
    ],
    disturbances: [{ kind, from: at(1, 1), until: at(3, 12) }],
    end: at(3, 20),
  });
  const dayOf = (one: { readonly at: number }): number => Math.floor((one.at - START) / DAY);
  return {
    started: lines.filter(({ schedule }) => schedule === "report").map(dayOf),
    waiting: (nl.state.index(SCHEDULE).dependents("load")[0]?.blocked ?? []).map(dayOf),
  };
}

test.each([
  ["drain", { catchUp: "latest" }, [0, 3]],
  ["lost", { catchUp: "latest" }, [0, 3]],
  ["lost", { catchUp: "none" }, [0]],
  ["lost", { catchUp: "all" }, [0, 1, 2, 3]],
  ["lost", { catchUp: "latest", overlap: "queue" }, [0, 1, 2, 3]],
  ["full", { catchUp: "latest", overlap: "allow" }, [0, 1, 2, 3]],
] as const)("after a %s node, a dependent with %j starts days %j", async (kind, fields, days) => {
  expect(await reportsAfter(kind, fields)).toEqual({ started: [...days], waiting: [] });
});

test("after a lost node, a run whose need has failed keeps waiting", async () => {
  expect(await reportsAfter("lost", {}, 1)).toEqual({ started: [0, 3], waiting: [1] });
});

test("a repair starts the run that an absence had held up, whatever catch_up is", async () => {
  let isRepaired = false;
  const work = (time: number) => ({
    millis: 0,
    exitCode: Number(time === at(1, 2) && !isRepaired),
  });
  const site = await liveThrough({
    plans: [
      daily("load", 2, { catchUp: "all", work }),
      daily("report", 6, { need: "load", catchUp: "none" }),
    ],
    disturbances: [{ kind: "drain", from: at(1, 1), until: at(1, 12) }],
    end: at(2, 12),
  });
  const failed = site.lines.find(({ exitCode }) => exitCode === 1) ?? expect.unreachable();
  const spec = site.nl.state.jobs.get(failed.jobId)?.spec.bytes ?? expect.unreachable();
  isRepaired = true;

  site.nl.apply({ kind: "submit-jobs", jobs: [{ jobId: job(99), spec, rerunOf: failed.jobId }] });
  site.live([at(2, 13)], at(2, 14));

  expect(site.lines.at(-1)).toMatchObject({ schedule: "report", at: at(1, 6), exitCode: 0 });
});

async function laptopWith(fields: object): Promise<Laptop> {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, ...fields });
  return laptop;
}

test.each(["latest", "all"])(
  "a pause with an end keeps the time that was due before it, with catch_up %s",
  async (catchUp) => {
    const laptop = await laptopWith({ catch_up: catchUp });
    laptop.leave("drained");
    laptop.until(1.5);
    const pause = { name: "load", paused: true, until: time(3.5) };
    successOf(await pauseSchedule(laptop.cluster.context, ALICE, pause));
    laptop.return();

    laptop.until(4.5);

    expect(laptop.started()).toEqual([1, 4]);
  },
);

async function pauseUntil({ cluster }: Laptop, number: number): Promise<void> {
  const pause = { name: "load", paused: true, until: time(number) };
  successOf(await pauseSchedule(cluster.context, ALICE, pause));
}

/** An hourly schedule whose time 12 is due, but delayed by jitter. */
async function withinJitter(catchUp: string): Promise<Laptop> {
  const laptop = await laptopWith({ cron: "0 * * * *", jitter: "50m", catch_up: catchUp });
  laptop.cluster.nl.wait(time(12) + 1_000 - laptop.cluster.nl.now);
  laptop.cluster.settle();
  expect(laptop.started()).toEqual([]);
  return laptop;
}

test.each([
  ["all", 30, [12, 36], []],
  ["latest", 30, [12, 36], []],
  ["none", 13, [12, 24, 36], []],
  ["none", 30, [36], ["load missed firing", "load missed resolved"]],
  ["latest", 36, [36], ["load missed firing", "load missed resolved"]],
])(
  "a time in its jitter follows catch_up %s after a pause until %d",
  async (catchUp, end, started, messages) => {
    const laptop = await withinJitter(catchUp);
    await pauseUntil(laptop, end);

    laptop.until(47);

    expect([laptop.started(), laptop.messages]).toEqual([started, messages]);
  },
);

test("a resumption without catch-up drops a time in its jitter, and sends nothing", async () => {
  const laptop = await withinJitter("all");
  await pauseUntil(laptop, 40);
  laptop.until(30);
  const resume = { name: "load", paused: false, noCatchUp: true };
  successOf(await pauseSchedule(laptop.cluster.context, ALICE, resume));

  laptop.until(47);

  expect([laptop.started(), laptop.messages]).toEqual([[36], []]);
});

test("pauses with an end drop only their own times while the queue is full", async () => {
  const laptop = await laptopWith({ catch_up: "all" });
  const last = LIMITS.waitingRuns + 3;
  laptop.leave("drained");
  laptop.outage(last + 0.1);
  laptop.until(last + 0.5);
  await pauseUntil(laptop, last + 1.5);
  laptop.until(last + 2.5);
  await pauseUntil(laptop, last + 3.5);
  laptop.until(last + 4.5);

  laptop.return();
  laptop.until(last + 4.9);

  const earlier = Array.from({ length: last }, (_, index) => index + 1);
  expect(laptop.started()).toEqual([...earlier, last + 2, last + 4]);
});

test("a time from before a pause is reported if a paused one takes its place", async () => {
  const { messages } = await liveThrough({
    plans: [daily("load", 2, {})],
    disturbances: [
      { kind: "drain", from: at(0, 1), until: at(0, 3) },
      { kind: "pause", from: at(0, 3), until: at(1, 12), schedule: "load" },
    ],
    end: at(1, 14),
  });

  expect(messages[0]?.text).toStartWith("the run of 2027-03-29T02:00:00Z was missed");
});

test("a time waits for a manual run, and its dependent follows it", async () => {
  const laptop = await laptopWith({ cron: "5 0 * * *" });
  await laptop.cluster.apply("report", { ...EVERY_INTERVAL, cron: "5 0 * * 1", needs: ["load"] });
  laptop.workMillis = time(1) - time(0);
  successOf(await laptop.runNow());
  laptop.until(0.5);
  laptop.workMillis = 0;

  laptop.until(1.9);

  expect([laptop.started().at(-1), laptop.started("report"), laptop.messages]).toEqual([
    1,
    [1],
    [],
  ]);
});
