import { wallTime } from "../../calendar/wall-clock.ts";
import type { Leadership } from "../../leader/leadership.ts";
import type { SleepLog } from "../../leader/leases/sleep-log.ts";
import { mintJobId, type UnixMillis } from "../../model/ids.ts";
import { changesPause, currentPause } from "../../state/cluster/pause.ts";
import type { Job } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import { wasShutDown } from "../../state/jobs/attempts/settle-job.ts";
import { LATE_MILLIS_MAX } from "../model/schedule.ts";
import { chooseAnchor } from "../scheduler/choose-anchor.ts";
import { isAway, type NoteAbsence } from "../state/absence.ts";
import { dueSince, SCHEDULE_HEALTH } from "../state/alerts/schedule-health.ts";
import { lastStartOf, scheduleJobs } from "../state/alerts/schedule-jobs.ts";
import { surplusTimes } from "../state/deferred-times.ts";
import type { FireSchedule } from "../state/fire-schedule.ts";
import { isIdle } from "../state/overlap.ts";
import type { PauseSchedule } from "../state/pause-schedule.ts";
import type { RewindSchedule } from "../state/rewind-schedule.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { firingIds } from "../state/start-run.ts";
import type { WithdrawRun } from "../state/withdraw-run.ts";
import { Absences, type Contacts } from "./absences.ts";
import { neededTimes } from "./needed-times.ts";
import { type NextFiring, nextFiring } from "./next-firing.ts";
import { clusterResumedAt, planMissCause } from "./paused-times.ts";
import { planRewind } from "./plan-rewind.ts";
import { WaitingRuns } from "./waiting-runs.ts";

type Sleeps = Pick<SleepLog, "inactiveMillis">;
type Firing = Extract<NextFiring, { kind: "fire" }>;

/** Wall clocks can be set, so no timer is trusted for longer than this. */
const POLL_MILLIS_MAX = 5_000;
/** Retry delay after a failed proposal, and while no majority of the clocks agrees. */
const RETRY_MILLIS = 500;
/**
 * The most checks in one turn, and the most firings in flight, which every server may apply in one
 * turn. Other schedules wait in the order in which they became due.
 */
export const AT_ONCE_MAX = 64;

/**
 * Proposes each firing of each schedule when it is due by the servers' clocks. A late or deposed
 * leader is harmless, because apply decides each firing once. Schedules wait for a majority of clocks.
 */
export class FireSchedules {
  readonly #leadership: Leadership;
  readonly #proposed = new Set<string>();
  /** Cancels the next check of each schedule. */
  readonly #timers = new Map<string, () => void>();
  /** The schedules whose check is due. */
  readonly #due = new Set<string>();
  #isCheckPending = false;
  readonly #waiting = new WaitingRuns();
  readonly #absences: Absences;
  readonly #sleeps: Sleeps;
  readonly #startedAt: UnixMillis;

  constructor(leadership: Leadership, contacts: Contacts, sleeps: Sleeps) {
    this.#leadership = leadership;
    this.#absences = new Absences(leadership, contacts);
    this.#sleeps = sleeps;
    this.#startedAt = leadership.options.replica.time();
  }

  start(): void {
    const { view } = this.#leadership.options.replica;
    for (const name of view.records(SCHEDULE).keys()) this.#checkIn(name, 0);
  }

