import type { Job } from "../../../state/cluster-state.ts";
import {
  DAY_MILLIS,
  dayMillis,
  HOUR_MILLIS,
  inLogTime,
  type Review,
  waitedMillis,
} from "./review.ts";

/** How long a time may wait before it is overdue. `overdue-times.ts` has the table of graces. */

/**
 * The usual grace: a day since the time was due, or since `since`. Pauses do not count.
 *
 * Example: Monday 02:00 is overdue on Tuesday at 02:00. If the cluster was paused for three hours
 * meanwhile, it is overdue at 05:00.
 */
export function hasWaitedDay(review: Review, at: number, since = inLogTime(review, at)): boolean {
  const millis = since < review.now ? waitedMillis(review, since) : 0;
  // The calendar is slow, and cannot shorten the day.
  return millis >= DAY_MILLIS && millis >= dayMillis(review, at);
}

/**
 * The grace without a node: one period of the schedule, but at least an hour and at most a day.
 *
 * Example: a poll every five minutes has an hour, a job every six hours has six, and a weekly one a day.
 */
export const lacksNodeTooLong = (
  { schedule, times }: Review,
  at: number,
  millis: number,
): boolean =>
  millis >= HOUR_MILLIS && millis >= Math.min(DAY_MILLIS, times.next(schedule, at) - at);

/**
 * For how long this leader has seen the wait that `key` names. A review that does not call this
 * ends the observation, and so does an election.
 */
export const seenFor = (review: Review, key: string): number =>
  waitedMillis(review, review.firstSeen(key, review.now));

/** The job is of a time's first run. A manual run, a backfill, a delivery or a rerun is not. */
export const isDueJob = ({ runCause, rerunCause }: Job): boolean =>
  (runCause === "time" || runCause === "needs") && rerunCause === undefined;
