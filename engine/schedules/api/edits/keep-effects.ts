import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { keptPatterns } from "../../../model/files/outputs.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { LIMITS } from "../../../model/limits.ts";
import { longestKeepMillis } from "../../../model/node/server-settings.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { RetentionInput } from "../../../state/jobs/retention.ts";
import { retentionSettings } from "../../../state/jobs/retention.ts";
import { summarize } from "../../../state/log-command.ts";
import type { SeriesName } from "../../../state/store/series-index.ts";
import { hasKeep, unfinishedTimes } from "../../state/retention/last-runs.ts";
import { newestMembers } from "../../state/retention/newest-members.ts";
import { keptTest, retentionRule } from "../../state/retention/retention-rule.ts";
import type { Schedule } from "../../state/schedule.ts";
import { scheduledSpecs } from "../../state/start-run.ts";
import { type Edit, effectOn } from "./run-effect.ts";

const LISTED_MAX = 100;
const WITHOUT_KEEP =
  "will no longer have keep; jobs and output older than the cluster's period can be deleted within";

/** What retention does differently with the new definition. It asks the rule that deletes. */
export function keepEffects(edit: Edit): RunEffect[] {
  const { view, now, before, after } = edit;
  const ended =
    after.jobs === before.jobs
      ? new Set<never>()
      : patternsOf(before).difference(patternsOf(after));
  const isSame = after.keepRuns === before.keepRuns && after.keepMillis === before.keepMillis;
  if (isSame && ended.size === 0) return [];
  const input = retentionInput(view, now);
  const edited = { ...input, edited: after };
  const staying = hasKeep(after) || input.settings.keepsLastRuns ? endedSeries(edit, ended) : [];
  if (hasKeep(after)) {
    const [old, wanted] = [retentionRule(input, before), retentionRule(edited, before)];
    const isLost = (job: Job): boolean => wanted.hasExpired(job) && !old.hasExpired(job);
    const predicate = "will be beyond keep; jobs and output can be deleted within minutes";
    return [...expiring(edit, isLost, predicate), ...staying];
  }
  const [wasKept, isKept] = [keptTest(input, before), keptTest(edited, before)];
  const isLost = (job: Job): boolean => wasKept(job) && !isKept(job);
  return [...expiring(edit, isLost, `${WITHOUT_KEEP} minutes`), ...staying];
}

export function keepEffectsOfRemoval(view: ClusterView, before: Schedule): RunEffect[] {
  if (!hasKeep(before)) return [];
  const wasKept = keptTest(retentionInput(view, view.appliedAt), before);
  const predicate = `${WITHOUT_KEEP} a day, unless the schedule is applied again`;
  return expiring({ view, before }, wasKept, predicate);
}

/** Each server publishes its `keep-jobs`, and the longest applies. */
function retentionInput(view: ClusterView, now: UnixMillis): RetentionInput {
  const millis = longestKeepMillis(view.commonNodes.values()) || LIMITS.jobsKeptMillis;
  return { view, now, settings: retentionSettings(millis) };
}

function expiring(
  { view, before: of }: Pick<Edit, "view" | "before">,
  isLost: (job: Job) => boolean,
  predicate: string,
): RunEffect[] {
  const unfinished = unfinishedTimes(view, of);
  const times = [...view.scheduledJobs(of).byTime]
    .filter(([at]) => !unfinished.has(at))
    .filter(([, ids]) => [...ids].flatMap((id) => view.jobs.get(id) ?? []).some(isLost))
    .map(([at]) => at)
    .sort((a, b) => a - b);
  const runs = { of, instants: times.slice(0, LISTED_MAX), count: times.length };
  return effectOn(runs, "expiring", predicate);
}

/** No newer file will displace those of a step or pattern that the schedule no longer has. */
function endedSeries({ view, after: of }: Edit, ended: ReadonlySet<string>): RunEffect[] {
  const members = [...newestMembers(view, of, of.keepRuns)].flatMap(([at, series]) =>
    series.map(nameOf).flatMap((name) => (ended.has(name) ? { at, name } : [])),
  );
  const times = [...new Set(members.map(({ at }) => at))].sort((a, b) => a - b);
  const names = summarize([...new Set(members.map(({ name }) => name))], cleanLine);
  return effectOn(
    { of, instants: times.slice(0, LISTED_MAX), count: times.length },
    "kept",
    `will stay until you use nl rm, because no later run replaces the files of ${names}`,
  );
}

const patternsOf = ({ jobs }: Schedule): ReadonlySet<string> =>
  new Set(
    scheduledSpecs(jobs).flatMap(({ spec }) =>
      keptPatterns(spec).map((pattern) => nameOf({ step: spec.name, pattern })),
    ),
  );

const nameOf = ({ step, pattern }: Pick<SeriesName, "step" | "pattern">): string =>
  `${step} (${pattern})`;
