import type { Client } from "../../engine/client/client.ts";
import {
  allOutcomeWarnings,
  hasCursor,
  isPoll,
  mayBeEmptyAmong,
} from "../../engine/documents/schedules/outcome-warnings.ts";
import { localDate, localTime } from "../../engine/lib/time/local-time.ts";
import { orFail } from "../cli/nl-failure.ts";
import type { StoredDefinition } from "../schedules/stored-definitions.ts";

type Reader = Pick<Client, "getSchedule" | "getScheduleHistory">;

/** Minutes after midnight, from the first up to the second. */
type Hours = { readonly from: number; readonly to: number };

const MINUTE_MILLIS = 60_000;
const DAY_MINUTES = 24 * 60;
/** Level 11 counted a success for a missed deadline up to the second delay; level 12 up to the first. */
const [LATE_MINUTES, EARLY_MINUTES] = [4 * 60, 12 * 60];
/** Level 11 decided from so many successes when a file usually arrives. */
const SAMPLES_MAX = 15;
const RARE_MILLIS = 6 * DAY_MINUTES * MINUTE_MILLIS;
/** Two years of a weekly schedule. */
const RARE_TIMES_MAX = 105;
/** Each day with runs takes two steps, and a week has every kind of day. */
const CALENDAR_STEPS_MAX = 16;

/** The alerts that level 11 raises and level 12 does not, each with the field that restores it. */
export async function lostAlerts(
  client: Reader,
  schedules: readonly StoredDefinition[],
): Promise<readonly string[]> {
  const warnings = allOutcomeWarnings(schedules);
  // With `carry`, a partial input holds the cursor, which still raises `stuck`.
  const ofInputs = allOutcomeWarnings(schedules.filter((one) => !hasCursor(one)));
  const lines = [
    ...warnings.filter((line) => line.endsWith("[quiet-need]")),
    ...ofInputs.filter((line) => line.endsWith("[partial-input]")),
  ].map((line) => `stuck no longer reports this of ${line}`);
  const byName = new Map(
    schedules.map((one) => [one.name, { ...one, hasPoll: one.jobs.some(isPoll) }]),
  );
  for (const schedule of schedules.filter(({ noSuccessForMillis }) => !noSuccessForMillis)) {
    for (const need of schedule.needs?.flatMap((name) => byName.get(name) ?? []) ?? [])
      lines.push(...(await lostHoliday(client, schedule, need)));
  }
  const mayBeEmpty = mayBeEmptyAmong((name) => byName.get(name));
  for (const schedule of schedules.filter(({ name, doneBy }) => doneBy && mayBeEmpty(name)))
    lines.push(...(await lostDeadline(client, schedule)));
  return lines;
}

/** Level 11 reported a weekly or rarer run that was skipped for one date of a more frequent need. */
async function lostHoliday(
  client: Reader,
  { name }: StoredDefinition,
  { name: needName, except, timezone }: StoredDefinition,
): Promise<string[]> {
  if (except.length === 0) return [];
  const timesOf = async (of: string, nextCount: number) =>
    orFail(await client.getSchedule(of, { nextCount, after: 0 })).next;
  const [first, second = Infinity] = await timesOf(needName, 2);
  if (first === undefined || second - first > RARE_MILLIS) return [];
  const times = await timesOf(name, RARE_TIMES_MAX);
  const skipped = times.find(
    (at, i) =>
      (times[i + 1] ?? at) - at > RARE_MILLIS && except.includes(neededDate(at, first, timezone)),
  );
  if (skipped === undefined) return [];
  return [
    `stuck no longer reports this of schedule ${name}: it is skipped because ${needName} does not ` +
      `run on ${neededDate(skipped, first, timezone)}; set alert.no_success_for to be alerted`,
  ];
}

async function lostDeadline(client: Reader, schedule: StoredDefinition): Promise<string[]> {
  const { name, doneBy = "" } = schedule;
  const deadline = minuteOf(doneBy);
  // A success on the date of the last due run counts for the next deadline at both levels.
  const to = Math.min(deadline + EARLY_MINUTES, DAY_MINUTES);
  const late = { from: deadline + LATE_MINUTES, to };
  if (late.from >= to || !(await pollsLateAndAgain(client, schedule, late))) return [];
  if (await usuallyArrives(client, schedule, late)) return [];
  const [from, opening] = [timeOfDay(late.from), timeOfDay(to)];
  return [
    `schedule ${name}: a late success between ${from} and ${opening} also meets the next day's ` +
      `done_by; to keep that alert, set alert.done_from: "${opening}"`,
  ];
}

/** Whether it has a time in these hours, and another on the next date before the deadline. */
async function pollsLateAndAgain(
  client: Reader,
  { name, timezone, doneBy = "" }: StoredDefinition,
  { from, to }: Hours,
): Promise<boolean> {
  const nextAfter = async (after: number): Promise<number | undefined> =>
    orFail(await client.getSchedule(name, { nextCount: 1, after })).next[0];
  let at = await nextAfter(0);
  for (let left = CALENDAR_STEPS_MAX; at !== undefined && left > 0; left--) {
    const [time, minute] = [at, minuteAt(at, timezone)];
    const minutes = (minute < from ? from : DAY_MINUTES) - minute;
    at = await nextAfter(time - (time % MINUTE_MILLIS) + minutes * MINUTE_MILLIS - 1);
    if (at === undefined || minute < from || minute >= to) continue;
    const isNextDate = at - time < DAY_MINUTES * MINUTE_MILLIS;
    if (isNextDate && minuteAt(at, timezone) < minuteOf(doneBy)) return true;
  }
  return false;
}

/** Level 11 already took such a feed for the next day's. */
async function usuallyArrives(
  client: Reader,
  { name, timezone }: StoredDefinition,
  { from, to }: Hours,
): Promise<boolean> {
  const page = { limit: 10 * SAMPLES_MAX, before: 0, foldEmpty: true };
  const { history = [] } = orFail(await client.getScheduleHistory(name, page)).schedule ?? {};
  const minutes = history
    .filter(({ state, empty, hasOwnValues }) => state === "completed" && !empty && !hasOwnValues)
    .sort((a, b) => b.instant - a.instant)
    .slice(0, SAMPLES_MAX)
    .map(({ instant }) => minuteAt(instant, timezone));
  return 3 * minutes.filter((one) => from <= one && one < to).length > 2 * minutes.length;
}

/** The date of the last time up to `at` of a daily need, of which `needAt` is any time. */
export const neededDate = (at: number, needAt: number, timezone: string): string =>
  localDate(at - minuteAt(needAt, timezone) * MINUTE_MILLIS, timezone);

export const minuteOf = (text: string): number =>
  60 * Number(text.slice(0, 2)) + Number(text.slice(3, 5));

export const minuteAt = (at: number, timezone: string): number =>
  minuteOf(localTime(at, timezone).slice("YYYY-MM-DDT".length));

const timeOfDay = (minute: number): string =>
  new Date(minute * MINUTE_MILLIS).toISOString().slice("YYYY-MM-DDT".length, -":00.000Z".length);
