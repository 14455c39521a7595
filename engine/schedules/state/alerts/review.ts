import type { UnixMillis } from "../../../model/ids.ts";
import { activeMillis } from "../../../state/cluster/pause.ts";
import type { PresentTimes } from "../substitutes.ts";
import type { Watched } from "./schedule-health.ts";

/** What only the present leader knows. */
export type Observations = {
  /** Since when every review has found the wait that `key` names; `now` if the last one has not. */
  readonly firstSeen: (key: string, now: number) => number;
  /** It has led or been awake for less than a minute, so that work may be about to start. */
  readonly isSettling: boolean;
};

/** A schedule, with all that decides its alerts. `now` is the cluster's time. */
export type Review = Watched &
  Observations & {
    /** The time of the servers' clocks. It is before `now` for a while after they were set back. */
    readonly clockAt: UnixMillis;
    readonly times: PresentTimes;
  };

export const MINUTE_MILLIS = 60_000;
export const HOUR_MILLIS = 60 * MINUTE_MILLIS;
export const DAY_MILLIS = 24 * HOUR_MILLIS;

export const UNOBSERVED: Observations = { firstSeen: (_, now) => now, isSettling: false };

/** A scheduled time as the cluster's time, and the reverse. */
export const inLogTime = ({ now, clockAt }: Review, at: number): number => at + now - clockAt;
export const onClocks = ({ now, clockAt }: Review, at: number): number => at - now + clockAt;

/** The time since `since` in which neither the schedule nor the cluster was paused. */
export const waitedMillis = ({ view, health, now }: Review, since: number): number =>
  activeMillis(view, Math.max(since, health.watchedSince), now);

/** To the nearer of the neighbouring times. */
export const distanceOf = ({ schedule, times }: Review, at: number): number =>
  Math.min(times.next(schedule, at) - at, at - times.previous(schedule, at));

export const isFrequent = (review: Review, at: number): boolean =>
  distanceOf(review, at) <= HOUR_MILLIS;

/** Whether `no_success_for` watches this time in place of `stuck`. */
export const isLeftToLimit = (review: Review, at: number): boolean =>
  review.schedule.noSuccessForMillis > 0 && isFrequent(review, at);

/** The grace of a day. For a frequent time, `no_success_for` can lengthen it, and its alert suffices. */
export function dayMillis(review: Review, at: number): number {
  if (!isLeftToLimit(review, at)) return DAY_MILLIS;
  if (review.health.alerts.some(({ kind }) => kind === "no_success_for")) return Infinity;
  return Math.max(DAY_MILLIS, review.schedule.noSuccessForMillis + MINUTE_MILLIS);
}
