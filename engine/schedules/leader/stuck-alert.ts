import { utcTime } from "../../lib/time/local-time.ts";
import { EACH_TIME_LEVEL } from "../../model/feature-level.ts";
import type { Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { isSkipped } from "../../state/jobs/job-kinds.ts";
import { summarize } from "../../state/log-command.ts";
import type { Alert } from "../model/schedule.ts";
import { firstDropsSinceEnd, lastResult } from "../state/alerts/dropped-times.ts";
import { isDueJob } from "../state/alerts/graces.ts";
import { jobWaits } from "../state/alerts/job-waits.ts";
import { newestCause, overdueTimes } from "../state/alerts/overdue-times.ts";
import type { OwedTime } from "../state/alerts/owed-times.ts";
import { DAY_MILLIS, isFrequent, onClocks, type Review } from "../state/alerts/review.ts";
import type { NamedTimes } from "../state/alerts/schedule-health.ts";
import { lastStartAmong, scheduleJobs } from "../state/alerts/schedule-jobs.ts";
import type { StuckReview } from "../state/alerts/set-alerts.ts";
import { isRunReplaced } from "../state/runs/read-runs.ts";

/**
 * A message of `stuck` stands for its time and the later ones, until a run starts. Any other overdue
 * time gets a further message. A wait for a need holds up no other time, so it is named separately.
 *
 * Example: Monday's report waits for a failed load, and nobody repairs it. Wednesday's report hangs.
 * The skipped Thursday sends the second message, which also stands for Friday.
 */
type Verdict = { readonly message?: string | undefined; readonly stuck?: StuckReview | undefined };

/** A time that a message has named can be overdue again later. Older messages are kept while one is. */
const RECENT_MAX = 10;

/**
 * `stuck` is absent if the stored one is current. An entry has one message of each kind, so a wait for
 * a need may be left to the next review. A drop may not, because only one review sees it.
 */
export function reviewStuck(review: Review, active: Alert | undefined): Verdict {
  const { view, health } = review;
  const overdue = overdueTimes(review);
  if (view.featureLevel < EACH_TIME_LEVEL)
    return { message: active ? undefined : overdue[0]?.detail };
  const known = active ? alreadyNamed(review, active) : [];
  const unnamed = overdue.filter((time) => needsMessage(review, known, time));
  const groups = Map.groupBy(
    unnamed.toSorted((a, b) => a.at - b.at),
    awaitsNeed,
  );
  const times = groups.get(false) ?? groups.get(true);
  if (times !== undefined) {
    const { text, cause, named } = messageOf(review, known, times);
    const isInUse = (one: NamedTimes, i: number): boolean =>
      i >= known.length - RECENT_MAX ||
      !one.until ||
      overdue.some((time) => names(one, time) || endsNamedWait(review, one, time));
    return { message: text, stuck: { detail: cause, named: [...known.filter(isInUse), named] } };
  }
  if (active === undefined) return {};
  const detail = presentDetail(review, active, overdue);
  const isCurrent = detail === active.detail && known.every((one, i) => one === health.named?.[i]);
  return isCurrent ? {} : { stuck: { detail, named: known } };
}

const awaitsNeed = ({ kind }: OwedTime): boolean => kind === "blocked";

/** An alert from below `EACH_TIME_LEVEL` stands for all old times, but not for a run that hangs now. */
function alreadyNamed(review: Review, { since }: Alert): readonly NamedTimes[] {
  const named = review.health.named ?? [
    { from: 0, until: 0, awaitsNeed: true, sentAt: review.now },
    { from: 0, until: 0, awaitsNeed: false, sentAt: since },
  ];
  const movedAt = lastProgressAt(review);
  return named.map((one) =>
    !one.until && movedAt > one.sentAt ? { ...one, until: onClocks(review, movedAt) } : one,
  );
}

/** With `overlap: replace`, a start shows nothing, because each time has one. */
function lastProgressAt(review: Review): number {
  const { view, schedule } = review;
  const { at, startedAt, finishedAt, submittedAt } = lastResult(review) ?? {};
  if (schedule.overlap === "replace")
    return Math.min(review.now, Math.max((startedAt && finishedAt) ?? 0, earlyRunEnd(review)));
  // A short run can start and end between two reviews, and the next may have taken its place.
  const endedIds = (at && view.scheduledJobs(schedule).byTime.get(at)) ?? [];
  const ended = [...endedIds].flatMap((jobId) => view.jobs.get(jobId) ?? []);
  const lastStart = lastStartAmong(view, [...scheduleJobs(view, schedule), ...ended]);
  return Math.max(lastStart ?? 0, (startedAt && submittedAt) ?? 0);
}

/** When a run finished that wrong clocks had started early, or 0. Its time's record does not show it. */
function earlyRunEnd({ view, schedule }: Review): number {
  const jobs = scheduleJobs(view, schedule).filter((job) => isRunReplaced(view, job));
  const isDone = (job: Job) => isJobFinished(job) && (job.state !== "cancelled" || isSkipped(job));
  if (!jobs.every(isDone)) return 0;
  return jobs.reduce((last, { run }) => Math.max(last, run?.finishedAt ?? 0), 0);
}

/** A frequent schedule that fails now and then would otherwise send a message each time. */
function needsMessage(review: Review, known: readonly NamedTimes[], time: OwedTime): boolean {
  if (known.some((one) => names(one, time) || endsNamedWait(review, one, time))) return false;
  const isRecent = (one: NamedTimes): boolean =>
    one.awaitsNeed === awaitsNeed(time) && review.now - one.sentAt < DAY_MILLIS;
  return !(known.some(isRecent) && isFrequent(review, time.at));
}

/** A run that has started since the message is in a new trouble. */
const names = ({ from, until, sentAt, ...named }: NamedTimes, time: OwedTime): boolean =>
  named.awaitsNeed === awaitsNeed(time) &&
  from <= time.at &&
  (!until || (time.at < until && (time.startedAt ?? 0) <= sentAt));

/**
 * A time that is skipped for lack of its need is still the trouble that the message of its wait has
 * named. Once a run has started, a frequent drop is overdue only because no run ends, which is news.
 */
const endsNamedWait = (review: Review, one: NamedTimes, time: OwedTime): boolean =>
  time.lackedNeed === true &&
  names(one, { ...time, kind: "blocked" }) &&
  !(one.until && isFrequent(review, time.at));

/** It also names the earlier frequent times, because their own message could come a day too late. */
function messageOf(review: Review, known: readonly NamedTimes[], times: readonly OwedTime[]) {
  const { schedule, now } = review;
  const first = times[0] as OwedTime;
  const earlier = timesWithoutRun(review)
    .filter((time) => time.at < first.at && awaitsNeed(time) === awaitsNeed(first))
    .filter((time) => !known.some((one) => names(one, time)) && isFrequent(review, time.at))
    .sort((a, b) => a.at - b.at);
  const from = (earlier[0] ?? first).at;
  const all = new Set([...earlier, ...times].map(({ at }) => at));
  const others = [...all].filter((at) => at !== first.at);
  const progress = schedule.overlap === "replace" ? "finishes" : "starts";
  const parts = [
    first.detail,
    others.length > 0 && `also without a result: ${summarize(others, utcTime)}`,
    schedule.nextAt !== null && `this also stands for later times, until a run ${progress}`,
  ];
  const named = { from, until: 0, awaitsNeed: awaitsNeed(first), sentAt: now };
  return { text: parts.filter(Boolean).join("; "), cause: first.detail, named };
}

/** The due times that wait, and the first that were dropped since a run ended. They need not be overdue. */
function timesWithoutRun(review: Review): readonly OwedTime[] {
  const { view, schedule, now } = review;
  const { blocked = [], waiting, manualWaiting = [] } = schedule;
  const owed = (kind: OwedTime["kind"], at: number): OwedTime => ({ at, kind, detail: "" });
  const jobs = jobWaits(view, schedule, now)
    .filter(({ kind, job }) => kind !== "running" && isDueJob(job))
    .map(({ job }) => owed("job", job.scheduled?.at ?? job.submittedAt));
  const drops = [...firstDropsSinceEnd(review), ...firstDropsSinceEnd(review, "missed")];
  return [
    ...blocked.map(({ at }) => owed("blocked", at)),
    ...waiting.filter((at) => !manualWaiting.includes(at)).map((at) => owed("queued", at)),
    ...jobs,
    ...drops.map(({ at }) => owed("record", at)),
  ];
}

/** The cause that a message has named can end long before the alert does. */
function presentDetail(review: Review, { detail }: Alert, overdue: readonly OwedTime[]): string {
  if (review.isSettling) return detail;
  return (
    newestCause(review, overdue)?.detail ??
    `a run was overdue, and the schedule has not caught up yet; see: nl schedule history ${review.schedule.id}`
  );
}
