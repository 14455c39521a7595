import { SimRandom } from "../sim/world/sim-random.ts";
import {
  type Calendar,
  DAY,
  DISTURBANCES,
  type Disturbance,
  dateOf,
  HOUR,
  MINUTE,
  type Plan,
  type Scenario,
  START,
} from "./scenario.ts";
import { HEALTHY, TROUBLES } from "./stories.ts";

const STORIES = Object.values({ ...HEALTHY, ...TROUBLES });
const HOURS = [0, 0, 0, 0, 0, 0, 0.4, 3.4, 28.4, 1e4];

/** One seed in four tells a story. The others combine calendars, durations and disturbances freely. */
export function randomScenario(seed: number): Scenario {
  const random = new SimRandom(seed, "silence");
  if (seed % 4 === 0) return random.pick(STORIES)(random);
  const days = random.pick([3, 3, 3, 5, 5, 12, 12, 36]);
  const first = randomPlan(random, "load", days);
  const second = randomPlan(random, "report", days);
  const key = { concurrency: "db" };
  const plans = random.pick([
    [first],
    [first, { ...second, need: first.name }],
    [first, { ...second, need: first.name }],
    [first, second].map((one) => ({ ...one, ...key })),
  ]);
  return { plans, disturbances: randomDisturbances(random, plans, days), end: START + days * DAY };
}

/** Longer histories have rarer times, so that each takes about as long. */
function randomCalendar(random: SimRandom, days: number): Calendar {
  const at = { minutes: [0], hours: [random.pick([2, 6, 17])] };
  const weekly = { ...at, weekdays: [1 + random.below(4)] };
  if (days > 12) return random.pick([weekly, { ...at, dates: [1] }]);
  if (days > 5) return random.pick([at, weekly, weekly, { ...at, weekdays: [1, 2, 3, 4, 5] }]);
  const windows = [
    { minutes: [0], hours: [3, 4, 12] },
    { minutes: [0, 20, 40], hours: [3] },
    { minutes: [0], hours: [2, 8, 14, 20] },
  ];
  return random.pick([at, at, weekly, ...windows, ...(days > 3 ? [] : [{ minutes: [0] }])]);
}

function randomPlan(random: SimRandom, name: string, days: number): Plan {
  const [usual, other] = [random.pick(HOURS.slice(0, -1)), random.pick(HOURS.slice(5))];
  const from = START + random.below(days * 12) * HOUR;
  const until = from + random.pick([3 * HOUR, DAY, Infinity]);
  const exitCode = Number(random.chance(0.15));
  return {
    name,
    calendar: randomCalendar(random, days),
    work: (at) =>
      from <= at && at < until ? { millis: other * HOUR, exitCode } : { millis: usual * HOUR },
    overlap: random.pick(["skip", "skip", "queue", "replace", "allow"]),
    catchUp: random.pick(["none", "latest", "latest", "all"]),
    ...(random.chance(0.2) && { except: [dateOf(START + random.below(4) * DAY)] }),
    ...(random.chance(0.1) && { noSuccessHours: random.pick([26, 50]) }),
  };
}

function randomDisturbances(random: SimRandom, plans: readonly Plan[], days: number) {
  const disturbances: Disturbance[] = [];
  let until = START;
  for (let left = random.below(4); left > 0; left--) {
    const kind = random.pick(DISTURBANCES);
    const from = until - (until % HOUR) + (2 + random.below(days * 8)) * HOUR - 10 * MINUTE;
    const isBrief = kind === "election" || kind === "ahead";
    until = from + (isBrief ? 5 : random.pick([15, 15, 195, 1_635, 4_335])) * MINUTE;
    disturbances.push({
      kind,
      from,
      until,
      ...(kind === "pause" && { schedule: random.pick(plans).name }),
      ...(kind === "ahead" && { millis: random.pick([1, 8]) * HOUR }),
    });
  }
  return disturbances;
}
