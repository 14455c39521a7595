import type { UnixMillis } from "../../../model/ids.ts";
import { LIMITS } from "../../../model/limits.ts";
import type { Job } from "../../../state/cluster-state.ts";
import type { JobSource } from "../../../state/jobs/job-source.ts";
import type { RetentionInput, RetentionRule } from "../../../state/jobs/retention.ts";
import { finishTime, mayExpire } from "../../../state/lineage/retention.ts";
import { SCHEDULE_CHANGE } from "../changes/schedule-change.ts";
import { hasEmptyRuns } from "../runs/read-runs.ts";
import { historyId, historyOf } from "../runs/run-history.ts";
import type { Schedule } from "../schedule.ts";
import {
  hasKeep,
  idleTest,
  keepingSchedule,
  lastRunsTest,
  newestMemberTest,
  startOfKeptRuns,
  unfinishedTimes,
} from "./last-runs.ts";

type RuleInput = RetentionInput & {
  /** For a preview: it replaces the stored definition of the source. */
  readonly edited?: Schedule;
};

const scheduleOf = ({ view, edited }: RuleInput, source: JobSource): Schedule | undefined =>
  keepingSchedule(view, source) && (edited ?? keepingSchedule(view, source));

/** The rule for jobs without `keep`. */
function clusterRule(input: RuleInput, source: JobSource): RetentionRule {
  return ageRule(input, source, input.settings.jobsKeptMillis);
}

/** With `keep`, nothing is deleted from a run that has not finished. */
export function retentionRule(input: RuleInput, source: JobSource): RetentionRule {
  if (isJustRemoved(input, source)) return { before: -Infinity, hasExpired: () => false };
  const schedule = scheduleOf(input, source);
  if (schedule === undefined || !hasKeep(schedule)) return clusterRule(input, source);
  const { keepRuns, keepMillis = 0 } = schedule;
  const kept =
    keepRuns === undefined
      ? ageRule(input, source, keepMillis)
      : countRule(input, schedule, keepRuns);
  const rule = hasEmptyRuns(input.view, schedule) ? withEmptyRuns(input, schedule, kept) : kept;
  const unfinished = unfinishedTimes(input.view, schedule);
  return { ...rule, hasExpired: (job) => !unfinished.has(timeOf(job)) && rule.hasExpired(job) };
}

/** `keep` can shorten the cluster's period for an empty run without files, but not extend it. */
function withEmptyRuns(input: RuleInput, schedule: Schedule, rule: RetentionRule): RetentionRule {
  const millis = Math.min(input.settings.jobsKeptMillis, schedule.keepMillis ?? Infinity);
  const ofEmpty = ageRule(input, schedule, millis);
  const isIdle = idleTest(input.view, schedule);
  return {
    before: Math.max(rule.before, ofEmpty.before),
    hasExpired: (job) => (isIdle(timeOf(job)) ? ofEmpty : rule).hasExpired(job),
  };
}

/** Tests for the jobs of the runs that `keep` retains, and of the last and unfinished runs. */
export function keptTest(input: RuleInput, source: JobSource): (job: Job) => boolean {
  const schedule = scheduleOf(input, source);
  if (schedule === undefined) return () => false;
  const isOfLastRuns = lastRunsTest(input.view, schedule);
  const unfinished = unfinishedTimes(input.view, source);
  const rule = hasKeep(schedule) ? retentionRule(input, source) : null;
  const isIdle = idleTest(input.view, schedule);
  return (job) =>
    isOfLastRuns(job) ||
    (!isIdle(timeOf(job)) && (rule?.hasExpired(job) === false || unfinished.has(timeOf(job))));
}

/** Empty runs have the cluster's period, also with `keep`. A schedule that was just removed may return. */
export function keepsEveryJob(input: RuleInput, source: JobSource): boolean {
  const { view } = input;
  if (source !== null && isJustRemoved(input, source)) {
    const removed = view.index(SCHEDULE_CHANGE).of(historyId(source)).at(-1)?.before;
    return removed === undefined || hasKeep(removed);
  }
  const schedule = keepingSchedule(view, source);
  return schedule !== undefined && hasKeep(schedule) && !hasEmptyRuns(view, schedule);
}

/** A removal or a rename can be a mistake, and the schedule may have kept runs for years. */
function isJustRemoved({ view, now, settings }: RuleInput, source: JobSource): boolean {
  const removedAt = (source && historyOf(view, source)?.removedAt) ?? -Infinity;
  return now - removedAt < Math.min(LIMITS.removedJobsMillis, settings.jobsKeptMillis);
}

function ageRule(input: RuleInput, source: JobSource, millis: number): RetentionRule {
  const { view, now, settings } = input;
  const schedule = scheduleOf(input, source);
  const before = now - millis;
  const isOfLastRuns = lastRunsTest(view, settings.keepsLastRuns ? schedule : undefined);
  // With `keep`, the newest files stay whatever the cluster's period is.
  const isNewest = schedule && hasKeep(schedule) ? newestMemberTest(view, schedule) : () => false;
  return {
    before,
    hasExpired: (job) =>
      finishTime(job) < before &&
      !isOfLastRuns(job) &&
      !isNewest(job) &&
      mayExpire(view, job, before),
  };
}

/**
 * A run expires when `count` runs for later times have started after it. The backfill or repair of
 * an old day can therefore be read, though for no longer than the cluster's period.
 */
function countRule(input: RuleInput, schedule: Schedule, count: number): RetentionRule {
  const { view } = input;
  const { byTime } = view.scheduledJobs(schedule);
  const startFor = startOfKeptRuns(view, schedule, count);
  const [atOnce, byAge] = [ageRule(input, schedule, 0), clusterRule(input, schedule)];
  const rules = new Map<UnixMillis, RetentionRule>();
  const ruleAt = (at: UnixMillis): RetentionRule => {
    const [firstKept] = byTime.get(startFor(at)) ?? [];
    const keptOrder = firstKept === undefined ? Infinity : view.orderOf(firstKept);
    const newest = [...(byTime.get(at) ?? [])].at(-1);
    const rule = newest === undefined || view.orderOf(newest) < keptOrder ? atOnce : byAge;
    rules.set(at, rule);
    return rule;
  };
  // Elements can be left of a run whose array has been deleted.
  const [oldest] = view.finishedJobs.of(schedule);
  const hasSurplus =
    byTime.size > count || (oldest !== undefined && timeOf(oldest) < startFor(timeOf(oldest)));
  return {
    before: hasSurplus ? atOnce.before : -Infinity,
    hasExpired(job) {
      const at = timeOf(job);
      return at < startFor(at) && (rules.get(at) ?? ruleAt(at)).hasExpired(job);
    },
  };
}

const timeOf = ({ scheduled }: Job): UnixMillis => scheduled?.at ?? (0 as UnixMillis);
