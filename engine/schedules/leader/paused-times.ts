import type { UnixMillis } from "../../model/ids.ts";
import { CLUSTER, PAUSES } from "../../state/cluster/pause.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { LATE_MILLIS_MAX } from "../model/schedule.ts";
import { dueSince, healthOf } from "../state/alerts/schedule-health.ts";
import type { MissCause } from "../state/fire-schedule.ts";
import { missedPauses } from "../state/pause-schedule.ts";
import type { EndedPause, Schedule } from "../state/schedule.ts";

/** Which scheduled times a pause covers. Every time here is one of the servers' clocks. */

type Moment = { readonly at: UnixMillis; readonly now: UnixMillis };

/** The pause without catch-up that contains `at`, or else the first one after it. */
export const nextMissedPause = (schedule: Schedule, { at, now }: Moment): EndedPause | undefined =>
  missedPauses(schedule).find(({ until }) => at < until && hasPassed(until, now));

/** 0 if no resumption has passed. */
export function clusterResumedAt(view: ClusterView, now: UnixMillis): UnixMillis {
  const record = view.records(PAUSES).get(CLUSTER);
  const end = record?.resumedOnClocks ?? record?.pauses.at(-1)?.endedAt ?? 0;
  return (hasPassed(end, now) ? end : 0) as UnixMillis;
}

export function planMissCause(view: ClusterView, schedule: Schedule, moment: Moment): MissCause {
  const { at, now } = moment;
  const precedesPause = at <= (nextMissedPause(schedule, moment)?.from ?? 0);
  if (!precedesPause && at < dueSince(healthOf(view, schedule.id, now))) return "schedule-paused";
  return at < clusterResumedAt(view, now) ? "cluster-paused" : "late";
}

/** An end that is still ahead stems from wrong clocks, and must not cover the times until then. */
const hasPassed = (end: number, now: UnixMillis): boolean => end <= now + LATE_MILLIS_MAX;
