import { formatDuration } from "../../../lib/time/format-duration.ts";
import { utcTime } from "../../../lib/time/local-time.ts";
import { NEEDS_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { Alert, AlertEvent, AlertKind } from "../../../model/schedule.ts";
import type { Watched } from "../../alerts/schedule-health.ts";
import {
  firstStartOf,
  lastStartOf,
  scheduleJobs,
  submittedWith,
} from "../../alerts/schedule-jobs.ts";
import { activeMillis } from "../../cluster/pause.ts";
import type { Job } from "../../cluster-state.ts";
import { isJobFinished } from "../../jobs/attempts/attempt-lifecycle.ts";
import { deadlineResolution } from "./deadline-alert.ts";
import { heldAlert, heldForLong } from "./held-alert.ts";

/** A store that is nearly full crosses its threshold with every run, which must not repeat the alert. */
const KEEP_ALERT_MILLIS = 7 * 24 * 3_600_000;

/**
 * The alerts that must begin or end at `now`. The leader calls it to learn whether an entry is
 * needed, and apply calls it again to decide, so a late or repeated proposal changes nothing.
 */
export function alertChanges(watched: Watched): readonly AlertEvent[] {
  const { schedule, health, now } = watched;
  const changes: AlertEvent[] = [];
  for (const alert of health.alerts) {
    const detail = resolution(watched, alert);
    if (detail === null) continue;
    changes.push({ ...alert, schedule: schedule.id, state: "resolved", detail });
  }
  for (const [kind, check] of RULES) {
    const detail = health.alerts.some((alert) => alert.kind === kind) ? null : check(watched);
    if (detail === null) continue;
    changes.push({ kind, since: now, detail, schedule: schedule.id, state: "firing" });
  }
  return changes;
}

/** Each returns what is wrong, or null. */
const RULES: readonly (readonly [AlertKind, (watched: Watched) => string | null])[] = [
  ["no_success_for", noSuccess],
  ["running_for", runningLong],
  ["stuck", (watched) => blockedForLong(watched) ?? heldForLong(watched)],
];

/** Why an active alert ends, or null if it continues. */
function resolution(watched: Watched, { kind, since }: Alert): string | null {
  const { schedule } = watched;
  if (kind === "running_for") {
    if (runningLong(watched) !== null) return null;
    return "no run exceeds running_for any more";
  }
  if (kind === "keep") return keepResolution(watched);
  if (schedule.paused) return "the schedule was paused";
  // A success ends it in `noteLeftovers`.
  if (kind === "leftovers") return null;
  // A success ends it in `noteJobEnd`: times cannot order a success and a failure in one entry.
  if (kind === "failing") return schedule.alertFailing ? null : "the schedule was changed";
  if (kind === "no_success_for") return noSuccessResolution(watched, since);
  if (kind === "done_by") return deadlineResolution(watched.view, schedule, watched.health);
  return missResolution(watched, { kind, since });
}

function keepResolution({ health, now }: Watched): string | null {
  const lastAt = health.keepAtRiskAt ?? 0;
  return now - lastAt < KEEP_ALERT_MILLIS ? null : "no kept run was at risk or deleted for a week";
}

function missResolution(watched: Watched, { kind, since }: Omit<Alert, "detail">): string | null {
  const { view, schedule } = watched;
  if (kind === "stuck" && heldAlert(watched.health) !== undefined)
    return heldForLong(watched) === null ? "the schedule was changed" : null;
  if (kind === "stuck" && blockedForLong(watched) !== null) return null;
  const jobs = scheduleJobs(view, schedule);
  if (jobs.some((job) => (lastStartOf(view, job) ?? 0) >= since)) return "a run started";
  // A run that waited for its needs can end without ever having jobs.
  const mayEndUnstarted = kind === "stuck" && schedule.needs && view.featureLevel >= NEEDS_LEVEL;
  const isIdle = schedule.waiting.length === 0 && jobs.every(isJobFinished);
  return mayEndUnstarted && isIdle ? "no run is waiting any more" : null;
}

function blockedForLong({ view, schedule }: Watched): string | null {
  if (view.featureLevel < NEEDS_LEVEL || schedule.paused) return null;
  const run = schedule.blocked?.find(({ reported }) => reported !== "");
  if (run === undefined) return null;
  const remedy = `to release or cancel it, see: nl explain ${schedule.id}`;
  return `the run of ${utcTime(run.at)} is waiting for ${run.reported}; ${remedy}`;
}

function noSuccessResolution(watched: Watched, since: UnixMillis): string | null {
  if (noSuccess(watched) !== null) return null;
  const hasSucceeded = (watched.health.lastSuccessAt ?? 0) >= since;
  return hasSucceeded ? "a run succeeded" : "the schedule was changed";
}

function noSuccess({ view, schedule, health, now }: Watched): string | null {
  const { noSuccessForMillis: limit, paused, when } = schedule;
  if (limit === 0 || paused) return null;
  const { lastSuccessAt, watchedSince } = health;
  // A one-time schedule owes one success, and none before its time.
  const dueAt = when.kind === "at" ? when.at : 0;
  if (when.kind === "at" && (lastSuccessAt ?? 0) >= dueAt) return null;
  if (activeMillis(view, Math.max(lastSuccessAt ?? 0, watchedSince, dueAt), now) < limit)
    return null;
  const last =
    lastSuccessAt === null ? "none is on record" : `the last was at ${utcTime(lastSuccessAt)}`;
  return `no successful run for ${formatDuration(limit)} (${last})`;
}

/** Counted from the start of the run's first job, so time in the queue before it is free. */
function runningLong({ view, schedule, now }: Watched): string | null {
  const limit = schedule.runningForMillis;
  if (limit === 0) return null;
  const live = scheduleJobs(view, schedule).filter((job) => !isJobFinished(job));
  for (const [id, [job]] of Map.groupBy(live, ({ id, links }) => links?.flow || id)) {
    if (job === undefined) continue;
    const isLate = (one: Job): boolean =>
      activeMillis(view, firstStartOf(view, one) ?? now, now) >= limit;
    if (submittedWith(view, job).some(isLate)) {
      return `run ${id} has been running for more than ${formatDuration(limit)}`;
    }
  }
  return null;
}
