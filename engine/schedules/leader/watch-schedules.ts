import type { Leadership } from "../../leader/leadership.ts";
import type { SleepLog } from "../../leader/leases/sleep-log.ts";
import type { CommandBody } from "../../state/command.ts";
import type { Fact } from "../../state/fact.ts";
import { MINUTE_MILLIS } from "../state/alerts/review.ts";
import { healthOf, SCHEDULE_HEALTH } from "../state/alerts/schedule-health.ts";
import type { AlertReview } from "../state/alerts/set-alerts.ts";
import { SCHEDULE } from "../state/schedule.ts";
import { nextReviewAt, reviewSchedule } from "./due-alerts.ts";

const POLL_MILLIS = 1_000;
/** The other schedules are reviewed by the next poll. */
const REVIEWS_MAX = 100;

/**
 * Proposes the difference between the alerts that are due and those that are stored. It continues
 * without a majority of clocks, because no schedule runs then, which its alerts must report.
 */
export class WatchSchedules {
  readonly #leadership: Leadership;
  /** When each schedule needs its next review; 0 after a change. Absent if only a change can matter. */
  readonly #dueAt = new Map<string, number>();
  /** No entry of `#dueAt` is earlier, so that idle schedules cost a poll nothing. */
  #earliestAt = 0;
  /** By schedule: since when each of its present waits has been seen. */
  readonly #sightings = new Map<string, ReadonlyMap<string, number>>();
  readonly #sleeps: Pick<SleepLog, "inactiveMillis">;
  readonly #startedAt: number;

  constructor(leadership: Leadership, sleeps: Pick<SleepLog, "inactiveMillis">) {
    this.#leadership = leadership;
    this.#sleeps = sleeps;
    this.#startedAt = leadership.options.replica.time();
  }

  start(): void {
    const { view } = this.#leadership.options.replica;
    for (const name of view.records(SCHEDULE).keys()) this.#reviewSoon(name);
    this.#poll();
  }

  onFacts(facts: readonly Fact[]): void {
    const { view } = this.#leadership.options.replica;
    for (const fact of facts) {
      if (fact.kind === "job-changed") {
        const name = view.jobs.get(fact.jobId)?.scheduled?.schedule;
        if (name !== undefined) this.#reviewSoon(name);
      } else if (fact.kind === "record-changed") {
        const { recordKind, id } = fact;
        if (recordKind === SCHEDULE.name || recordKind === SCHEDULE_HEALTH.name)
          this.#reviewSoon(id);
      }
    }
  }

  #reviewSoon(name: string): void {
    this.#dueAt.set(name, 0);
    this.#earliestAt = 0;
  }

  #poll(): void {
    this.#leadership.poll(POLL_MILLIS, () => {
      const command = this.#reviewDue();
      if (command === null) this.#poll();
      else this.#leadership.propose(command, () => this.#poll());
    });
  }

  #reviewDue(): CommandBody | null {
    const { replica } = this.#leadership.options;
    const now = Math.max(replica.time(), replica.clockTime());
    if (now < this.#earliestAt) return null;
    const isSettling =
      now - this.#startedAt < MINUTE_MILLIS || this.#sleeps.inactiveMillis(MINUTE_MILLIS) > 0;
    const reviews: AlertReview[] = [];
    let earliestAt = Infinity;
    for (const [name, dueAt] of this.#dueAt) {
      const review = dueAt <= now && this.#review(name, isSettling);
      earliestAt = Math.min(earliestAt, dueAt > now ? dueAt : (this.#dueAt.get(name) ?? Infinity));
      if (review && reviews.push(review) === REVIEWS_MAX) break;
    }
    this.#earliestAt = earliestAt;
    const seenIndex = replica.view.appliedIndex;
    return reviews.length === 0 ? null : { kind: "set-alerts", reviews, seenIndex };
  }

  #review(name: string, isSettling: boolean): AlertReview | null {
    const { replica } = this.#leadership.options;
    const [{ view }, now] = [replica, replica.time()];
    const schedule = view.records(SCHEDULE).get(name);
    const watched = schedule && { view, schedule, health: healthOf(view, name, now), now };
    const [before, seen] = [this.#sightings.get(name), new Map<string, number>()];
    const firstSeen = (key: string): number => seen.getOrInsert(key, before?.get(key) ?? now);
    const clockAt = replica.clockTime();
    const review = watched && reviewSchedule(watched, clockAt, { firstSeen, isSettling });
    if (seen.size === 0) this.#sightings.delete(name);
    else this.#sightings.set(name, seen);
    // The schedule stays due, because the proposal can fail.
    if (review) return review;
    const nextAt = watched ? nextReviewAt(watched, clockAt) : Infinity;
    if (nextAt === Infinity) this.#dueAt.delete(name);
    else this.#dueAt.set(name, nextAt);
    return null;
  }
}