  onFacts(facts: readonly Fact[]): void {
    const { view } = this.#leadership.options.replica;
    for (const name of this.#waiting.concerned(view, facts)) this.#checkIn(name, 0);
    if (facts.some(changesPause)) this.start();
    if (facts.some(({ kind }) => kind === "node-changed" || kind === "node-removed"))
      this.onNodesChanged();
  }

  /** Call it also when the set of silent or full nodes changes. */
  onNodesChanged(): void {
    this.#absences.onNodesChanged();
    for (const name of this.#waiting.queued) this.#checkIn(name, 0);
  }

  #checkIn(name: string, millis: number): void {
    this.#timers.get(name)?.();
    this.#timers.set(
      name,
      this.#leadership.after(millis, () => {
        this.#timers.delete(name);
        this.#due.add(name);
        this.#checkSoon();
      }),
    );
  }

  #checkSoon(): void {
    if (this.#isCheckPending) return;
    this.#isCheckPending = true;
    this.#leadership.soon(() => {
      this.#isCheckPending = false;
      const names = [...this.#due.values().take(AT_ONCE_MAX - this.#proposed.size)];
      for (const name of names) this.#check(name);
      // At the limit, the check that follows each firing continues.
      if (names.length > 0 && this.#due.size > 0) this.#checkSoon();
    });
  }

  #check(name: string): void {
    const { replica } = this.#leadership.options;
    const schedule = replica.view.records(SCHEDULE).get(name);
    this.#due.delete(name);
    // The end of the pause checks every schedule again.
    if (currentPause(replica.view) !== undefined) return;
    if (schedule === undefined) this.#waiting.forget(name);
    else if (replica.status().areClocksSplit) this.#checkIn(name, RETRY_MILLIS);
    else if (!this.#proposed.has(name)) {
      const rewind = planRewind(replica.view, schedule, replica.clockTime());
      if (rewind === null) this.#advance(schedule);
      else this.#propose(rewind);
    }
  }

  #advance(schedule: Schedule): void {
    const { replica, clock } = this.#leadership.options;
    const now = replica.clockTime();
    const next = this.#next(schedule, now);
    // The polls of all schedules coincide, so that an idle leader wakes up rarely.
    const pollMillis = POLL_MILLIS_MAX - (clock.monotonicMillis() % POLL_MILLIS_MAX);
    const change = this.#absences.changeOf(schedule, next.kind === "fire");
    if (change) this.#propose(change);
    else if (next.kind === "fire") this.#fire(schedule, next);
    else if (schedule.pausedUntil !== undefined)
      this.#endPause(schedule, schedule.pausedUntil, now);
    else if (next.until === null) this.#checkIn(schedule.id, pollMillis);
    else this.#checkIn(schedule.id, Math.min(pollMillis, next.until - now));
  }

  #endPause({ id: name, revision }: Schedule, until: number, now: UnixMillis): void {
    const end = { name, paused: false, until, revision, mayChangeAny: true };
    if (until <= now) this.#propose({ kind: "pause-schedule", ...end });
    else this.#checkIn(name, Math.min(POLL_MILLIS_MAX, until - now));
  }

  #next(schedule: Schedule, now: UnixMillis): NextFiring {
    const { view } = this.#leadership.options.replica;
    const mayDequeue = schedule.waiting.length > 0 && !isAway(schedule) && isIdle(view, schedule);
    const health = view.records(SCHEDULE_HEALTH).get(schedule.id);
    const ownSince = health && dueSince(health);
    const resumedAt = clusterResumedAt(view, now);
    const watchedSince = resumedAt > (ownSince ?? 0) ? resumedAt : ownSince;
    const review = this.#waiting.nextReview(view, schedule, now);
    const [surplus] = schedule.paused ? [] : surplusTimes(view, schedule, now);
    if (surplus !== undefined) {
      const times = { instant: surplus, nextAt: null, missedAt: null };
      return { kind: "fire", starts: false, cause: "waiting", ...times };
    }
    return review ?? nextFiring({ ...schedule, watchedSince }, now, mayDequeue);
  }

  #fire(schedule: Schedule, next: Firing): void {
    const { id: name, revision, jobs, timezone, lastAt } = schedule;
    const { random, replica } = this.#leadership.options;
    const { starts, kind: _, nextWall, ...instant } = next;
    const flowId = mintJobId((n) => random.below(n));
    const jobIds = starts ? firingIds(flowId, jobs.length) : [];
    const needs =
      next.cause === "due" ? neededTimes(replica.view, schedule, next.instant) : (next.needs ?? []);
    const hasWallTimes = next.cause === "due" && timezone !== "UTC";
    const walls = hasWallTimes && { wallTime: wallTime(next.instant, timezone), nextWall, lastAt };
    const anchorId = starts ? chooseAnchor(replica.view, schedule, replica.time()) : undefined;
    const chosen = { ...instant, ...walls, jobIds, flowId, needs, anchorId, mayChangeAny: false };
    const delayedAfter = this.#delayedAfter(schedule, next);
    const missCause =
      next.missedAt === null
        ? undefined
        : planMissCause(replica.view, schedule, { at: next.missedAt, now: replica.clockTime() });
    this.#propose({ kind: "fire-schedule", name, revision, ...chosen, delayedAfter, missCause });
  }

  /** A late or interrupted run is itself a delay for the next time. */
  #delayedAfter(schedule: Schedule, next: Firing): number | undefined {
    const { replica } = this.#leadership.options;
    const { lastAt, jitterMillis } = schedule;
    if (next.cause === "waiting" && next.starts && next.instant < this.#startedAt) return lastAt;
    if (next.cause !== "due") return undefined;
    const now = replica.clockTime();
    const lateMillis = now - next.instant;
    const isLate = next.missedAt !== null || lateMillis > LATE_MILLIS_MAX + jitterMillis;
    if (isLate || this.#sleeps.inactiveMillis(lateMillis) > 0) return next.instant;
    const wasInterrupted = scheduleJobs(replica.view, schedule).some((job) => this.#isResumed(job));
    return wasInterrupted || this.#sleeps.inactiveMillis(now - lastAt) > 0 ? lastAt : undefined;
  }

  /** A new leader cannot tell an outage from an election, so it counts only a job that it had to start. */
  #isResumed(job: Job): boolean {
    const { view } = this.#leadership.options.replica;
    if (view.attemptsOf(job.id).some(wasShutDown)) return true;
    return job.submittedAt < this.#startedAt && (lastStartOf(view, job) ?? 0) >= this.#startedAt;
  }

  #propose(
    command: FireSchedule | NoteAbsence | PauseSchedule | RewindSchedule | WithdrawRun,
  ): void {
    const { name } = command;
    this.#proposed.add(name);
    this.#leadership.propose(command, (proposed) => {
      this.#proposed.delete(name);
      if (!this.#leadership.hasEnded) this.#checkIn(name, proposed.ok ? 0 : RETRY_MILLIS);
    });
  }
}
