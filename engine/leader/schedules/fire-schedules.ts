import { mintJobId, type UnixMillis } from "../../model/ids.ts";
import { SCHEDULE_HEALTH } from "../../state/alerts/schedule-health.ts";
import { changesPause, currentPause, pausesOf } from "../../state/cluster/pause.ts";
import type { Fact } from "../../state/fact.ts";
import { isIdle } from "../../state/schedules/overlap.ts";
import { SCHEDULE, type Schedule } from "../../state/schedules/schedule.ts";
import { firingIds } from "../../state/schedules/start-run.ts";
import type { Leadership } from "../leadership.ts";
import { neededTimes, nextReview } from "./needed-times.ts";
import { type NextFiring, nextFiring } from "./next-firing.ts";

/** Wall clocks can be set, so no timer is trusted for longer than this. */
const POLL_MILLIS_MAX = 5_000;
/** Retry delay after a failed proposal, and while clocks disagree. */
const RETRY_MILLIS = 500;

/**
 * Proposes each firing of each schedule when it is due by the servers' clocks. A late or deposed
 * leader is harmless, because apply decides each firing once. Schedules pause while clocks disagree.
 */
export class FireSchedules {
  readonly #leadership: Leadership;
  readonly #proposed = new Set<string>();
  #cancelPoll: (() => void) | null = null;
  /** Whether a firing is waiting for earlier jobs to finish. */
  #isWaiting = false;
  /** Whether a firing is waiting for the runs of other schedules. */
  #isBlocked = false;

  constructor(leadership: Leadership) {
    this.#leadership = leadership;
  }

  start(): void {
    this.#check();
  }

  onFacts(facts: readonly Fact[]): void {
    const { jobs } = this.#leadership.options.replica.view;
    const isConcerned = facts.some(
      (fact) =>
        changesPause(fact) ||
        (fact.kind === "record-changed" && fact.recordKind === SCHEDULE.name) ||
        (this.#isBlocked && fact.kind === "job-changed" && jobs.get(fact.jobId)?.scheduled) ||
        (this.#isWaiting && (fact.kind === "job-changed" || fact.kind === "job-removed")),
    );
    if (isConcerned) this.#scheduleIn(0);
  }

  #scheduleIn(millis: number): void {
    this.#cancelPoll?.();
    this.#cancelPoll = this.#leadership.after(millis, () => this.#check());
  }

  #check(): void {
    const { replica } = this.#leadership.options;
    const schedules = replica.view.records(SCHEDULE);
    // The next fact about a schedule or the pause restarts the timer.
    if (schedules.size === 0 || currentPause(replica.view) !== undefined) return;
    if (replica.status().strayClocks.length > 0) {
      this.#scheduleIn(RETRY_MILLIS);
      return;
    }
    const now = replica.clockTime();
    let millis = POLL_MILLIS_MAX;
    this.#isWaiting = false;
    this.#isBlocked = false;
    for (const schedule of schedules.values()) {
      this.#isWaiting ||= schedule.waiting.length > 0;
      this.#isBlocked ||= schedule.blocked !== undefined;
      if (this.#proposed.has(schedule.id)) continue;
      const next = this.#next(schedule, now);
      if (next.kind === "fire") this.#fire(schedule, next);
      else if (next.until !== null) millis = Math.min(millis, next.until - now);
    }
    this.#scheduleIn(millis);
  }

  #next(schedule: Schedule, now: UnixMillis): NextFiring {
    const { view } = this.#leadership.options.replica;
    const mayDequeue = schedule.waiting.length > 0 && isIdle(view, schedule);
    const ownSince = view.records(SCHEDULE_HEALTH).get(schedule.id)?.watchedSince;
    const resumedAt = pausesOf(view).at(-1)?.endedAt;
    const watchedSince = resumedAt && resumedAt > (ownSince ?? 0) ? resumedAt : ownSince;
    return nextReview(view, schedule) ?? nextFiring({ ...schedule, watchedSince }, now, mayDequeue);
  }

  #fire(schedule: Schedule, next: Extract<NextFiring, { kind: "fire" }>): void {
    const { id: name, revision, jobs } = schedule;
    const { random, replica } = this.#leadership.options;
    const { starts, kind: _, ...instant } = next;
    const flowId = mintJobId((n) => random.below(n));
    const jobIds = starts ? firingIds(flowId, jobs.length) : [];
    this.#proposed.add(name);
    const needs = next.cause === "due" ? neededTimes(replica.view, schedule, next.instant) : [];
    const chosen = { ...instant, jobIds, flowId, needs, mayChangeAny: false };
    this.#leadership.propose({ kind: "fire-schedule", name, revision, ...chosen }, (proposed) => {
      this.#proposed.delete(name);
      if (!this.#leadership.hasEnded) this.#scheduleIn(proposed.ok ? 0 : RETRY_MILLIS);
    });
  }
}
