import { localDate } from "../../lib/local-time.ts";
import { KEEP_ALERT_LEVEL } from "../../model/feature-level.ts";
import type { KeepNote } from "../../state/alerts/keep-alert.ts";
import type { Job } from "../../state/cluster-state.ts";
import { summarize } from "../../state/log-command.ts";
import { sourceName, sourceOf } from "../../state/schedules/job-source.ts";
import { keptTest, type RetentionInput } from "./retention-rule.ts";

/** The dates of the runs of these jobs. Apply cannot name them, because it has no time zones. */
export function runDates(jobs: readonly Job[]): string {
  const links = new Map(
    jobs.flatMap(({ scheduled }) => (scheduled ? [[scheduled.at, scheduled]] : [])),
  );
  const dates = links.values().map(({ at, timezone }) => localDate(at, timezone));
  return summarize([...new Set(dates)].sort(), String);
}

/** For the schedules that lose kept runs when these jobs are deleted at the limit on jobs. */
export function notesOnEviction(input: RetentionInput, jobs: readonly Job[]): readonly KeepNote[] {
  if (input.view.featureLevel < KEEP_ALERT_LEVEL) return [];
  const bySource = Map.groupBy(jobs, (job) => sourceName(sourceOf(job)));
  return [...bySource.values()].flatMap((own) => {
    const source = own[0] === undefined ? null : sourceOf(own[0]);
    const kept = own.filter(keptTest(input, source));
    if (source === null || kept.length === 0) return [];
    const detail =
      `keep was not met: the cluster reached its limit on jobs and deleted those of ${runDates(kept)}; ` +
      "lower keep or keep-jobs";
    return { schedule: source.id, detail, lostIds: kept.map(({ id }) => id) };
  });
}
