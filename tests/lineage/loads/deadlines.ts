import type { UnixMillis } from "../../../engine/model/ids.ts";
import { runAt, runsBefore } from "../../../engine/state/runs/read-runs.ts";
import { DAY } from "../weeks/definition.ts";
import { timesBetween } from "./calendar.ts";
import { isSuccess, type Ledger, lastSuccessAt } from "./ledger.ts";
import type { World } from "./world.ts";

/** The rules of `done_by`, as the manual states them. */

const MIDNIGHT = { minutes: [0], isWeekdays: false };

/** The latest deadline and the one before it, unless that has been examined or need not be. */
export function openDeadline(ledger: Ledger, now: number): { from: number; at: number } | null {
  const { definition, isPaused, lastDeadline, changedAt, watchedSince } = ledger;
  if (definition.doneBy === null || isPaused) return null;
  const daily = { minutes: [definition.doneBy], isWeekdays: false };
  const [from = 0, at = 0] = timesBetween(daily, now - 3 * DAY, now).slice(-2);
  return at > Math.max(lastDeadline, changedAt, watchedSince) ? { from, at } : null;
}

export function examineDeadline(world: World): void {
  const { ledger, nl, load } = world;
  const deadline = openDeadline(ledger, nl.now);
  if (deadline === null) return;
  const { from, at } = deadline;
  const { definition, timedAt, formerTimes, watchedSince, byTime } = ledger;
  ledger.lastDeadline = at;
  const due = [...formerTimes, ...timesBetween(definition.times, timedAt, at)];
  const isCovered = (time: number): boolean => from <= time && time < at;
  if (!due.some((time) => isCovered(time) && time >= watchedSince)) return;
  if (lastSuccessAt(ledger) >= at) return;
  const polls = definition.polls || runsBefore(nl.state, load).some(({ isEmpty }) => isEmpty);
  const isPassedOver = (time: number): boolean => {
    const run = byTime.get(time);
    if (run !== undefined) return run.outcome === "empty" || (run.isTrial && !due.includes(time));
    const isWaiting = runAt(nl.state, load, time as UnixMillis)?.state === "waiting";
    return polls && time <= load.lastAt && !isWaiting;
  };
  const covered = timesBetween(definition.times, Math.max(timedAt, from - 1), at - 1);
  const lastDue = covered.at(-1) ?? at;
  const firstDue = timedAt < from ? (covered[0] ?? from) : from;
  const [midnight = 0] = timesBetween(MIDNIGHT, lastDue - 2 * DAY, lastDue).slice(-1);
  const workFrom = polls ? Math.min(firstDue, midnight) : from;
  const [latest] = [...due, ...byTime.keys(), ...load.waiting]
    .filter((time) => workFrom <= time && time < at && !isPassedOver(time))
    .sort((a, b) => b - a);
  if (latest === undefined || !isSuccess(byTime.get(latest)))
    ledger.late = { at: latest ?? workFrom, from: workFrom };
}

/** Call after every change. */
export function endLateness(ledger: Ledger): void {
  const { late, byTime, isPaused, definition } = ledger;
  if (late === null) return;
  const since = byTime.get(late.at)?.outcome === "empty" ? late.from : late.at;
  if (isPaused || definition.doneBy === null || lastSuccessAt(ledger) >= since) ledger.late = null;
}
