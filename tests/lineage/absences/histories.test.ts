import { expect, test } from "bun:test";
import { SimRandom } from "../../sim/world/sim-random.ts";
import { runsTier } from "../../support/tier.ts";
import {
  ABSENCES,
  type Absence,
  EVERY_INTERVAL,
  Laptop,
  MINUTE,
  numberOf,
  ON_LAPTOP,
  time,
} from "./laptop.ts";

/** Random absences of a schedule's only node. The checks see only starts, the history and messages. */

type Period = { readonly from: number; readonly until: number };
type History = {
  readonly laptop: Laptop;
  readonly overlap: string;
  readonly keeps: number;
  /** In the numbers of scheduled times. */
  readonly absences: (Period & { readonly kind: Absence })[];
  readonly outages: Period[];
  readonly last: number;
};

const HISTORIES = runsTier("release") ? 1_000 : 8;
const CATCH_UPS = [
  ["none", 0],
  ["latest", 1],
  ["latest", 1],
  [2, 2],
  ["all", Infinity],
] as const;
const TIMES_PER_HOUR = 12;
const PROMISES = { newest, punctual, accounted, rowsOnce, messages };

async function generate(seed: number): Promise<History> {
  const random = new SimRandom(seed, "absences");
  const laptop = new Laptop();
  const [catchUp, keeps] = random.pick(CATCH_UPS);
  const overlap = random.pick(["skip", "skip", "skip", "queue", "replace", "allow"]);
  const [absences, outages]: [History["absences"], Period[]] = [[], []];
  await laptop.cluster.apply("load", {
    ...EVERY_INTERVAL,
    ...ON_LAPTOP,
    overlap,
    catch_up: catchUp,
  });
  // A run takes less than the interval, so cron would neither overlap nor skip one.
  laptop.workMillis = ["skip", "queue"].includes(overlap) ? random.pick([0, 3 * MINUTE]) : 0;
  // No event is so close to a time, or to a minute after it, that their order is open.
  const after = (number: number, most: number): number =>
    Math.ceil(number) + random.below(most) + random.pick([0.35, 0.55, 0.75]);
  let now = 1;
  for (let count = 0; count < 3; count++) {
    const from = after(now, 2);
    const until = from % 1 < 0.5 && random.chance(0.4) ? from + 0.4 : after(from, 4);
    laptop.until(from);
    if (random.chance(0.2)) {
      outages.push({ from, until });
      laptop.outage(until);
    } else {
      const kind = random.pick(ABSENCES);
      absences.push({ from, until, kind });
      laptop.leave(kind);
      laptop.until((from + until) / 2);
      if (random.chance(0.3)) laptop.cluster.changeLeader();
      laptop.until(until);
      laptop.return();
    }
    laptop.until(until + 0.1);
    if (random.chance(0.3)) laptop.cluster.changeLeader();
    now = until;
  }
  const last = Math.ceil(now) + 1;
  laptop.until(last);
  laptop.workMillis = 0;
  laptop.until(last + 1.9);
  return { laptop, overlap, keeps, absences, outages, last };
}

const timesIn = ({ from, until }: Period): readonly number[] =>
  Array.from({ length: Math.floor(until) - Math.floor(from) }, (_, i) => Math.ceil(from) + i);

/** A task that its lost node starts again is not a late run. */
const firstStarts = ({ laptop }: History) =>
  laptop.starts.filter((one, i) => laptop.starts.findIndex(({ at }) => at === one.at) === i);

const keepsAll = ({ overlap, keeps }: History): boolean =>
  (overlap === "allow" && keeps > 0) || (overlap === "queue" && keeps === 1);

/** No time starts after as many newer ones as `catch_up` allows have passed in an absence. */
function* newest(history: History): Generator<string> {
  if (keepsAll(history)) return;
  const passed = history.absences.flatMap(timesIn);
  for (const { at, now } of firstStarts(history)) {
    const newer = passed.filter((one) => at < time(one) && time(one) < now);
    const wasDeferred = passed.includes(numberOf(at));
    if (wasDeferred && newer.length >= Math.max(1, history.keeps))
      yield `${numberOf(at)} started after ${newer} had passed`;
  }
}

function* punctual(history: History): Generator<string> {
  if (history.keeps > 0) return;
  const passed = history.absences.flatMap(timesIn);
  for (const { at, now } of firstStarts(history)) {
    if (passed.includes(numberOf(at)) && now - at > MINUTE) yield `${numberOf(at)} started late`;
  }
}

/** Every time has run, or is listed. The last of an absence and the first after it are not skipped. */
async function* accounted(history: History): AsyncGenerator<string> {
  const { laptop, keeps, absences, outages } = history;
  const disturbances = [...absences, ...outages];
  for (let number = 1; number <= history.last; number++) {
    if (laptop.started().includes(number)) continue;
    const outcome = await laptop.outcome(number);
    const isAway = absences.flatMap(timesIn).includes(number);
    const isDisturbed = disturbances.some(({ from, until }) => from < number && number - 1 < until);
    const nextStart = laptop.starts.find(({ at }) => at > time(number));
    // It has given way to newer times, which passed before any of them could start.
    const isReplaced = numberOf(nextStart?.now ?? 0) >= number + keeps;
    const mayMiss = isReplaced && !(isAway && keepsAll(history));
    if (outcome === "missed" ? !mayMiss : outcome !== "skipped" || isDisturbed)
      yield `${number} is ${outcome}`;
  }
}

/** Each run loads the rows from `NL_PREVIOUS_AT` to its own time. */
function* rowsOnce(history: History): Generator<string> {
  if (history.overlap === "allow") return;
  let loadedUntil = 0;
  for (const { at, previousAt } of firstStarts(history)) {
    if (previousAt !== loadedUntil || at <= loadedUntil)
      yield `${numberOf(at)} loads from ${numberOf(previousAt)}`;
    loadedUntil = at;
  }
}

/** No absence lasts an hour, so only several in a row can send a message (`tests/silence` has longer ones). */
function* messages({ laptop }: History): Generator<string> {
  const starts = [0, ...laptop.started()].sort((a, b) => a - b);
  const hasGap = starts.some((one, i) => (starts[i + 1] ?? 0) - one > TIMES_PER_HOUR);
  if (!hasGap && laptop.messages.length > 0) yield "a short absence has sent a message";
}

async function violations(seed: number): Promise<readonly string[]> {
  const history = await generate(seed);
  const found: string[] = [];
  for (const [name, check] of Object.entries(PROMISES)) {
    for await (const text of check(history)) found.push(`${name}: ${text}`);
  }
  if (found.length === 0) return found;
  const { laptop, ...scenario } = history;
  return [
    ...found,
    JSON.stringify({ seed, ...scenario, started: laptop.started(), messages: laptop.messages }),
  ];
}

test(`every promise holds in ${HISTORIES} histories`, async () => {
  for (let seed = 1; seed <= HISTORIES; seed++) expect(await violations(seed)).toEqual([]);
});
