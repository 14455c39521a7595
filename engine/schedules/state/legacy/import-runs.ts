import type { JobId } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { SCHEDULE_HEALTH } from "../alerts/schedule-health.ts";
import { isLive } from "../overlap.ts";
import { putRun, trimRuns } from "../runs/put-run.ts";
import { runAt, runsBefore } from "../runs/read-runs.ts";
import {
  historyKey,
  historyOf,
  presentSchedule,
  RUN_HISTORY,
  type RunHistory,
} from "../runs/run-history.ts";
import type { HistoryKey, ScheduledRun } from "../runs/scheduled-run.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { UNSTARTED_RUN } from "./unstarted-run.ts";

/** The records and jobs that one entry reads, so that the upgrade never blocks a server for long. */
const WORK_PER_ENTRY = 1_000;
/** Beginning with a schedule reads the unstarted runs of all. */
const WORK_PER_SCHEDULE = 50;

export const canImport = (view: ClusterView): boolean =>
  view
    .records(RUN_HISTORY)
    .values()
    .some((history) => isReady(view, history));

/** Stores the next records, from the newest of each schedule to its oldest. */
export function importRuns(applying: Applying): void {
  let work = WORK_PER_ENTRY;
  for (const history of applying.state.records(RUN_HISTORY).values()) {
    if (work <= 0) return;
    if (isReady(applying.state, history))
      work = importPart(applying, history, work) - WORK_PER_SCHEDULE;
  }
}

/** Stores what only the schedule's own record knows, before that is removed. */
export function importRecentFirings(applying: Applying, schedule: Schedule): void {
  const runs = schedule.history.flatMap(
    ({ instant }) => runAt(applying.state, schedule, instant) ?? [],
  );
  const { byTime } = applying.state.scheduledJobs(schedule);
  for (const run of runs) {
    const isUnlinked = run.state === "running" && !byTime.has(run.at);
    putRun(applying, isUnlinked ? { ...run, state: "unknown" } : run);
  }
}

const isReady = (view: ClusterView, history: RunHistory): boolean =>
  history.importBefore !== 0 && awaitedByImport(view, history) === undefined;

/** An unfinished job from below level 5, which has no link by which its end could reach a record. */
export function awaitedByImport(view: ClusterView, history: RunHistory): JobId | undefined {
  const firings = presentSchedule(view, historyKey(history))?.history ?? [];
  return firings
    .flatMap(({ jobIds }) => jobIds)
    .find((id) => view.jobs.get(id)?.scheduled === null && isLive(view, id));
}

/** Returns the work that is left for other schedules. */
function importPart(applying: Applying, history: RunHistory, work: number): number {
  const { state } = applying;
  const key = historyKey(history);
  const runs: ScheduledRun[] = [];
  let left = work;
  // All are read first, because each write empties the caches of lineages.
  for (const run of runsBefore(state, key, history.importBefore)) {
    runs.push(run);
    left -= 1 + (state.scheduledJobs(key).byTime.get(run.at)?.size ?? run.jobCount);
    if (left <= 0) break;
  }
  for (const run of runs) putRun(applying, run);
  const importBefore = left > 0 ? 0 : (runs.at(-1)?.at ?? 0);
  applying.put(RUN_HISTORY, { ...(historyOf(state, key) ?? history), importBefore });
  trimRuns(
    applying,
    key,
    runs.map(({ at }) => at),
  );
  if (importBefore === 0) clearSources(applying, key);
  return left;
}

function clearSources(applying: Applying, key: HistoryKey): void {
  const { state } = applying;
  for (const { id, schedule, createdIndex } of state.records(UNSTARTED_RUN).values()) {
    if (schedule === key.id && createdIndex === key.createdIndex)
      applying.remove(UNSTARTED_RUN, id);
  }
  const schedule = presentSchedule(state, key);
  if (schedule === undefined) return;
  applying.put(SCHEDULE, { ...schedule, history: [], withOwnValues: undefined });
  const health = state.records(SCHEDULE_HEALTH).get(key.id);
  if (health !== undefined) applying.put(SCHEDULE_HEALTH, { ...health, succeededFor: undefined });
}
