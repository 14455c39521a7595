import { OUTCOMES_LEVEL } from "../model/feature-level.ts";
import { healthOf, SCHEDULE_HEALTH } from "../state/alerts/schedule-health.ts";
import type { AlertReview } from "../state/alerts/set-alerts.ts";
import type { CommandBody } from "../state/command.ts";
import type { Fact } from "../state/fact.ts";
import { SCHEDULE } from "../state/schedules/schedule.ts";
import type { Leadership } from "./leadership.ts";
import { reviewBefore12 } from "./legacy/review-alerts.ts";
import { nextReviewAt, reviewSchedule } from "./schedules/due-alerts.ts";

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

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  start(): void {
    const { view } = this.#leadership.options.replica;
    for (const name of view.records(SCHEDULE).keys()) this.#dueAt.set(name, 0);
    this.#poll();
  }

  onFacts(facts: readonly Fact[]): void {
    const { view } = this.#leadership.options.replica;
    for (const fact of facts) {
      if (fact.kind === "job-changed") {
        const name = view.jobs.get(fact.jobId)?.scheduled?.schedule;
        if (name !== undefined) this.#dueAt.set(name, 0);
      } else if (fact.kind === "record-changed") {
        const { recordKind, id } = fact;
        if (recordKind === SCHEDULE.name || recordKind === SCHEDULE_HEALTH.name)
          this.#dueAt.set(id, 0);
      }
    }
  }

  #poll(): void {
    this.#leadership.poll(POLL_MILLIS, () => {
      const { replica } = this.#leadership.options;
      const command =
        replica.view.featureLevel < OUTCOMES_LEVEL ? reviewBefore12(replica) : this.#reviewDue();
      if (command === null) this.#poll();
      else this.#leadership.propose(command, () => this.#poll());
    });
  }

  #reviewDue(): CommandBody | null {
    const { replica } = this.#leadership.options;
    const now = Math.max(replica.time(), replica.clockTime());
    const reviews: AlertReview[] = [];
    for (const [name, dueAt] of this.#dueAt) {
      const review = dueAt <= now && this.#review(name);
      if (review && reviews.push(review) === REVIEWS_MAX) break;
    }
    const seenIndex = replica.view.appliedIndex;
    return reviews.length === 0 ? null : { kind: "set-alerts", reviews, seenIndex };
  }

  #review(name: string): AlertReview | null {
    const { replica } = this.#leadership.options;
    const [{ view }, now] = [replica, replica.time()];
    const schedule = view.records(SCHEDULE).get(name);
    const watched = schedule && { view, schedule, health: healthOf(view, name, now), now };
    const review = watched && reviewSchedule(watched, replica.clockTime());
    // The schedule stays due, because the proposal can fail.
    if (review) return review;
    const nextAt = watched ? nextReviewAt(watched) : Infinity;
    if (nextAt === Infinity) this.#dueAt.delete(name);
    else this.#dueAt.set(name, nextAt);
    return null;
  }
}
