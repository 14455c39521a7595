import type { Client, ScheduleFiring } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import { localTime } from "../../engine/lib/time/local-time.ts";
import { OVERDUE_LEVEL, RUN_RECORDS_LEVEL } from "../../engine/model/feature-level.ts";
import { asFailure, orFail } from "../cli/nl-failure.ts";
import { minuteAt, minuteOf, neededDate } from "./lost-alerts.ts";

/**
 * The schedules that level 14 would alert about, according to their recent times and their calendars.
 * The servers run an earlier release, so only the text of their records shows why a time was skipped.
 */

type Reader = Pick<Client, "listSchedules" | "getSchedule" | "getScheduleHistory">;
type Listed = Extract<Awaited<ReturnType<Reader["listSchedules"]>>, { ok: true }>;
type Schedule = Listed["value"]["schedules"][number];
type Definition = NonNullable<Schedule["definition"]>;

/** `runs` are its recent regular times, oldest first. */
type Recent = Schedule & {
  readonly definition: Definition;
  readonly runs: readonly ScheduleFiring[];
  readonly now: number;
};

const HOUR_MILLIS = 3_600_000;
const DAILY_MILLIS = 25 * HOUR_MILLIS;
/** Two weeks of a nightly schedule. */
const RECENT_TIMES = 14;
/** Two years of a weekly schedule. */
const NEXT_TIMES = 105;
const PARALLEL_READS = 16;
const OWN_LIMIT = "if that is normal, set alert.no_success_for";

export async function newAlerts(
  client: Reader,
  level: number,
  now = Date.now(),
): Promise<string[]> {
  if (level < RUN_RECORDS_LEVEL || level >= OVERDUE_LEVEL) return [];
  try {
    const { schedules } = orFail(await client.listSchedules());
    const definitions = schedules.flatMap(({ definition }) => definition ?? []);
    const linesOf = async (definition: Definition) =>
      [
        ...(await fromHistory(client, definition.name, now)),
        ...(await holidays(client, definition, definitions)),
      ].map((line) => cleanLine(`at level ${OVERDUE_LEVEL}, schedule ${definition.name}: ${line}`));
    const lines: string[] = [];
    for (let start = 0; start < definitions.length; start += PARALLEL_READS) {
      const batch = definitions.slice(start, start + PARALLEL_READS);
      lines.push(...(await Promise.all(batch.map(linesOf))).flat());
    }
    return lines;
  } catch (error) {
    const { message } = asFailure(error);
    return [cleanLine(`cannot list the schedules that would start alerting: ${message}`)];
  }
}

async function fromHistory(client: Reader, name: string, now: number): Promise<string[]> {
  const page = { limit: RECENT_TIMES, before: 0, foldEmpty: true };
  const { schedule } = orFail(await client.getScheduleHistory(name, page));
  if (schedule?.definition === undefined) return [];
  const runs = schedule.history.filter(
    ({ cause, hasOwnValues }) => cause !== "manual" && !hasOwnValues,
  );
  const recent = { ...schedule, definition: schedule.definition, runs, now };
  const isStuck = schedule.alerts.some(({ kind }) => kind === "stuck");
  const stuck = isStuck ? undefined : (dropped(recent) ?? waiting(recent));
  return [stuck, scatteredFailures(recent), earlyFile(recent)].filter((line) => line !== undefined);
}

