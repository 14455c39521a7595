import { SimRandom } from "../../sim/world/sim-random.ts";
import { DAY, HOUR, MINUTE } from "../weeks/definition.ts";
import { canClose, jobFields, type LoadFlow, randomFlow } from "./flow.ts";

/** A row is the time at which it arrived. `dueAt` is the deadline for which it is meant. */
export type Row = { readonly at: number; readonly dueAt: number };

/** `failed` resumes a run, and `timeout` first raises a step's limit. */
export type RepairKind = "failed" | "timeout" | "all" | "backfill";

/** `at` is a scheduled time of `load`. */
export type Incident =
  | { readonly kind: "closed"; readonly at: number; readonly step: string }
  /** A `flaky` step fails only in its first attempt. A `broken` one fails until it is repaired. */
  | {
      readonly kind: "flaky" | "broken";
      readonly at: number;
      readonly step: string;
      readonly hasWritten: boolean;
    }
  | { readonly kind: "repair"; readonly at: number; readonly now: number; readonly how: RepairKind }
  /** The servers are down, no node takes jobs, or a dump has the concurrency key. */
  | { readonly kind: "outage" | "drain" | "dump"; readonly from: number; readonly until: number }
  | { readonly kind: "elections"; readonly rate: number };

export type Period = Extract<Incident, { until: number }>;

/** All that happens around a flow. It is fixed before nl or sh runs. */
export type Scenario = {
  readonly seed: number;
  readonly flow: LoadFlow;
  readonly hours: readonly number[];
  /** The last two are calm: they have new rows and no incident. */
  readonly times: readonly number[];
  readonly rows: readonly Row[];
  readonly catchUp: "none" | "latest" | "all";
  readonly alerts: Alerts;
  /** Whether `report` needs `load`. */
  readonly hasReport: boolean;
  readonly incidents: readonly Incident[];
};

type Alerts = {
  readonly failing: boolean;
  readonly noSuccessMillis: number | null;
  readonly hasDeadline: boolean;
  /** With `done_from`, no file arrives before the date of its deadline. */
  readonly opensAtMidnight: boolean;
};

type Calendar = Pick<Scenario, "hours"> & { readonly count: number; readonly isFeed: boolean };

/** A Monday, at noon. */
export const START = Date.UTC(2024, 0, 8, 12);
export const DEADLINE_HOUR = 7;

const CALENDARS: readonly Calendar[] = [
  { hours: [2], count: 5, isFeed: false },
  { hours: [2], count: 6, isFeed: false },
  { hours: [2, 14], count: 7, isFeed: false },
  { hours: [6, 10, 18], count: 8, isFeed: true },
];

/** The hours from a deadline to the arrival of its file. Null: it never arrives. */
const EVENING_ARRIVALS = [-14, -14, -10, -2, 2, null];
const MORNING_ARRIVALS = [-2, -2, -2, 2, 9, null];

export const timeText = (at: number): string => {
  const date = new Date(at).toUTCString();
  return `${date.slice(0, 3)} ${date.slice(17, 22)}`;
};

export const isPeriod = (incident: Incident): incident is Period => "until" in incident;

export const isWithin = ({ from, until }: Period, at: number): boolean => from <= at && at <= until;

/** The first of these hours after a time. */
export function nextHour(hours: readonly number[], after: number): number {
  const midnight = after - (after % DAY);
  const times = [0, DAY].flatMap((day) => hours.map((hour) => midnight + day + hour * HOUR));
  return Math.min(...times.filter((at) => at > after));
}

export function randomScenario(seed: number): Scenario {
  const random = new SimRandom(seed, "scenario");
  const { hours, count, isFeed } = random.pick(CALENDARS);
  const times: number[] = [];
  while (times.length < count) times.push(nextHour(hours, times.at(-1) ?? START));
  const alerts = {
    failing: random.chance(0.4),
    noSuccessMillis: random.chance(0.25) ? 30 * HOUR : null,
    hasDeadline: isFeed || (hours.length === 1 && random.chance(0.4)),
    opensAtMidnight: isFeed && random.chance(0.4),
  };
  const scenario = {
    seed,
    flow: randomFlow(random, isFeed || random.chance(0.4)),
    hours,
    times,
    rows: isFeed ? feedRows(random, times, alerts) : tableRows(random, times),
    catchUp: random.pick(["none", "latest", "latest", "all"] as const),
    alerts,
    hasReport: random.chance(0.4),
    incidents: [],
  };
  return { ...scenario, incidents: randomIncidents(random, scenario) };
}

