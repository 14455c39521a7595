import type { WaitingRun } from "../../../proto/gen/nl/v1/schedules.ts";
import { localTime } from "../../lib/time/local-time.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { withVersions } from "../../model/notes/run-changes.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { latestTime, PRESENT_TIMES } from "../calendar/moved-times.ts";
import { workerOfAbsence } from "../scheduler/awaited-worker.ts";
import { newestCause, overdueTimes } from "../state/alerts/overdue-times.ts";
import { heldCursorTime, lackingNeed } from "../state/alerts/owed-times.ts";
import { type Review, UNOBSERVED } from "../state/alerts/review.ts";
import { healthOf } from "../state/alerts/schedule-health.ts";
import { blockedRun } from "../state/blocked-runs.ts";
import { needObstacle, validNeed } from "../state/may-need.ts";
import { needsStatus } from "../state/needs-status.ts";
import { runAt } from "../state/runs/read-runs.ts";
import { changesOfJob } from "../state/runs/run-changes.ts";
import { jobsOfRun } from "../state/runs/run-jobs.ts";
import type { ScheduledRun } from "../state/runs/scheduled-run.ts";
import { type BlockedRun, type NeededTime, SCHEDULE, type Schedule } from "../state/schedule.ts";
import { knownTimezone, substitutesFor } from "../state/substitutes.ts";
import { dateOfRun } from "./find-run.ts";
import { queuedFor } from "./queued-run.ts";

/** What a time that is blocked or queued waits for, and what its owner can do about it. */
export function waitingRun(view: ClusterView, schedule: Schedule, instant: UnixMillis): WaitingRun {
  const blocked = blockedRun(schedule, instant);
  const status = blocked && presentStatus(view, schedule, blocked);
  const release = [
    status?.needed &&
      status.kind !== "ready" &&
      releaseCommand(
        view,
        { schedule, instant },
        { ...status.needed, substitute: status.substitute },
      ),
    !blocked && workerOfAbsence(view, schedule)?.remedy,
    schedule.paused && `nl schedule resume ${schedule.id}`,
  ].filter(Boolean);
  const cancel = `nl cancel ${schedule.id} --date ${dateOfRun(view, schedule, instant)}`;
  const remedies = release.length === 0 ? [] : [`to release it: ${release.join(", then ")}`];
  const queued = queuedFor(view, schedule, instant) ?? "earlier runs";
  const detail = status?.detail || (schedule.paused ? "the schedule to be resumed" : queued);
  const note =
    status?.kind === "stuck" && status.needed ? lostDateNote(view, schedule, status.needed) : "";
  return {
    instant,
    detail: `${detail}${note}`,
    remedy: [...remedies, `to cancel it: ${cancel}`].join("; "),
  };
}

/** The status as the leader sees it, and the substitute for the run that it is about. */
export function presentStatus(view: ClusterView, schedule: Schedule, run: BlockedRun) {
  const substitutes = substitutesFor(view, { schedule, run, times: PRESENT_TIMES });
  const status = needsStatus(view, schedule, { ...run, substitutes });
  const substitute =
    substitutes.find((one) => one.schedule === status.needed?.schedule)?.at ?? null;
  return { ...status, substitute };
}

/** The present text of the alert `stuck`. */
export function stuckDetail(view: ClusterView, schedule: Schedule): string | undefined {
  const reported = schedule.blocked?.filter((run) => run.reported !== "") ?? [];
  const review = reviewOf(view, schedule);
  const overdue = overdueTimes(review);
  const [owed] = overdue;
  if (owed !== undefined && owed.kind !== "blocked") return owed.detail;
  // A date that nobody repairs must not hide a later trouble.
  const newest = owed && newestCause(review, overdue);
  if (newest !== undefined && newest.kind !== "blocked")
    return `${newest.detail}; for the runs that wait for a need, see: nl explain ${schedule.id}`;
  const at = (owed?.at as UnixMillis | undefined) ?? reported[0]?.at;
  if (at === undefined) return undefined;
  const { detail, remedy } = waitingRun(view, schedule, at);
  const count = reported.filter((run) => run.at !== at).length;
  const more = count === 0 ? "" : `; ${count} more: nl explain ${schedule.id}`;
  return `the run of ${localTime(at, schedule.timezone)} is waiting for ${detail}; ${remedy}${more}`;
}

