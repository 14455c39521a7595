import type { SimRandom } from "../sim/world/sim-random.ts";
import {
  type Calendar,
  DAY,
  type Disturbance,
  dateOf,
  HOUR,
  MINUTE,
  type Plan,
  type Scenario,
  START,
  type Work,
} from "./scenario.ts";

/** Histories with known troubles, or none. Each states when its alerts must have been sent. */
export type Story = (random: SimRandom) => Scenario;

/** A time on a day of the history. Day 0 is a Monday, and day 3 the first of a month. */
const on = (day: number, hour: number): number => START + day * DAY + hour * HOUR;
const daily = (...hours: number[]): Calendar => ({ minutes: [0], hours });
const weekly = (day: number, hour: number): Calendar => ({ ...daily(hour), weekdays: [day + 1] });
const monthly = (hour: number): Calendar => ({ ...daily(hour), dates: [1] });
const weekdays = (hour: number): Calendar => ({ ...daily(hour), weekdays: [1, 2, 3, 4, 5] });
const HOURLY: Calendar = { minutes: [0] };
const NIGHT_MINUTES: Calendar = { minutes: [0, 1, 2, 3, 4], hours: [3] };

const takes = (hours: number) => (): Work => ({ millis: hours * HOUR });
const takesAt = (time: number, hours: number) => (at: number) => takes(at === time ? hours : 0)();
const failsAt = (time: number) => (at: number) => ({ millis: 0, exitCode: Number(at === time) });
const FOR_EVER = 1e4;

function plan(name: string, calendar: Calendar, fields: Partial<Plan> = {}): Plan {
  return { name, calendar, work: takes(0), expects: "silence", ...fields };
}

function story(days: number, plans: readonly Plan[], ...disturbances: Disturbance[]): Scenario {
  return { plans, disturbances, end: on(days, 12) };
}

/** It begins shortly before the hour, so that its order with a due time is not open. */
function during(kind: Disturbance["kind"], day: number, [hour, hours]: readonly [number, number]) {
  const from = on(day, hour) - MINUTE / 2;
  return { kind, from, until: from + hours * HOUR };
}

const rare = (random: SimRandom): Calendar => random.pick([weekly(3, 6), monthly(6)]);
const away = (random: SimRandom) => random.pick(["drain", "lost", "full"] as const);
const down = (random: SimRandom) => random.pick(["outage", "sleep"] as const);

export const HEALTHY: Readonly<Record<string, Story>> = {
  "a weekly run of several days": (random) =>
    story(8, [plan("long", weekly(0, 2), { work: takes(30 + random.below(100)) })]),
  "a weekly run that waits hours for its need and its turn": (random) =>
    story(2, [
      plan("dump", weekly(0, 2), { work: takes(5 + random.below(22)), concurrency: "db" }),
      plan("load", weekly(0, 6), { concurrency: "db" }),
      plan("after", weekly(0, 6), { need: "dump" }),
    ]),
  "a frequent load behind a nightly dump": (random) =>
    story(3, [
      plan("dump", daily(2), { work: takes(2.5 + random.below(4)), concurrency: "db" }),
      plan("load", daily(3, 4, 6, 7), {
        concurrency: "db",
        overlap: random.pick(["skip", "queue"]),
      }),
    ]),
  "an hourly schedule with one slow run": (random) =>
    story(2, [plan("sync", HOURLY, { work: takesAt(on(0, 5), 1.5 + random.below(20)) })]),
  "one replaced run of a frequent schedule": () =>
    story(1, [plan("sync", HOURLY, { work: takesAt(on(0, 5), 2), overlap: "replace" })]),
  "nightly runs that may overlap": () =>
    story(4, [plan("long", daily(2), { work: takes(28), overlap: "allow" })]),
  "a holiday of a daily need": () =>
    story(4, [
      plan("load", daily(2), { except: [dateOf(on(1, 0)), dateOf(on(2, 0))] }),
      plan("report", daily(6), { need: "load" }),
    ]),
  "a holiday of a need under no_success_for": () =>
    story(4, [
      plan("load", daily(2), { except: [dateOf(on(1, 0)), dateOf(on(2, 0))] }),
      plan("report", daily(6), { need: "load", noSuccessHours: 26 }),
    ]),
  "a weekend under no_success_for": () =>
    story(8, [plan("rota", weekdays(6), { noSuccessHours: 26 })]),
  "a day of skipped hours that no_success_for allows": () =>
    story(2, [plan("long", daily(2, 3), { work: takesAt(on(0, 2), 30), noSuccessHours: 74 })]),
  "a reboot of three minutes": (random) =>
    story(
      2,
      [plan("outbox", NIGHT_MINUTES, { catchUp: random.pick(["none", "latest"]) })],
      during(down(random), 1, [3, 0.045]),
    ),
  "half an hour without a node": (random) =>
    story(
      1,
      [plan("tick", { minutes: [0, 10, 20, 30, 40, 50], hours: [3, 4] }), plan("dump", daily(3))],
      during(away(random), 0, [3, 0.55]),
    ),
  "a weekly run that catches up after days": (random) =>
    story(6, [plan("verify", weekly(1, 6))], during(down(random), 1, [3, 30 + random.below(40)])),
  "a pause": (random) =>
    story(5, [plan("etl", daily(2), { catchUp: random.pick(["none", "latest"]) })], {
      ...during("pause", 1, [1, 55]),
      schedule: "etl",
    }),
  "a report beside a slow load": () =>
    story(1, [
      plan("load", HOURLY, { work: takesAt(on(0, 5), 1.5) }),
      plan("report", daily(6), { need: "load" }),
    ]),
};

