import type { UnixMillis } from "../../model/ids.ts";
import { isFull } from "../../model/limits.ts";
import { fractionOf } from "../../state/hash/record-hash.ts";
import { countInstants, lastInstants, nextInstant } from "../calendar/instants.ts";
import { afterLast, plannedInstant, plannedWall } from "../calendar/planned-time.ts";
import { CATCH_UP_ALL, LATE_MILLIS_MAX } from "../model/schedule.ts";
import { isAway } from "../state/absence.ts";
import { deferredTimes } from "../state/deferred-times.ts";
import type { FireSchedule } from "../state/fire-schedule.ts";
import { GRACE_MILLIS } from "../state/put-schedule.ts";
import type { EndedPause, Schedule } from "../state/schedule.ts";
import { nextMissedPause } from "./paused-times.ts";

/** `watchedSince` is when the schedule was created, or it or the cluster last resumed, if that is recorded. */
type Watched = Schedule & { readonly watchedSince?: UnixMillis | undefined };

type Review = {
  readonly clockAt: UnixMillis;
  readonly mayStart: boolean;
  /** How long after `clockAt` the run would start. */
  readonly delayMillis?: number;
};

export type NextFiring =
  /** Nothing is due until then. Null means until the schedule is changed. */
  | { readonly kind: "wait"; readonly until: UnixMillis | null }
  | ({
      readonly kind: "fire";
      /** False if this firing is skipped. */
      readonly starts: boolean;
    } & Pick<
      FireSchedule,
      "cause" | "instant" | "nextAt" | "nextWall" | "missedAt" | "missedCount" | "needs"
    >);

/**
 * What the leader must propose for a schedule at `now`. Of the missed firings it starts the latest
 * `catchUpMax`, one after another.
 */
export function nextFiring(schedule: Watched, now: UnixMillis, mayDequeue: boolean): NextFiring {
  const [waited] = schedule.waiting;
  if (schedule.paused) return { kind: "wait", until: null };
  if (waited === undefined || !mayDequeue) return nextDue(schedule, now);
  // A time that is due may take the place of a deferred one.
  const newer = deferredTimes(schedule).length > 0 ? nextDue(schedule, now) : null;
  if (newer?.kind === "fire" && !isFull("waitingRuns", schedule.waiting.length)) return newer;
  const instant = { instant: waited, nextAt: plannedInstant(schedule), missedAt: null } as const;
  return { kind: "fire", starts: true, cause: "waiting", ...instant };
}

function nextDue(schedule: Watched, now: UnixMillis): NextFiring {
  const { waiting } = schedule;
  const nextAt = plannedInstant(schedule);
  if (nextAt === null) return { kind: "wait", until: null };
  const pause = nextMissedPause(schedule, { at: nextAt, now });
  const lastMissedAt = Math.min(now, (pause?.until ?? 0) - 1) as UnixMillis;
  if (pause && pause.from < nextAt && nextAt <= lastMissedAt)
    return due({ ...schedule, catchUpMax: 0 }, nextAt, { clockAt: lastMissedAt, mayStart: false });
  // A firing that does not fit in the queue would be skipped, so it stays undecided until it fits.
  const mustWait =
    isFull("waitingRuns", waiting.length) || isFull("blockedRuns", schedule.blocked?.length ?? 0);
  const isQueueFull = schedule.catchUpMax === CATCH_UP_ALL && mustWait;
  if (isQueueFull) return { kind: "wait", until: null };
  const startsAt = (afterLast(schedule, nextAt) + delayOf(schedule, nextAt)) as UnixMillis;
  const holdMillis = isHeld(schedule) ? LATE_MILLIS_MAX : 0;
  const until = (startsAt + holdMillis) as UnixMillis;
  if (until > now) return { kind: "wait", until };
  const clockAt = (now - holdMillis) as UnixMillis;
  if (pause && nextAt <= pause.from) return dueBefore(pause, schedule, { nextAt, clockAt });
  return due(schedule, nextAt, { clockAt, mayStart: true });
}

/**
 * A time that jitter or a full queue has kept undecided until a pause began follows `catch_up`.
 * The times since the pause can take its place, but the paused ones cannot.
 */
