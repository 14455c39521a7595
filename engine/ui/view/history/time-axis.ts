import { localTime } from "../../../lib/time/local-time.ts";
import { zoneOffset } from "../../../lib/time/zone-rules.ts";

/** A period, drawn across `width` cells in a time zone. */
export type Scale = {
  readonly since: number;
  readonly until: number;
  readonly width: number;
  readonly timezone: string;
};

export type Tick = { readonly at: number; readonly cell: number; readonly label: string };

const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];
const STEPS = [
  ...[1, 2, 5, 10, 15, 30].map((count) => count * SECOND),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * MINUTE),
  ...[1, 2, 3, 6, 12].map((count) => count * HOUR),
  ...[1, 2, 7].map((count) => count * DAY),
];
/** The minimum distance between ticks, which leaves space for a label with seconds. */
const TICK_CELLS = 10;

/** The fractional position of a time; outside 0 to `width` if the time is outside the period. */
export const axisPosition = ({ since, until, width }: Scale, at: number): number =>
  ((at - since) / (until - since)) * width;

/** Ticks at round local times. */
export function axisTicks(scale: Scale): readonly Tick[] {
  const { since, until, width, timezone } = scale;
  const least = ((until - since) / width) * TICK_CELLS;
  const step = STEPS.find((millis) => millis >= least) ?? Math.ceil(least / DAY) * DAY;
  const offset = zoneOffset(since, timezone);
  const ticks: Tick[] = [];
  for (let at = Math.ceil((since + offset) / step) * step - offset; at < until; at += step) {
    // After a change to or from daylight saving time, the tick stays on the round local time.
    const instant = step > HOUR ? at + offset - zoneOffset(at, timezone) : at;
    const cell = Math.floor(axisPosition(scale, instant));
    if (cell < width)
      ticks.push({ at: instant, cell, label: tickLabel(localTime(instant, timezone), step) });
  }
  return ticks;
}

function tickLabel(time: string, step: number): string {
  if (step < MINUTE) return time.slice(11, 19);
  return step >= DAY || time.includes("T00:00") ? time.slice(5, 10) : time.slice(11, 16);
}

/** `2026-12-24 22:00 to 2026-12-25 06:00 (Europe/Paris)`; a short period has seconds. */
export function periodText({ since, until, timezone }: Scale): string {
  const length = until - since < HOUR ? 19 : 16;
  const text = (at: number): string => localTime(at, timezone).slice(0, length).replace("T", " ");
  const [from, to] = [text(since), text(until)];
  return `${from} to ${from.slice(0, 10) === to.slice(0, 10) ? to.slice(11) : to} (${timezone})`;
}
