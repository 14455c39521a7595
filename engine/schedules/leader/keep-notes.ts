import { localDate } from "../../lib/time/local-time.ts";
import type { KeepNote } from "../../state/blobs/keep-note.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { sourceName, sourceOf } from "../../state/jobs/job-source.ts";
import type { RetentionInput } from "../../state/jobs/retention.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { summarize } from "../../state/log-command.ts";
import { hasKeep, keepingSchedule } from "../state/retention/last-runs.ts";
import { hasNewestFiles } from "../state/retention/newest-members.ts";
import { keptTest } from "../state/retention/retention-rule.ts";

/** The dates of the runs of these jobs. Apply cannot name them, because it has no time zones. */
export function runDates(jobs: readonly Job[]): string {
  const links = new Map(
    jobs.flatMap(({ scheduled }) => (scheduled ? [[scheduled.at, scheduled]] : [])),
  );
  const dates = links.values().map(({ at, timezone }) => localDate(at, timezone));
  return summarize([...new Set(dates)].sort(), String);
}

/** Names the newest files of series among those of one schedule's jobs. Their loss is always reported. */
export function newestFiles(view: ClusterView, jobs: readonly Job[]) {
  const schedule = jobs[0] && keepingSchedule(view, sourceOf(jobs[0]));
  const lost = schedule ? jobs.filter((job) => hasNewestFiles(view, schedule, job)) : [];
  if (schedule === undefined || lost.length === 0) return { clause: "" };
  const steps = [...Map.groupBy(lost, ({ spec }) => specOf(spec).name)];
  const names = summarize(steps, ([step, own]) => `${step} (${runDates(own)})`);
  return {
    clause: `, with the newest files of ${names}`,
    ...(hasKeep(schedule) && { isUrgent: true }),
  };
}

/** For the schedules that lose kept runs when these jobs are deleted at the limit on jobs. */
export function notesOnEviction(input: RetentionInput, jobs: readonly Job[]): readonly KeepNote[] {
  const bySource = Map.groupBy(jobs, (job) => sourceName(sourceOf(job)));
  return [...bySource.values()].flatMap((own) => {
    const source = own[0] === undefined ? null : sourceOf(own[0]);
    const kept = own.filter(keptTest(input, source));
    if (source === null || kept.length === 0) return [];
    const { clause, ...urgency } = newestFiles(input.view, kept);
    const detail =
      `keep was not met: the cluster reached its limit on jobs and deleted those of ${runDates(kept)}${clause}; ` +
      "lower keep or keep-jobs";
    return { schedule: source.id, detail, lostIds: kept.map(({ id }) => id), ...urgency };
  });
}
