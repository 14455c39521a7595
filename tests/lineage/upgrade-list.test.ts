import { expect, test } from "bun:test";
import { affectedSchedules } from "../../cmd/legacy/affected-schedules.ts";
import { OUTCOMES_LEVEL, SUCCESS_LEVEL } from "../../engine/model/feature-level.ts";
import { runsTier } from "../support/tier.ts";
import { readerOf } from "./api-reader.ts";
import { LoadCluster } from "./loads/load-cluster.ts";

/**
 * The same days pass at levels 11 and 12. The upgrade must name a schedule exactly if the second sends
 * fewer alerts, and the field that it names must restore them.
 */

const HOUR = 3_600_000;
const MONDAY = Date.UTC(2030, 0, 7);
/** The dry run precedes the late files and the holiday, after two usual days whose alerts do not count. */
const LISTED_HOUR = 48;
const EMPTY = 99;
const POLL = { run: "poll", empty_on_exit: EMPTY };
const EVERY_FOUR_HOURS = "0 2-22/4 * * *";

type Schedules = Readonly<Record<string, object>>;

type Days = {
  readonly schedules: (alert: object) => Schedules;
  /** By poll: the hours at which files arrive. */
  readonly files: Readonly<Record<string, readonly number[]>>;
  readonly hours: number;
};

async function pass(level: number, days: Days, alert: object = {}) {
  const files = new Map(Object.entries(days.files));
  const sent: string[] = [];
  const cluster = new LoadCluster({
    seed: 1,
    level,
    startAt: MONDAY + 1_000,
    settings: {},
    run({ name, at, emptyOnExit }) {
      const waiting = files.get(name) ?? [];
      const later = waiting.filter((hour) => MONDAY + hour * HOUR > at);
      files.set(name, later);
      return { exitCode: later.length < waiting.length ? 0 : emptyOnExit, carriedResult: "1" };
    },
    listItems: () => [],
    onMessage(subject) {
      if (subject.kind === "alert" && subject.alert.state === "firing")
        sent.push(subject.alert.kind);
    },
  });
  for (const [name, fields] of Object.entries(days.schedules(alert)))
    await cluster.apply(name, { notify: "command", ...fields });
  const list = () => affectedSchedules(readerOf(cluster.context), level);
  let listed = await list();
  for (let hour = 1; hour <= days.hours; hour++) {
    cluster.nl.wait(MONDAY + hour * HOUR + 1_000 - cluster.nl.now);
    cluster.settle();
    if (hour !== LISTED_HOUR) continue;
    listed = await list();
    sent.length = 0;
  }
  return { sent, listed };
}

/** Wednesday's file is late by `delay` hours, and Thursday's does not come. */
const feed = (fields: object, deadline: number, [usual, delay]: [number, number]): Days => ({
  schedules: (alert) => ({
    feed: { ...POLL, ...fields, alert: { done_by: `${deadline}:00`, ...alert } },
  }),
  files: { feed: [usual, 24 + usual, 48 + deadline + delay] },
  hours: 72 + deadline + 1,
});

/** `orders` has a file each day, and `prices` never. */
const starved = (schedules: Days["schedules"]): Days => ({
  schedules,
  files: { orders: [1, 13, 25] },
  hours: 32,
});

const daily = { cron: "0 2,14 * * *" };
const needs = (names: readonly string[], more = {}): Days =>
  starved((alert) => ({
    orders: { ...daily, ...POLL },
    prices: { ...daily, ...POLL },
    report: { needs: names, run: "report", alert: { ...alert, ...more } },
  }));

const join = (fields: object): Days =>
  starved((alert) => ({
    load: {
      ...daily,
      alert,
      jobs: {
        orders: POLL,
        prices: POLL,
        join: { run: "join", after: ["orders", "prices"], ...fields },
      },
    },
  }));

/** The report is due on Wednesday, the 9th. */
const holiday = (date: string): Days => ({
  schedules: (alert) => ({
    load: { cron: "0 2 * * *", run: "load", except: [date] },
    report: { cron: "0 8 * * 3", needs: ["load"], run: "report", alert },
  }),
  files: {},
  hours: 84,
});

const CARRY = { carry: true, result: { from: "stdout", format: "text" } };
const FROM = (time: string) => [`alert.done_from: "${time}"`, { done_from: time }] as const;
const WITHOUT_SUCCESS = ["alert.no_success_for", { no_success_for: "26h" }] as const;

const AFFECTED = [
  ["a morning feed", feed({ cron: EVERY_FOUR_HOURS }, 7, [5, 6]), ...FROM("19:00")],
  ["a quiet need", needs(["orders", "prices"]), ...WITHOUT_SUCCESS],
  ["an afternoon feed", feed({ cron: EVERY_FOUR_HOURS }, 15, [13, 6]), ...FROM("00:00")],
  ["a partial input", join({}), ...WITHOUT_SUCCESS],
  ["a weekly run on a holiday", holiday("2030-01-09"), "no_success_for", { no_success_for: "3d" }],
] as const;

const UNAFFECTED = [
  ["a poll in the morning only", feed({ cron: "0 2,6,10 * * *" }, 7, [5, 2])],
  ["a partial input with carry", join(CARRY)],
  ["a poll in office hours", feed({ cron: "0 10,14,18 * * *" }, 7, [9, 6])],
  ["an evening feed", feed({ cron: EVERY_FOUR_HOURS }, 7, [17, 10])],
  ["a deadline at night", feed({ cron: EVERY_FOUR_HOURS }, 21, [17, 4])],
  [
    "a deadline without a poll",
    feed({ cron: "0 2,14 * * *", empty_on_exit: undefined }, 7, [1, 6]),
  ],
  ["a holiday before a weekly run", holiday("2030-01-08")],
  ["a single need", needs(["prices"])],
  ["a quiet need with no_success_for", needs(["orders", "prices"], { no_success_for: "26h" })],
] as const;

const some = <T>(cases: readonly T[]): T[] => cases.slice(0, runsTier("ci") ? undefined : 1);

test.each(some(AFFECTED))("the upgrade names %s, and its remedy", async (_, days, field, alert) => {
  const before = await pass(SUCCESS_LEVEL, days);
  const after = await pass(OUTCOMES_LEVEL, days);
  const restored = await pass(OUTCOMES_LEVEL, days, alert);

  expect(before.listed).toEqual([expect.stringContaining(field)]);
  expect([after.sent.length + 1, restored.sent.length]).toEqual(Array(2).fill(before.sent.length));
  expect(after.listed).toEqual([]);
});

test.each(some(UNAFFECTED))("the upgrade does not name %s", async (_, days) => {
  const before = await pass(SUCCESS_LEVEL, days);
  const after = await pass(OUTCOMES_LEVEL, days);

  expect(before.listed).toEqual([]);
  expect(after.sent.length).toBeGreaterThanOrEqual(before.sent.length);
});

test("the upgrade asks for resumes only where a cursor can pass a step's files", async () => {
  const fetch = { run: "fetch", here: "/srv", artifacts: ["*.csv"] };
  const flow = (load: object) => ({
    ...daily,
    jobs: { fetch, load: { run: "load", after: "fetch", ...load } },
  });
  const schedules = () => ({ plain: flow({}), carrying: flow(CARRY) });

  const { listed } = await pass(SUCCESS_LEVEL, { schedules, files: {}, hours: 0 });

  expect(listed).toEqual([
    expect.stringMatching(/^at level 12, schedule carrying: .*missing-resumes/),
  ]);
});