/** The schedules as in a file, each after those that it needs. */
export function documentsOf(scenario: Scenario): Record<string, object> {
  const { failing, noSuccessMillis, hasDeadline, opensAtMidnight } = scenario.alerts;
  const alert = {
    ...(failing && { failing }),
    ...(noSuccessMillis !== null && { no_success_for: `${noSuccessMillis / HOUR}h` }),
    ...(hasDeadline && { done_by: `0${DEADLINE_HOUR}:00` }),
    ...(opensAtMidnight && { done_from: "00:00" }),
  };
  const common = { notify: "command", catch_up: scenario.catchUp };
  const hasDump = scenario.incidents.some(({ kind }) => kind === "dump");
  return {
    load: {
      cron: `0 ${scenario.hours} * * *`,
      ...common,
      ...(Object.keys(alert).length > 0 && { alert }),
      ...jobFields(scenario.flow),
    },
    ...(scenario.hasReport && { report: { needs: ["load"], ...common, run: "true" } }),
    ...(hasDump && {
      dump: { cron: "0 0 1 1 *", concurrency: "warehouse", timeout: "1d", run: "true" },
    }),
  };
}

const rowBefore = (at: number): Row => ({
  at: at - 30 * MINUTE,
  dueAt: nextHour([DEADLINE_HOUR], at),
});

function tableRows(random: SimRandom, times: readonly number[]): readonly Row[] {
  const rate = random.pick([0.5, 0.8, 1]);
  return times.filter((_, i) => i >= times.length - 2 || random.chance(rate)).map(rowBefore);
}

/** One file for each deadline. */
function feedRows(random: SimRandom, times: readonly number[], alerts: Alerts): readonly Row[] {
  const arrivals = alerts.opensAtMidnight ? MORNING_ARRIVALS : EVENING_ARRIVALS;
  const deadlines = new Set(
    times.slice(0, -2).map((at) => nextHour([DEADLINE_HOUR], at - 4 * HOUR)),
  );
  const files = [...deadlines].flatMap((dueAt) => {
    const hours = random.pick(arrivals);
    return hours === null ? [] : { at: dueAt + hours * HOUR, dueAt };
  });
  return [...files, ...times.slice(-2).map(rowBefore)].sort((a, b) => a.at - b.at);
}

function randomIncidents(random: SimRandom, scenario: Scenario): readonly Incident[] {
  const periods = random.chance(0.35) ? [randomPeriod(random, scenario)] : [];
  const [closedRate, faultRate] = [random.pick([0, 0.4, 0.9]), random.pick([0, 0.25, 0.5])];
  const calmAt = scenario.times.at(-2) ?? 0;
  const incidents = scenario.times.slice(0, -2).flatMap((at): Incident[] => {
    const closed = scenario.flow.steps.filter((one) => canClose(one) && random.chance(closedRate));
    const closings = closed.map(({ name }) => ({ kind: "closed" as const, at, step: name }));
    // A step that only sh reaches would fail only there.
    const mayFail = random.chance(faultRate) && closed.every(({ kind }) => kind !== "array");
    const faults = mayFail ? [randomFault(random, scenario.flow, at)] : [];
    if (!random.chance(mayFail ? 0.7 : faultRate / 4)) return [...closings, ...faults];
    const now = at + random.pick([0.25, 0.25, 5.5, 26.5]) * HOUR;
    const how = random.pick<RepairKind>(["failed", "timeout", "failed", "all", "backfill"]);
    const isPossible = now < calmAt && !periods.some((period) => isWithin(period, now));
    return [
      ...closings,
      ...faults,
      ...(isPossible ? [{ kind: "repair" as const, at, now, how }] : []),
    ];
  });
  const elections = random.chance(0.6) ? [{ kind: "elections" as const, rate: 0.3 }] : [];
  return [...incidents, ...periods, ...elections];
}

function randomFault(random: SimRandom, { steps }: LoadFlow, at: number): Incident {
  const step = random.pick(
    steps.filter(({ kind, isOptional }) => kind !== "condition" && !isOptional),
  );
  const kind = step.retries && random.chance(0.5) ? "flaky" : "broken";
  return { kind, at, step: step.name, hasWritten: random.chance(0.4) };
}

/** It covers one or two times. A dump lasts less than a day. */
function randomPeriod(random: SimRandom, { times, catchUp, hours }: Scenario): Period {
  const kind = catchUp === "all" ? "outage" : random.pick(["outage", "drain", "dump"] as const);
  const index = random.below(times.length - 3);
  const isLong = (kind !== "dump" || hours.length > 1) && random.chance(0.6);
  const [first = 0, last = 0, next = 0] = [
    index,
    index + Number(isLong),
    index + Number(isLong) + 1,
  ].map((one) => times[one]);
  const until = Math.min(last + random.pick([0.75, 5.75]) * HOUR, next - 45 * MINUTE);
  return { kind, from: first - 10 * MINUTE, until };
}
