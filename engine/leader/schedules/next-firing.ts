import {
  countInstants,
  lastInstants,
  nextInstant,
  undecidedInstant,
} from "../../calendar/instants.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { isFull } from "../../model/limits.ts";
import { CATCH_UP_ALL } from "../../model/schedule.ts";
import type { FireSchedule } from "../../state/schedules/fire-schedule.ts";
import { GRACE_MILLIS } from "../../state/schedules/put-schedule.ts";
import type { Schedule } from "../../state/schedules/schedule.ts";
import { fractionOf } from "../../state/snapshot/record-hash.ts";

/** A firing later than this counts as missed. A leader change takes only seconds. */
const LATE_MILLIS_MAX = 60_000;

/** `watchedSince` is when the schedule was created, or it or the cluster last resumed, if that is recorded. */
type Watched = Schedule & { readonly watchedSince?: UnixMillis | undefined };

export type NextFiring =
  /** Nothing is due until then. Null means until the schedule is changed. */
  | { readonly kind: "wait"; readonly until: UnixMillis | null }
  | ({
      readonly kind: "fire";
      /** False if this firing is skipped. */
      readonly starts: boolean;
    } & Pick<FireSchedule, "cause" | "instant" | "nextAt" | "missedAt" | "missedCount" | "needs">);

/**
 * What the leader must propose for a schedule at `now`. Of the missed firings it starts the latest
 * `catchUpMax`, one after another.
 */
export function nextFiring(schedule: Watched, now: UnixMillis, isIdle: boolean): NextFiring {
  const { paused, waiting } = schedule;
  const [waited] = waiting;
  if (paused) return { kind: "wait", until: null };
  const nextAt = undecidedInstant(schedule);
  if (waited !== undefined && isIdle) {
    const instant = { instant: waited, nextAt, missedAt: null } as const;
    return { kind: "fire", starts: true, cause: "waiting", ...instant };
  }
  // A firing that does not fit in the queue would be skipped, so it stays undecided until it fits.
  const mustWait =
    isFull("waitingRuns", waiting.length) || isFull("blockedRuns", schedule.blocked?.length ?? 0);
  const isQueueFull = schedule.catchUpMax === CATCH_UP_ALL && mustWait;
  if (nextAt === null || isQueueFull) return { kind: "wait", until: null };
  const startsAt = (nextAt + delayOf(schedule, nextAt)) as UnixMillis;
  return startsAt > now ? { kind: "wait", until: startsAt } : due(schedule, nextAt, now);
}

function due(schedule: Watched, nextAt: UnixMillis, now: UnixMillis): NextFiring {
  const { catchUpMax, jitterMillis } = schedule;
  const following = nextInstant(schedule, nextAt);
  const maySkip = catchUpMax !== CATCH_UP_ALL && following !== null && following <= now;
  const newest = maySkip ? lastInstants(schedule, now, Math.max(catchUpMax, 1)) : [];
  const instant = newest.findLast((at) => at >= nextAt) ?? nextAt;
  const isLate = now - instant > LATE_MILLIS_MAX + jitterMillis;
  const starts = catchUpMax > 0 || !(isLate || wasPausedAt(schedule, instant, now));
  const missedCount = countInstants(schedule, nextAt, instant) + (starts ? 0 : 1);
  return {
    kind: "fire",
    starts,
    cause: "due",
    instant,
    nextAt: instant === nextAt ? following : nextInstant(schedule, instant),
    missedAt: instant > nextAt || !starts ? nextAt : null,
    ...(missedCount > 1 && { missedCount }),
  };
}

function wasPausedAt(schedule: Watched, instant: UnixMillis, now: UnixMillis): boolean {
  const { watchedSince, when, lastAt } = schedule;
  if (watchedSince === undefined || instant >= watchedSince) return false;
  // That time is the cluster's, which can be far ahead of the clocks.
  if (watchedSince > now + LATE_MILLIS_MAX) return false;
  // A one-time schedule may be created just after its time.
  return when.kind !== "at" || watchedSince > lastAt + GRACE_MILLIS;
}

/** The jitter is derived from the firing time, so every leader computes the same delay. */
const delayOf = ({ id, jitterMillis }: Schedule, instant: UnixMillis): number =>
  Math.floor(fractionOf(`${id} ${instant}`) * jitterMillis);