/** The owed times that have neither a job nor a waiting run to explain them. */
export function owedRuns(view: ClusterView, schedule: Schedule): WaitingRun[] {
  const review = reviewOf(view, schedule);
  return [lackingNeed(review), heldCursorTime(review)]
    .filter((one) => one !== undefined)
    .map(({ at, detail }) => ({ instant: at, detail, remedy: "" }));
}

function reviewOf(view: ClusterView, schedule: Schedule): Review {
  const now = view.appliedAt;
  const health = healthOf(view, schedule.id, now);
  return { view, schedule, health, now, clockAt: now, times: PRESENT_TIMES, ...UNOBSERVED };
}

/** Empty unless a backfill would need the date of the run to replace it, and that date is unknown. */
function lostDateNote(
  view: ClusterView,
  dependent: Schedule,
  { schedule, at }: NeededTime,
): string {
  const needed = validNeed(view, dependent, schedule);
  if (needed === undefined || at === null) return "";
  if (knownTimezone(view, needed, at) !== null || latestTime(needed, at) === at) return "";
  return " (its time zone is not on record, so no run at the new times replaces it)";
}

/** Empty if the needed run needs only time. */
function releaseCommand(
  view: ClusterView,
  { schedule: dependent, instant }: { readonly schedule: Schedule; readonly instant: UnixMillis },
  { schedule: name, at: own, substitute }: NeededTime & { readonly substitute: UnixMillis | null },
): string {
  const needed = view.records(SCHEDULE).get(name);
  if (needed === undefined) return `remove ${name} from needs`;
  const obstacle = needObstacle(view, dependent, needed);
  if (obstacle !== null)
    return `remove ${name} from needs${dependent.team ? `, or ${obstacle.remedy}` : ""}`;
  const isOwnFirst =
    own !== null && (blockedRun(needed, own) || jobToResume(view, runAt(view, needed, own)));
  const at = isOwnFirst ? own : (substitute ?? own);
  const repair = at === null ? null : repairCommand(view, needed, at);
  // A backfill cannot repeat a manual run, but it can run the dependent without its needs.
  const alone = backfillCommand(dependent, instant);
  return repair ?? (alone === null ? `remove ${name} from needs` : `${alone} --ignore-needs`);
}

/** Null if no command can make this time succeed. */
function repairCommand(view: ClusterView, needed: Schedule, at: UnixMillis): string | null {
  const { id: name, lastAt, startsAt } = needed;
  const run = runAt(view, needed, at);
  const state = run?.state;
  if (state === "running") return "";
  const job = jobToResume(view, run);
  if (job !== undefined) {
    const command = `nl rerun ${name} --date ${dateOfRun(view, needed, at)} --failed`;
    return withVersions(command, changesOfJob(view, job));
  }
  if (blockedRun(needed, at) !== undefined) return `see nl explain ${name}`;
  if (state === "waiting" || (state === undefined && at > Math.max(lastAt, startsAt))) {
    return needed.paused ? `nl schedule resume ${name}` : "";
  }
  return backfillCommand(needed, at);
}

const jobToResume = (view: ClusterView, run: ScheduledRun | undefined): Job | undefined =>
  run?.state === "failed" || run?.state === "cancelled" ? jobsOfRun(view, run)[0] : undefined;

function backfillCommand(schedule: Schedule, at: UnixMillis): string | null {
  if (latestTime(schedule, at) !== at) return null;
  const { id, timezone } = schedule;
  const time = localTime(at, timezone);
  return `nl schedule backfill ${id} --from ${time} --to ${time}`;
}