function dropped({ definition, runs, nextAt, now }: Recent): string | undefined {
  const { overlap, noSuccessForMillis, timezone } = definition;
  if (noSuccessForMillis > 0) return undefined;
  const isReplaced = (run?: ScheduleFiring) => overlap === "replace" && run?.state === "cancelled";
  const isSkipped = ({ outcome, empty, detail }: ScheduleFiring): boolean =>
    outcome === "skipped" && !empty && !detail.startsWith("cancelled by");
  const overdue = runs.findLast((run, i) => {
    const [previous, next] = [
      runs[i - 1]?.instant ?? 0,
      runs[i + 1]?.instant ?? (nextAt || Infinity),
    ];
    const isHoliday = run.detail.endsWith("excepted date");
    const isRare =
      Math.min(run.instant - previous, next - run.instant) >
      (isHoliday ? DAILY_MILLIS : HOUR_MILLIS);
    return isReplaced(run) ? isRare || isReplaced(runs[i - 1]) : isRare && isSkipped(run);
  });
  if (overdue !== undefined) {
    const fate = `${isReplaced(overdue) ? "replaced" : "skipped"}, like that of ${localTime(overdue.instant, timezone || "UTC")}`;
    return `stuck begins when a run is ${fate}; ${OWN_LIMIT}`;
  }
  const lastEnd = Math.max(...runs.map(({ finishedAt = 0 }) => finishedAt));
  const isHeldUp = (run: ScheduleFiring) =>
    isSkipped(run) && !run.detail.endsWith("excepted date") && run.instant > lastEnd;
  const heldUp = runs.filter(isHeldUp);
  // A frequent schedule's last page is shorter than an hour.
  const isLong = heldUp.length === RECENT_TIMES || (heldUp[0]?.instant ?? now) <= now - HOUR_MILLIS;
  return isLong
    ? `its times are being skipped, and stuck begins if no run ends for a day; ${OWN_LIMIT}`
    : undefined;
}

/** A wait for a need has its alert already. */
function waiting({ definition, runs, waiting: queue, nextAt, now }: Recent): string | undefined {
  const unstarted = runs.find(({ state, startedAt }) => state === "running" && !startedAt);
  const at = Math.min(
    unstarted?.instant ?? Infinity,
    ...queue,
    (!definition.paused && nextAt) || Infinity,
  );
  if (at > now - HOUR_MILLIS) return undefined;
  const time = localTime(at, definition.timezone || "UTC");
  return `the run of ${time} is still waiting, which can raise stuck; see: nl explain ${definition.name}`;
}

function scatteredFailures({ definition: { failingRuns = 1 }, runs }: Recent): string | undefined {
  const since = runs.slice(
    runs.findLastIndex(({ state, empty }) => state === "completed" && !empty) + 1,
  );
  const isAffected =
    since.some(({ state }) => state === "failed") && since.some(({ empty }) => empty);
  if (failingRuns === 1 || !isAffected) return undefined;
  return `failing begins after ${failingRuns} failures without a success, also if runs between them are empty`;
}

function earlyFile({ definition, runs }: Recent): string | undefined {
  const { doneBy, doneFrom, timezone } = definition;
  if (doneBy === undefined || doneFrom !== undefined || !runs.some(({ empty }) => empty))
    return undefined;
  const isAfterDeadline = ({ state, empty, instant }: ScheduleFiring): boolean =>
    state === "completed" && !empty && minuteAt(instant, timezone || "UTC") > minuteOf(doneBy);
  if (!runs.some(isAfterDeadline)) return undefined;
  return `after a missed done_by, a success later on that day no longer meets the next one; if its file arrives the evening before, set alert.done_from`;
}

async function holidays(
  client: Reader,
  { name, cron, everyMillis, at, triggers, noSuccessForMillis }: Definition,
  all: readonly Definition[],
): Promise<string[]> {
  const needs = all.filter(
    (one) => triggers?.needs.includes(one.name) && one.triggers?.except.length,
  );
  const inheritsTimes = cron === "" && !everyMillis && !at;
  if (needs.length === 0 || inheritsTimes || noSuccessForMillis > 0) return [];
  const timesOf = async (of: string, nextCount: number) =>
    orFail(await client.getSchedule(of, { nextCount, after: 0 })).next;
  const rare = (await timesOf(name, NEXT_TIMES)).filter(
    (time, i, times) =>
      Math.min(time - (times[i - 1] ?? 0), (times[i + 1] ?? Infinity) - time) > DAILY_MILLIS,
  );
  const lines: string[] = [];
  for (const need of needs) {
    const [first = 0] = await timesOf(need.name, 1);
    const dates = rare.map((time) => neededDate(time, first, need.timezone || "UTC"));
    const date = dates.find((one) => need.triggers?.except.includes(one));
    if (date)
      lines.push(
        `stuck begins when it is skipped because ${need.name} does not run on ${date}; to skip it on purpose, add its date to its own except`,
      );
  }
  return lines;
}
