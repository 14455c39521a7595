import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { lastInstants } from "../../calendar/instants.ts";
import { undecidedInstant } from "../../calendar/planned-time.ts";
import { SCHEDULE_DEFAULTS } from "../../model/schedule.ts";
import { deferredTimes, surplusTimes } from "../../state/deferred-times.ts";
import { missedBefore } from "../../state/pause-schedule.ts";
import type { Schedule } from "../../state/schedule.ts";
import { type Edit, effectOn } from "./run-effect.ts";
import { catchUp } from "./time-effects.ts";

/** What the end of a pause does to the times that were queued before it, and to those in it. */
export function resumeEffects(edit: Edit): readonly RunEffect[] {
  const { view, now, after } = edit;
  const skipsCatchUp = missedBefore(after, now) >= now;
  const paused = skipsCatchUp
    ? catchUp({ ...edit, after: { ...after, catchUpMax: 0 } }, "no catch-up")
    : catchUp(edit);
  // The paused times are deferred behind the queue, where they take the place of older ones.
  const first = undecidedInstant(after) ?? Number.POSITIVE_INFINITY;
  const newer = lastInstants(after, now, after.catchUpMax).filter((at) => at >= first);
  const queue = {
    waiting: [...after.waiting, ...newer.toReversed()],
    deferred: [...deferredTimes(after), ...newer.toReversed()],
  };
  const surplus = surplusTimes(view, { ...after, ...queue }, now);
  const queued = (isSurplus: boolean) => ({
    of: after,
    instants: after.waiting.filter((at) => surplus.includes(at) === isSurplus),
  });
  return [
    ...effectOn(queued(true), "dropped", "will stop waiting, and be missed"),
    ...effectOn(queued(false), "released", "will start late (queued before the pause)"),
    ...paused,
  ];
}

/** The paused time that a resumption would start, unless the schedule has chosen its `catch_up`. */
export function startsOnResume(
  view: ClusterView,
  before: Schedule,
  now: UnixMillis,
): number | undefined {
  if (!before.paused || before.catchUpMax !== SCHEDULE_DEFAULTS.catchUpMax) return undefined;
  const effects = catchUp({ view, now, before, after: { ...before, paused: false } });
  return effects.find(({ kind }) => kind === "owed")?.instants[0];
}
