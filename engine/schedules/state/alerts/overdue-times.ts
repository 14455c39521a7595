import type { Alert } from "../../model/schedule.ts";
import { runsBefore } from "../runs/read-runs.ts";
import { droppedForDay, lastOverdueDrop, lastResult, newlyDropped } from "./dropped-times.ts";
import { jobWaits } from "./job-waits.ts";
import { overdueOnLostNodes } from "./lost-jobs.ts";
import { overdueJobs } from "./overdue-jobs.ts";
import { heldCursorTime, type OwedTime } from "./owed-times.ts";
import { HOUR_MILLIS, isLeftToLimit, onClocks, type Review } from "./review.ts";
import {
  firstUndecided,
  heldUpAcrossPause,
  overdueForNeeds,
  overdueInQueue,
  overdueUndecided,
} from "./waiting-times.ts";

/**
 * The alert `stuck`. Every due time gets a result or a message: a cause may bring the message
 * forward, but can never turn it off. The first row that applies gives the grace (ADR-0160).
 *
 * | A time that                                              | Is overdue                                   |
 * |----------------------------------------------------------|----------------------------------------------|
 * | Waits for a need that is invalid, paused or failed       | At once                                      |
 * | Has or awaits a job past its `timeout` on a lost node    | At once, also for a manual run               |
 * | Waits for a node, capacity or quota                      | At the next time; after an hour to a day     |
 * | Waits for anything else, or was never decided            | After a day                                  |
 * | Is executing, and holds up no later time                 | At the next time; after at least three days  |
 * | Is dropped, and its neighbours are over an hour away     | At once                                      |
 * | Is the second replaced run since a result                | At once                                      |
 * | Is dropped in an outage (`missed`) or absence            | If that leaves over an hour without a run    |
 * | Is dropped for any other reason                          | When no run has ended for a day              |
 *
 * Any other executing run is not overdue, but the times that it holds up are.
 */

/** Limit on the records that are searched for the last time that was due. */
const RECORDS_MAX = 200;

/** All of them, so that the leader keeps seeing each wait. The most specific cause comes first. */
export const overdueTimes = (review: Review): readonly OwedTime[] =>
  review.schedule.paused ? [] : [...eachOverdueTime(review)];

/** A drop is among the overdue times only until its review, but remains a cause until a later result. */
export const newestCause = (review: Review, overdue: readonly OwedTime[]): OwedTime | undefined =>
  [...overdue, lastOverdueDrop(review) ?? []].flat().sort((a, b) => b.at - a.at)[0];

function* eachOverdueTime(review: Review): Generator<OwedTime> {
  const { view, schedule, now } = review;
  const waits = jobWaits(view, schedule, now);
  const held = heldCursorTime(review);
  const byGrace = [
    ...overdueOnLostNodes(review),
    ...overdueJobs(review, waits),
    ...overdueInQueue(review, waits),
    ...overdueUndecided(review),
    ...droppedForDay(review),
    ...heldUpAcrossPause(review, waits),
  ];
  yield* overdueForNeeds(review);
  if (!review.isSettling) yield* byGrace;
  if (held?.isStuck && !(held.isEmpty && isLeftToLimit(review, held.at))) yield held;
  yield* newlyDropped(review);
}

/**
 * Whether an active alert ends. Each late run would otherwise end it, and the next begin it again.
 * It lasts until every due time is settled, or a run that started within an hour has ended since.
 */
export function isBackInStep(review: Review, { since }: Alert): boolean {
  if (overdueTimes({ ...review, isSettling: false }).length > 0) return false;
  const { view, schedule, now } = review;
  const { waiting, blocked = [] } = schedule;
  const waits = jobWaits(view, schedule, now).filter(({ job }) => !job.hasOwnValues);
  const hasOldWait =
    blocked.some((run) => run.since <= since) ||
    waits.some(({ job, kind }) => kind !== "running" && job.submittedAt <= since) ||
    firstUndecided(review) + schedule.jitterMillis + HOUR_MILLIS < review.clockAt;
  if (waiting.length > 0 || hasOldWait || lastOverdueDrop(review)) return false;
  const { submittedAt, startedAt, finishedAt } = lastResult(review) ?? {};
  const wasPunctual = startedAt && submittedAt && startedAt - submittedAt < HOUR_MILLIS;
  if (wasPunctual && (finishedAt ?? 0) >= onClocks(review, since)) return true;
  return waits.length + blocked.length === 0 && isLastTimeSettled(review);
}

/** A dropped time whose record has no `drop` begins no alert, but does not end one either. */
function isLastTimeSettled(review: Review): boolean {
  const { view, schedule } = review;
  const last = runsBefore(view, schedule, schedule.lastAt + 1)
    .take(RECORDS_MAX)
    .find((run) => !run.hasOwnValues && run.drop !== "waived" && run.drop !== "edited");
  return last === undefined || last.at <= (lastResult(review)?.at ?? 0);
}
