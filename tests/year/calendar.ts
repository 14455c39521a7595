/** The ledger's own calendar, which shares no zone rules with nl. */

export const ZONE = "Europe/Berlin";

const HOUR_MILLIS = 3_600_000;
export const DAY_MILLIS = 24 * HOUR_MILLIS;
const MARCH = 2;
const OCTOBER = 9;

/** The disturbances repeat after this many days, so that a run of this length has each of them. */
export const CYCLE_DAYS = 28;

export type Day = {
  /** From 0. */
  readonly number: number;
  readonly cycle: number;
  readonly ofCycle: number;
  /** As in `NL_SCHEDULED_DATE`. */
  readonly date: string;
  readonly ofMonth: number;
  readonly isWeekday: boolean;
  /** The first instant of the day at which local clocks show at least this time, such as `02:30`. */
  readonly at: (time: string) => number;
};

/**
 * A Monday, three weeks before a change of the clocks and a new month. The year must be within the
 * last ten, because TLS checks the validity of certificates against the real time.
 */
const FIRST_MIDNIGHT = Date.UTC(2024, MARCH, 11);

export function dayOf(number: number): Day {
  const midnight = new Date(FIRST_MIDNIGHT + number * DAY_MILLIS);
  return {
    number,
    cycle: Math.floor(number / CYCLE_DAYS),
    ofCycle: number % CYCLE_DAYS,
    date: midnight.toISOString().slice(0, 10),
    ofMonth: midnight.getUTCDate(),
    isWeekday: midnight.getUTCDay() % 6 !== 0,
    at: (time) => instantOf(midnight, time),
  };
}

function instantOf(midnight: Date, time: string): number {
  const [hour = 0, minute = 0] = time.split(":").map(Number);
  const local = midnight.getTime() + hour * HOUR_MILLIS + minute * 60_000;
  const [inSummer, inWinter] = [local - 2 * HOUR_MILLIS, local - HOUR_MILLIS];
  const summerFrom = changeIn(midnight.getUTCFullYear(), MARCH);
  const summerUntil = changeIn(midnight.getUTCFullYear(), OCTOBER);
  if (inSummer < summerFrom) return Math.min(inWinter, summerFrom);
  return inSummer < summerUntil ? inSummer : inWinter;
}

/** Clocks in the EU change on the last Sunday of the month, at 01:00 UTC. */
function changeIn(year: number, month: number): number {
  const last = new Date(Date.UTC(year, month + 1, 0, 1));
  return last.getTime() - last.getUTCDay() * DAY_MILLIS;
}
