import { utcTime } from "../../lib/local-time.ts";
import { enforcedLimit } from "../../model/here.ts";
import { activeMillis } from "../cluster/pause.ts";
import type { Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { heldCursor } from "../runs/held-cursor.ts";
import { isPolling } from "../runs/polling.ts";
import { firstWithoutNeed, runAt } from "../runs/read-runs.ts";
import { obstacleText } from "../runs/run-outcome.ts";
import { validNeed } from "../schedules/may-need.ts";
import { type NeedsStatus, statusOfEachNeed } from "../schedules/needs-status.ts";
import type { BlockedRun } from "../schedules/schedule.ts";
import { type PresentTimes, substitutesFor } from "../schedules/substitutes.ts";
import { type JobWait, jobWaits, lostNodeOf } from "./job-waits.ts";
import type { Watched } from "./schedule-health.ts";
import { lastStartOf, submittedWith } from "./schedule-jobs.ts";

/**
 * The work that a schedule owes, for `nl explain` and the alert `stuck`. Apply never reads it.
 *
 * | Cause                                                        | It is stuck                      |
 * |--------------------------------------------------------------|----------------------------------|
 * | A need is invalid or paused, or has failed and is no poll    | At once                          |
 * | No node, capacity or quota                                   | When the next time is due        |
 * | A turn, need, approval or hold, or a run without a timeout   | After a day, once a time is due  |
 * | A failed poll, or a needed time that did not run             | After a day                      |
 * | A held cursor                                                | When held runs span a day        |
 *
 * `no_success_for` replaces the rules that wait for a day.
 */
export type OwedTime = {
  readonly at: number;
  /** What stands for it: a run that waits for its needs, a job, an entry of the queue, or only its record. */
  readonly kind: "blocked" | "job" | "queued" | "record";
  /** When this cause arose. */
  readonly since: number;
  readonly isStuck: boolean;
  readonly detail: string;
};

const DAY_MILLIS = 24 * 3_600_000;

export function* owedTimes(watched: Watched, times: PresentTimes): Generator<OwedTime> {
  const { view, schedule, now } = watched;
  for (const run of schedule.blocked ?? []) yield* owedToNeeds(watched, run, times);
  const waits = jobWaits(view, schedule, now);
  const isIdle = !waits.some(({ kind }) => kind === "running");
  for (const wait of waits)
    yield* wait.kind === "running" ? behindRun(watched, wait) : [owedByJob(watched, wait, isIdle)];
  if (isIdle) yield* [...owedToAbsence(watched), ...owedSinceStarved(watched)];
  yield* owedByRecords(watched);
}

/** The cause of the alert. Once it has begun, it lasts while something that was owed then still is. */
export function stuckTime(watched: Watched, times: PresentTimes): OwedTime | undefined {
  if (watched.schedule.paused) return undefined;
  const activeSince = watched.health.alerts.find(({ kind }) => kind === "stuck")?.since ?? -1;
  return owedTimes(watched, times).find(({ isStuck, since }) => isStuck || since <= activeSince);
}

const isOverdue = ({ view, schedule, health, now }: Watched, since: number): boolean =>
  schedule.noSuccessForMillis === 0 &&
  activeMillis(view, Math.max(since, health.watchedSince), now) >= DAY_MILLIS;

function owedToNeeds(watched: Watched, run: BlockedRun, times: PresentTimes): readonly OwedTime[] {
  const { view, schedule } = watched;
  const substitutes = substitutesFor(view, { schedule, run, times });
  const statuses = statusOfEachNeed(view, schedule, { ...run, substitutes });
  // The next poll may catch up with one that has failed.
  const isBroken = ({ kind, needed }: NeedsStatus): boolean => {
    const need = kind === "stuck" && validNeed(view, schedule, needed?.schedule ?? "");
    return need === undefined || (need !== false && (need.paused || !isPolling(view, need)));
  };
  const [first] = statuses;
  if (first?.kind !== "stuck" && first?.kind !== "waiting") return [];
  const broken = statuses.find(isBroken);
  const { at, since } = run;
  const remedy = `to release or cancel it, see: nl explain ${schedule.id}`;
  const detail = `the run of ${utcTime(at)} is waiting for ${(broken ?? first).detail}; ${remedy}`;
  const isLate = first.kind === "stuck" || schedule.lastAt > since;
  const isStuck = broken !== undefined || (isLate && isOverdue(watched, since));
  return [{ at, kind: "blocked", since, isStuck, detail }];
}

/** A `here` job has no timeout by default, so one that hangs stops its schedule. */
function behindRun(watched: Watched, { job }: JobWait): readonly OwedTime[] {
  const { overlap, lastAt, runningForMillis } = watched.schedule;
  const spec = specOf(job.spec);
  const timeoutMillis = enforcedLimit(spec, "timeoutMillis", spec.timeoutMillis);
  const hasTimeout = spec.flowTimeoutMillis > 0 || Number.isFinite(timeoutMillis);
  const since = lastStartOf(watched.view, job) ?? Infinity;
  const holdsUp = (overlap === "skip" || overlap === "queue") && lastAt > job.submittedAt;
  if (!holdsUp || job.state !== "running" || since === Infinity || hasTimeout) return [];
  const detail = `job ${job.id} has been running since ${utcTime(since)}, and no later run can start; cancel it, or choose another period with alert.running_for`;
  const isStuck = runningForMillis === 0 && isOverdue(watched, since);
  return [{ at: lastAt, kind: "job", since, isStuck, detail }];
}

const AWAITED = {
  node: "a node, capacity or quota",
  approval: "approval",
  turn: "its concurrency key",
  held: "its release",
  dependency: "another job",
};

function owedByJob(watched: Watched, { job, kind }: JobWait, isIdle: boolean): OwedTime {
  const { view } = watched;
  const at = job.scheduled?.at ?? job.submittedAt;
  const ends = submittedWith(view, job).map((one) => (one !== job && one.run?.finishedAt) || 0);
  const since = Math.max(job.submittedAt, ...ends);
  const lost = lostNodeOf(view, job);
  const awaited = AWAITED[kind as keyof typeof AWAITED];
  const cause = lost ? `has lost its node ${lost}` : `is waiting for ${awaited}`;
  const detail = `the run of ${utcTime(at)} ${cause}; see: nl explain ${job.id}`;
  // A weekly run may wait for days by design.
  const isLate = watched.schedule.lastAt > job.submittedAt && isOverdue(watched, since);
  const isStuck = kind === "node" ? isIdle && isStarved(watched, job) : isLate;
  return { at, kind: "job", since, isStuck, detail };
}

/** Whether the job has not moved since a time was due for which it had no node, or has replaced such a job. */
function isStarved(
  { view, schedule, health: { starved, watchedSince } }: Watched,
  job: Job,
): boolean {
  if (starved === undefined || starved.at < watchedSince) return false;
  const hasReplaced =
    schedule.overlap === "replace" &&
    lastStartOf(view, job) === null &&
    starved.at >= schedule.lastAt;
  return hasReplaced || job.updatedIndex <= starved.index;
}

/** The work stays owed until the return, even if `catch_up: none` keeps no time in the queue. */
function owedToAbsence({ schedule, health }: Watched): readonly OwedTime[] {
  const { id, absence, waiting, lastAt } = schedule;
  if (!absence?.owedSince) return [];
  const { awaited, owedSince: since } = absence;
  const [at = lastAt] = waiting;
  const detail = `runs have been waiting since ${utcTime(since)} for ${awaited}; see: nl schedule history ${id}`;
  const isStuck = (health.starved?.at ?? 0) > Math.max(since, health.watchedSince);
  return [{ at, kind: waiting.length > 0 ? "queued" : "record", since, isStuck, detail }];
}

/** A job that gives up waiting for a node, as at its `pending_timeout`, must not end the alert. */
function owedSinceStarved({ view, schedule, health }: Watched): readonly OwedTime[] {
  const { starved, watchedSince } = health;
  if (starved === undefined || starved.at < watchedSince) return [];
  // With `catch_up: none`, nothing is left to start when the nodes return.
  if (runAt(view, schedule, schedule.lastAt)?.state === "missed") return [];
  const detail = `no job has started since ${utcTime(starved.at)}, when a run was waiting for ${AWAITED.node}`;
  return [{ at: starved.at, kind: "job", since: 0, isStuck: false, detail }];
}

function* owedByRecords(watched: Watched): Generator<OwedTime> {
  const { view, schedule, now } = watched;
  const skipped = firstWithoutNeed(view, schedule);
  // The next run of a daily schedule becomes due as the day ends, and may deliver the work.
  const isNext = schedule.blocked || (schedule.nextAt ?? Infinity) <= now + schedule.jitterMillis;
  if (skipped) {
    const { at } = skipped;
    const detail = `work has been held back since the run of ${utcTime(at)}: ${obstacleText(skipped)}`;
    yield { at, kind: "record", since: at, isStuck: !isNext && isOverdue(watched, at), detail };
  }
  const { oldest, newest } = heldCursor(view, schedule) ?? {};
  if (!oldest || !newest) return;
  const { at } = oldest;
  const isReplaced = newest.isEmpty === true && schedule.noSuccessForMillis > 0;
  const isStuck = !isReplaced && newest.at - at >= DAY_MILLIS;
  const detail = `the cursor has been held since the run of ${utcTime(at)}: ${obstacleText(newest)}`;
  yield { at, kind: "record", since: at, isStuck, detail };
}