export const TROUBLES: Readonly<Record<string, Story>> = {
  "a need fails": (random) =>
    story(5, [
      plan("load", daily(2), { work: failsAt(on(3, 2)) }),
      plan("report", random.pick([daily(6), rare(random)]), { need: "load", expects: on(3, 6) }),
    ]),
  "a need is paused": () =>
    story(
      3,
      [plan("load", daily(2)), plan("report", daily(6), { need: "load", expects: on(1, 6) })],
      {
        ...during("pause", 1, [1, FOR_EVER]),
        schedule: "load",
      },
    ),
  "a need hangs": () =>
    story(4, [
      plan("load", daily(2), {
        work: takesAt(on(1, 2), FOR_EVER),
        overlap: "allow",
        expects: on(4, 2),
      }),
      plan("report", daily(6), { need: "load", expects: on(2, 6) }),
    ]),
  "a weekly need hangs, or keeps a key": () =>
    story(2, [
      plan("export", weekly(0, 2), { work: takes(FOR_EVER), concurrency: "db" }),
      plan("invoices", weekly(0, 6), { need: "export", expects: on(1, 6) }),
      plan("load", weekly(0, 6), { concurrency: "db", noSuccessHours: 192, expects: on(1, 6) }),
    ]),
  "a skip and a wait for a need become overdue together": (random) =>
    story(
      1,
      [
        plan("load", weekly(0, 2), { work: takes(FOR_EVER) }),
        plan("report", daily(1, 2), {
          need: "load",
          catchUp: "all",
          expects: [on(1, 4), on(1, 4)],
        }),
      ],
      during(down(random), 1, [0, 4]),
    ),
  "every overlapping run hangs": () =>
    story(5, [
      plan("long", daily(2), { work: takes(FOR_EVER), overlap: "allow", expects: on(3, 2) }),
    ]),
  "a day is never repaired, and a later run hangs": (random) => {
    const day = 1 + random.below(2);
    const work = takesAt(on(day, 6), FOR_EVER);
    return story(5, [
      plan("load", daily(2), { work: failsAt(on(0, 2)) }),
      plan("report", daily(6), { need: "load", work, expects: [on(0, 6), on(day + 1, 6)] }),
    ]);
  },
  "a day is never repaired, and a later need fails": () =>
    story(4, [
      plan("load", daily(2), {
        work: (at) => ({ millis: 0, exitCode: Number(at !== on(1, 2)) }),
      }),
      plan("report", daily(6), { need: "load", expects: [on(0, 6), on(2, 6)] }),
    ]),
  "a run starts after its wait was reported, and hangs": () =>
    story(
      9,
      [plan("invoices", weekly(0, 6), { work: takes(FOR_EVER), expects: [on(1, 6), on(7, 6)] })],
      during("drain", 0, [1, 40]),
    ),
  "a short run starts after its wait was reported, and the next never gets the key": () =>
    story(3, [
      plan("dump", daily(2), {
        work: (at) => takes(at === on(0, 2) ? 30 : FOR_EVER)(),
        overlap: "allow",
        concurrency: "db",
        expects: on(3, 2),
      }),
      plan("load", daily(6), {
        overlap: "queue",
        concurrency: "db",
        expects: [on(1, 6), on(3, 6)],
      }),
    ]),
  "a night is skipped under no_success_for": () =>
    story(4, [
      plan("long", daily(2), {
        work: takesAt(on(1, 2), 28),
        noSuccessHours: 74,
        expects: on(2, 2),
      }),
    ]),
  "every night is replaced": () =>
    story(5, [
      plan("service", daily(2), { work: takes(FOR_EVER), overlap: "replace", expects: on(1, 2) }),
    ]),
  "a rare run falls on its need's holiday": (random) =>
    story(5, [
      plan("load", daily(2), { except: [dateOf(on(3, 0))] }),
      plan("invoices", rare(random), { need: "load", expects: on(3, 6) }),
    ]),
  "a rare run has no node": (random) =>
    story(
      6,
      [plan("invoices", rare(random), { expects: on(4, 6) })],
      during(away(random), 3, [1, FOR_EVER]),
    ),
  "a frequent schedule has no node": (random) =>
    story(
      0,
      [
        plan(
          "tick",
          { minutes: [0, 20, 40] },
          { expects: on(0, 4) + 20 * MINUTE, catchUp: random.pick(["none", "latest"]) },
        ),
      ],
      during(away(random), 0, [3, 5.1]),
    ),
  "a frequent schedule that keeps no time has no node": () =>
    story(
      1,
      [plan("tick", daily(3, 4, 5), { overlap: "allow", catchUp: "none", expects: on(0, 4) })],
      during("lost", 0, [2, FOR_EVER]),
    ),
  "a node has a free slot only now and then": () =>
    story(
      0,
      [plan("tick", { minutes: [0, 30] }, { expects: on(0, 2) })],
      ...[1, 4, 7].map((hour) => during("full", 0, [hour, 2.9])),
    ),
  "a paused time catches up, and never gets the key": () =>
    story(
      3,
      [
        plan("dump", weekly(0, 2), { work: takes(FOR_EVER), concurrency: "db" }),
        plan("load", weekly(0, 6), { concurrency: "db", expects: on(1, 10) }),
      ],
      { ...during("pause", 0, [4, 6]), schedule: "load" },
    ),
  "a time is skipped at the instant at which a reported run starts": () =>
    story(3, [
      plan("dump", weekly(0, 2), { work: takes(52), concurrency: "db" }),
      plan("load", daily(6), { work: takes(1), concurrency: "db", expects: on(1, 6) }),
    ]),
  "a key is never released": () =>
    story(10, [
      plan("dump", monthly(2), { work: takes(FOR_EVER), concurrency: "db" }),
      plan("load", daily(6), { concurrency: "db", overlap: "allow", expects: on(4, 6) }),
    ]),
  "a frequent run waits for a key, and a later time is skipped": () =>
    story(2, [
      plan("dump", weekly(0, 2), { work: takes(FOR_EVER), concurrency: "db" }),
      plan("load", daily(3, 4, 12), { concurrency: "db", expects: on(0, 12) }),
    ]),
  "a reboot costs one frequent time, and the next run hangs": (random) =>
    story(
      1,
      [
        plan("sync", daily(3, 4, 12), {
          work: takes(FOR_EVER),
          overlap: "queue",
          catchUp: "none",
          expects: on(1, 4),
        }),
      ],
      during(down(random), 0, [3, 0.1]),
    ),
  "a queue grows": () =>
    story(7, [
      plan("long", daily(2), {
        work: takes(52),
        overlap: "queue",
        expects: [on(1, 2), on(4, 2), on(6, 2)],
      }),
    ]),
  "the servers' clocks disagree": (random) =>
    story(
      6,
      [plan("invoices", rare(random), { expects: on(4, 6) })],
      during("split", 3, [1, FOR_EVER]),
    ),
  "the clocks still disagree after a late run has started": () =>
    story(
      3,
      [
        plan("dump", weekly(0, 2), { work: takes(30), concurrency: "db" }),
        plan("load", daily(6), { concurrency: "db", expects: [on(1, 6), on(3, 6)] }),
      ],
      during("split", 0, [7, FOR_EVER]),
    ),
  "the clocks disagree under no_success_for, and one time is not frequent": () =>
    story(
      2,
      [plan("load", daily(3, 4, 12), { noSuccessHours: 74, expects: on(1, 12) })],
      during("split", 0, [1, FOR_EVER]),
    ),
  "a queue stalls under no_success_for, and one time is not frequent": () =>
    story(2, [
      plan("load", daily(3, 4, 12), {
        work: takes(FOR_EVER),
        overlap: "queue",
        noSuccessHours: 74,
        expects: on(1, 12),
      }),
    ]),
  "a frequent run starts after its need's first run, and hangs": () =>
    story(3, [
      plan("load", weekly(2, 2)),
      plan("report", NIGHT_MINUTES, {
        need: "load",
        work: takes(26),
        expects: [on(1, 3), on(3, 3)],
      }),
    ]),
  "every second night is skipped": () =>
    story(6, [
      plan("long", daily(2), { work: takes(28), expects: [on(1, 2), on(3, 2), on(5, 2)] }),
    ]),
  "one night is replaced": () =>
    story(3, [
      plan("sync", daily(2), {
        work: takesAt(on(1, 2), FOR_EVER),
        overlap: "replace",
        expects: on(2, 2),
      }),
    ]),
  "no frequent run finishes": () =>
    story(0, [plan("sync", HOURLY, { work: takes(2), overlap: "replace", expects: on(0, 3) })]),
  "a frequent run hangs": () =>
    story(2, [plan("sync", daily(3, 4), { work: takes(FOR_EVER), expects: on(1, 4) })]),
  "a run hangs, and its schedule is paused for minutes": (random) =>
    story(
      1,
      [
        plan("sync", daily(3, 4), {
          work: takes(FOR_EVER),
          overlap: random.pick(["skip", "queue"]),
          ...(random.chance(0.5) && { noSuccessHours: 26 }),
          expects: on(1, 7),
        }),
      ],
      { ...during("pause", 0, [14, 0.2]), schedule: "sync" },
    ),
  "an outage of hours": (random) =>
    story(0, [plan("tick", HOURLY, { expects: on(0, 6.5) })], during(down(random), 0, [3, 3.5])),
  "a long outage costs a few frequent times": (random) =>
    story(
      2,
      [plan("outbox", NIGHT_MINUTES, { expects: on(1, 9) })],
      during(down(random), 1, [3, 6]),
    ),
  "a rare run is missed": (random) =>
    story(
      6,
      [plan("invoices", rare(random), { catchUp: "none", expects: on(3, 6.5) })],
      during(random.pick(["outage", "sleep", "drain", "lost"]), 3, [6, 0.5]),
    ),
  "a weekday run hangs on Monday": () =>
    story(9, [
      plan("rota", weekdays(6), {
        work: takesAt(on(7, 6), FOR_EVER),
        noSuccessHours: 26,
        expects: [on(7, 8), on(8, 6)],
      }),
    ]),
  "a run that started early finishes, and the next is replaced": () =>
    story(
      3,
      [
        plan("sync", daily(6), {
          work: (at) => takes(at === on(1, 6) ? 10 : FOR_EVER)(),
          overlap: "replace",
          expects: [on(1, 1), on(3, 6)],
        }),
      ],
      { ...during("ahead", 1, [1, 0.2]), millis: 8 * HOUR },
    ),
  "a clock is corrected": () =>
    story(2, [plan("nightly", daily(2), { expects: on(1, 2) })], {
      ...during("ahead", 0, [20, 0.2]),
      millis: 8 * HOUR,
    }),
};
