import { OWED_TIMES_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { isFull } from "../../model/limits.ts";
import type { Applying } from "../../state/applying.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { CATCH_UP_ALL, LATE_MILLIS_MAX } from "../model/schedule.ts";
import { isAway } from "./absence.ts";
import { countMisses, missCauseOf } from "./alerts/watch-schedule.ts";
import { unblocked } from "./blocked-runs.ts";
import { dependents } from "./needs-graph.ts";
import { isIdle } from "./overlap.ts";
import { missedBefore } from "./pause-schedule.ts";
import { runsBefore } from "./runs/read-runs.ts";
import { recorded } from "./runs/record-firing.ts";
import type { Schedule } from "./schedule.ts";

/** A deferred time waits in the schedule's queue, and `catch_up` decides whether it stays (ADR-0142). */

/** Oldest first. */
export const deferredTimes = ({ deferred = [], waiting }: Schedule): readonly UnixMillis[] =>
  deferred.filter((at) => waiting.includes(at));

/** Whether `skip` defers a time that meets an unfinished run, instead of skipping it. */
export function isSparedFromSkip(view: ClusterView, schedule: Schedule, at: UnixMillis): boolean {
  const { absence, delayedAfter, catchUpMax } = schedule;
  if (delayedAfter === undefined) return false;
  // An older time would otherwise run in place of the newest.
  const replacesOlder = catchUpMax <= 1 && deferredTimes(schedule).length > 0;
  if (absence !== undefined || replacesOlder) return true;
  const previous = runsBefore(view, schedule, at).find(
    ({ cause }) => cause !== "manual" && cause !== "webhook",
  );
  return (previous?.at ?? 0) <= delayedAfter;
}

/** The deferred times that `catch_up` does not keep, oldest first. Apply never calls it. */
export function surplusTimes(
  view: ClusterView,
  schedule: Schedule,
  now: number,
): readonly UnixMillis[] {
  const { catchUpMax, jitterMillis, overlap, waiting } = schedule;
  const times = deferredTimes(schedule);
  const forgone = times.filter((at) => isForgone(schedule, at, now));
  if (forgone.length > 0) return forgone;
  if (times.length === 0 || keepsAll(schedule)) return [];
  if (catchUpMax === 0)
    return times.filter((at) => at !== times.at(-1) || now - at > LATE_MILLIS_MAX + jitterMillis);
  // A higher number implies `queue`, and still counts. The queue keeps an entry free for the next time.
  if (overlap === "queue" && catchUpMax === 1)
    return isFull("waitingRuns", waiting.length) ? times.slice(0, 1) : [];
  return times.slice(0, -catchUpMax).filter((at) => !isAwaited(view, schedule, at));
}

const isForgone = (schedule: Schedule, at: number, now: number): boolean =>
  schedule.endedPauses === undefined && at < missedBefore(schedule, now);

export const keepsAll = ({ catchUpMax, overlap }: Schedule): boolean =>
  catchUpMax === CATCH_UP_ALL || (overlap === "allow" && catchUpMax > 0);

/** Records that a run does not catch up, although its needs have succeeded. */
export function dropSurplusRun(applying: Applying, schedule: Schedule, at: UnixMillis): Schedule {
  countMisses(applying, schedule, { kind: "missed", count: 1 });
  const detail = whyDropped(schedule);
  const firing = { instant: at, outcome: "missed", detail, drop: "absence" } as const;
  return recorded(applying, unblocked(schedule, at), firing);
}

/** Records that a deferred time will not start. During an absence, the alerts report that as a whole. */
export function dropDeferred(applying: Applying, schedule: Schedule, at: UnixMillis): Schedule {
  const detail = whyDropped(schedule);
  const isOverlap = schedule.overlap === "skip" && !isIdle(applying.state, schedule);
  const isQuiet = schedule.catchUpMax > 0 || isAway(schedule) || isOverlap;
  const wasPaused =
    applying.state.featureLevel < OWED_TIMES_LEVEL
      ? missCauseOf(applying, schedule, { missedAt: at }) !== "late"
      : isForgone(schedule, at, applying.at);
  countMisses(applying, schedule, { kind: "missed", count: 1 });
  const waiting = schedule.waiting.filter((one) => one !== at);
  const cause = schedule.absence === undefined && isQuiet ? "skipped" : "absence";
  const drop = wasPaused ? "waived" : cause;
  const firing = { instant: at, outcome: "missed", detail, drop } as const;
  return recorded(applying, { ...schedule, waiting }, firing);
}

function whyDropped({ absence }: Schedule): string {
  if (absence === undefined) return "it could not be started in time";
  return `it was waiting for ${absence.awaited}`;
}

/** The newest time of a dependent schedule would be skipped without this one, also through other schedules. */
export const isAwaited = (view: ClusterView, schedule: Schedule, at: UnixMillis): boolean =>
  dependents(view, schedule).some((dependent) =>
    dependent.blocked?.some(
      (run) =>
        run.needs.some((needed) => needed.schedule === schedule.id && needed.at === at) &&
        (run.at === dependent.lastAt || isAwaited(view, dependent, run.at)),
    ),
  );
