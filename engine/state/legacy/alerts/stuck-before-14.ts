import { utcTime } from "../../../lib/time/local-time.ts";
import { enforcedLimit } from "../../../model/jobs/here.ts";
import { AWAITED, type JobWait, jobWaits, lostNodeOf } from "../../alerts/job-waits.ts";
import {
  heldCursorTime,
  lackingNeed,
  type OwedTime,
  owedToNeeds,
} from "../../alerts/owed-times.ts";
import type { Watched } from "../../alerts/schedule-health.ts";
import { lastStartOf, submittedWith } from "../../alerts/schedule-jobs.ts";
import { activeMillis } from "../../cluster/pause.ts";
import type { Job } from "../../cluster-state.ts";
import { specOf } from "../../jobs/spec-of.ts";
import { runAt } from "../../runs/read-runs.ts";
import type { PresentTimes } from "../../schedules/substitutes.ts";

/**
 * The alert `stuck` at levels 12 and 13. During an upgrade, leaders of two releases take turns, and
 * with different rules each would end the alerts of the other.
 */

/** `since` is when this cause arose. */
type Owed = OwedTime & { readonly since: number; readonly isStuck: boolean };

const DAY_MILLIS = 24 * 3_600_000;

/** The cause of the alert. Once it has begun, it lasts while something that was owed then still is. */
export function stuckBefore14(watched: Watched, times: PresentTimes): OwedTime | undefined {
  if (watched.schedule.paused) return undefined;
  const activeSince = watched.health.alerts.find(({ kind }) => kind === "stuck")?.since ?? -1;
  return owedTimes(watched, times).find(({ isStuck, since }) => isStuck || since <= activeSince);
}

function* owedTimes(watched: Watched, times: PresentTimes): Generator<Owed> {
  const { view, schedule, now } = watched;
  yield* owedByBlocked(watched, times);
  const waits = jobWaits(view, schedule, now);
  const isIdle = !waits.some(({ kind }) => kind === "running");
  for (const wait of waits)
    yield* wait.kind === "running" ? behindRun(watched, wait) : [owedByJob(watched, wait, isIdle)];
  if (isIdle) yield* [...owedToAbsence(watched), ...owedSinceStarved(watched)];
  // The next run of a daily schedule becomes due as the day ends, and may deliver the work.
  const isNext = schedule.blocked || (schedule.nextAt ?? Infinity) <= now + schedule.jitterMillis;
  const [skipped, held] = [lackingNeed(watched), heldCursorTime(watched)];
  if (skipped)
    yield { ...skipped, since: skipped.at, isStuck: !isNext && isOverdue(watched, skipped.at) };
  if (held) yield { ...held, since: held.at };
}

function* owedByBlocked(watched: Watched, times: PresentTimes): Generator<Owed> {
  const { schedule } = watched;
  for (const run of schedule.blocked ?? []) {
    const { since } = run;
    const owed = owedToNeeds(watched, run, times);
    const isLate = (owed?.need !== "busy" || schedule.lastAt > since) && isOverdue(watched, since);
    if (owed) yield { ...owed, since, isStuck: owed.need === "broken" || isLate };
  }
}

const isOverdue = ({ view, schedule, health, now }: Watched, since: number): boolean =>
  schedule.noSuccessForMillis === 0 &&
  activeMillis(view, Math.max(since, health.watchedSince), now) >= DAY_MILLIS;

/** A `here` job has no timeout by default, so one that hangs stops its schedule. */
function behindRun(watched: Watched, { job }: JobWait): readonly Owed[] {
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

function owedByJob(watched: Watched, { job, kind }: JobWait, isIdle: boolean): Owed {
  const { view } = watched;
  const at = job.scheduled?.at ?? job.submittedAt;
  const ends = submittedWith(view, job).map((one) => (one !== job && one.run?.finishedAt) || 0);
  const since = Math.max(job.submittedAt, ...ends);
  const lost = lostNodeOf(view, job);
  const awaited = AWAITED[kind];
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
function owedToAbsence({ schedule, health }: Watched): readonly Owed[] {
  const { id, absence, waiting, lastAt } = schedule;
  if (!absence?.owedSince) return [];
  const { awaited, owedSince: since } = absence;
  const [at = lastAt] = waiting;
  const detail = `runs have been waiting since ${utcTime(since)} for ${awaited}; see: nl schedule history ${id}`;
  const isStuck = (health.starved?.at ?? 0) > Math.max(since, health.watchedSince);
  return [{ at, kind: waiting.length > 0 ? "queued" : "record", since, isStuck, detail }];
}

/** A job that gives up waiting for a node, as at its `pending_timeout`, must not end the alert. */
function owedSinceStarved({ view, schedule, health }: Watched): readonly Owed[] {
  const { starved, watchedSince } = health;
  if (starved === undefined || starved.at < watchedSince) return [];
  // With `catch_up: none`, nothing is left to start when the nodes return.
  if (runAt(view, schedule, schedule.lastAt)?.state === "missed") return [];
  const detail = `no job has started since ${utcTime(starved.at)}, when a run was waiting for ${AWAITED.node}`;
  return [{ at: starved.at, kind: "job", since: 0, isStuck: false, detail }];
}
