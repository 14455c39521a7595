import { expect, test } from "bun:test";
import { pauseSchedule } from "../../../engine/schedules/api/pause-schedule.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { suspendAll } from "../../../engine/state/snapshot/suspend-work.ts";
import type { PauseScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { successOf } from "../loads/load-cluster.ts";
import { EVERY_INTERVAL, Laptop, numberOf, time } from "./laptop.ts";

/** The first time has run. */
async function running(fields: object = {}): Promise<Laptop> {
  const laptop = new Laptop();
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, ...fields });
  laptop.until(1.5);
  return laptop;
}

const request = ({ cluster }: Laptop, fields: Omit<PauseScheduleRequest, "name">) =>
  pauseSchedule(cluster.context, ALICE, { name: "load", ...fields });

/** Returns the numbers of the first times that the response announces as starting. */
async function resume(laptop: Laptop, noCatchUp = false): Promise<readonly number[]> {
  const { effects } = successOf(await request(laptop, { paused: false, noCatchUp }));
  return effects.flatMap(({ kind, instants }) =>
    kind === "dropped" ? [] : instants.map(numberOf),
  );
}

test.each([["none"], ["latest"], ["all"]])(
  "a pause with an end starts the time at its end, and no paused one (catch_up %s)",
  async (catchUp) => {
    const laptop = await running({ catch_up: catchUp });
    successOf(await request(laptop, { paused: true, until: time(4) }));
    laptop.until(2.5);
    laptop.cluster.changeLeader();
    expect(await laptop.cluster.get("load")).toMatchObject({ pausedUntil: time(4) });

    laptop.until(5.5);

    expect([laptop.started(), laptop.messages]).toEqual([[1, 4, 5], []]);
    expect([await laptop.outcome(2), await laptop.outcome(3)]).toEqual(["missed", "missed"]);
    expect(await laptop.cluster.get("load")).toMatchObject({ pausedAt: undefined });
  },
);

test("the times between the end of a pause and the end of an outage follow catch_up", async () => {
  const laptop = await running({ catch_up: "all" });
  successOf(await request(laptop, { paused: true, until: time(3.5) }));

  laptop.outage(5.5);
  laptop.until(5.9);

  expect(laptop.started()).toEqual([1, 4, 5]);
});

test("a time that an outage loses after the end of a pause is not excused by the pause", async () => {
  const laptop = await running({ catch_up: "none" });
  successOf(await request(laptop, { paused: true, until: time(2.5) }));

  laptop.outage(3.5);
  laptop.until(3.9);

  expect(await laptop.cluster.get("load")).toMatchObject({ missedRuns: 1 });
});

test("a second pause replaces the end, also if the leader has already proposed it", async () => {
  const laptop = await running();
  const { nl } = laptop.cluster;
  successOf(await request(laptop, { paused: true, until: time(2.5) }));
  const { revision, pausedAt } = nl.state.records(SCHEDULE).get("load") ?? {};
  laptop.until(2);

  expect(successOf(await request(laptop, { paused: true })).existed).toBe(false);
  const end = { name: "load", paused: false, until: time(2.5), revision, mayChangeAny: true };
  nl.apply({ kind: "pause-schedule", ...end });
  laptop.until(3.5);

  expect(laptop.started()).toEqual([1]);
  expect(await laptop.cluster.get("load")).toMatchObject({ pausedAt, pausedUntil: undefined });
});

test("an edit keeps the end of a pause, unless it ends the pause", async () => {
  const laptop = await running();
  successOf(await request(laptop, { paused: true, until: time(9) }));

  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, retries: 1, paused: true });
  expect(await laptop.cluster.get("load")).toMatchObject({ pausedUntil: time(9) });
  await laptop.cluster.apply("load", { ...EVERY_INTERVAL, paused: false });
  expect(await laptop.cluster.get("load")).toMatchObject({ pausedUntil: undefined });
});

test.each([
  ["latest", false, [4]],
  [2, false, [3, 4]],
  ["none", false, []],
  ["latest", true, []],
  ["all", true, []],
])(
  "a resumption announces what starts (catch_up %p, --no-catch-up %p)",
  async (catchUp, noCatchUp, expected) => {
    const laptop = await running({ catch_up: catchUp });
    laptop.leave("lost");
    laptop.until(2.5);
    laptop.pause(true);
    laptop.return();
    laptop.until(4.5);

    const announced = await resume(laptop, noCatchUp);
    laptop.until(5.5);

    expect([announced, laptop.started()]).toEqual([expected, [1, ...expected, 5]]);
  },
);

test("a restore takes the end from a pause, and lists it for nl snapshot resume", async () => {
  const laptop = await running();
  successOf(await request(laptop, { paused: true, until: time(2.5) }));

  const suspended = suspendAll(laptop.cluster.nl.state);
  laptop.until(3.5);

  expect(suspended).toMatchObject({ schedules: [], pauseEnds: { load: time(2.5) } });
  expect(laptop.started()).toEqual([1]);
});

test.each([
  [{ paused: true, until: time(1) }, "must be in the future"],
  [{ paused: true, noCatchUp: true }, "no_catch_up for a resumption"],
])("%j is rejected", async (fields, message) => {
  const answer = await request(await running(), fields);

  expect(answer).toMatchObject({ error: { message: expect.stringContaining(message) } });
});