function dueBefore(
  { from, until }: EndedPause,
  schedule: Schedule,
  { nextAt, clockAt }: { readonly nextAt: UnixMillis; readonly clockAt: UnixMillis },
): NextFiring {
  const { catchUpMax } = schedule;
  const latest = catchUpMax === CATCH_UP_ALL ? [] : lastInstants(schedule, clockAt, catchUpMax);
  const newerCount = latest.filter((at) => at >= until).length;
  const unpaused = { ...schedule, catchUpMax: catchUpMax - newerCount, watchedSince: undefined };
  const lastAt = Math.min(clockAt, from) as UnixMillis;
  return due(unpaused, nextAt, { clockAt: lastAt, mayStart: true, delayMillis: clockAt - lastAt });
}

/**
 * With `overlap: allow`, no queue can keep a time during an absence, so the leader leaves it
 * undecided. It starts if a node returns before it is late, and is missed otherwise.
 */
const isHeld = (schedule: Schedule): boolean =>
  schedule.overlap === "allow" && schedule.catchUpMax === 0 && isAway(schedule);

function due(schedule: Watched, nextAt: UnixMillis, review: Review): NextFiring {
  const { clockAt, mayStart, delayMillis = 0 } = review;
  const { catchUpMax } = schedule;
  // Time zone rules that move a run into the past do not make it late.
  const movedMillis = Math.max(0, (schedule.nextAt ?? 0) - nextAt);
  const now = Math.max(nextAt, clockAt - movedMillis) as UnixMillis;
  const second = nextInstant(schedule, nextAt);
  const chosen = second !== null && second <= now ? firstOwed(schedule, nextAt, now) : nextAt;
  const isLate = isTooLate(schedule, now + delayMillis - chosen);
  const isOnTime = mayStart && !isLate && !wasPausedAt(schedule, chosen + movedMillis, now);
  const starts = catchUpMax > 0 || isOnTime;
  const missedCount = countInstants(schedule, nextAt, chosen) + (starts ? 0 : 1);
  const instant = afterLast(schedule, chosen);
  const following = chosen === nextAt ? second : nextInstant(schedule, chosen);
  // Nor do they make the runs after it late, of which none could have started before now.
  const earliest = movedMillis > 0 ? Math.max(clockAt, instant + 1) : 0;
  return {
    kind: "fire",
    starts,
    cause: "due",
    instant,
    nextAt: following && (Math.max(following, earliest) as UnixMillis),
    nextWall: plannedWall(schedule, following),
    missedAt: chosen > nextAt || !starts ? afterLast(schedule, nextAt) : null,
    ...(missedCount > 1 && { missedCount }),
  };
}

const isTooLate = (schedule: Schedule, lateMillis: number): boolean =>
  isHeld(schedule) || lateMillis > LATE_MILLIS_MAX + schedule.jitterMillis;

/** Of several due times from `nextAt` on, the first that `catch_up` starts. */
function firstOwed(schedule: Watched, nextAt: UnixMillis, now: UnixMillis): UnixMillis {
  const { catchUpMax } = schedule;
  if (catchUpMax === CATCH_UP_ALL) return nextAt;
  return (
    lastInstants(schedule, now, Math.max(catchUpMax, 1)).findLast((at) => at >= nextAt) ?? nextAt
  );
}

function wasPausedAt(schedule: Watched, instant: number, now: UnixMillis): boolean {
  const { watchedSince, when, lastAt } = schedule;
  if (watchedSince === undefined || instant >= watchedSince) return false;
  // That time is the cluster's, which can be far ahead of the clocks.
  if (watchedSince > now + LATE_MILLIS_MAX) return false;
  // A one-time schedule may be created just after its time.
  return when.kind !== "at" || watchedSince > lastAt + GRACE_MILLIS;
}

/** The jitter is derived from the firing time, so every leader computes the same delay. */
export const delayOf = ({ id, jitterMillis }: Schedule, instant: UnixMillis): number =>
  Math.floor(fractionOf(`${id} ${instant}`) * jitterMillis);
