import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { perState } from "../../../state/per-state.ts";
import { BACKFILL, type Backfill, rerunsSteps } from "../backfill.ts";
import { historyKey, presentSchedule } from "../runs/run-history.ts";
import type { HistoryKey, ScheduledRun } from "../runs/scheduled-run.ts";
import type { StoredRun } from "./stored-runs.ts";

/**
 * Below `RUN_RECORDS_LEVEL`, neither a tombstone nor a flow has a scheduled time. The deleted runs
 * of a backfill show only in the range and the counts of the schedule's latest backfill.
 */

/** Whether the latest backfill may have given another result to a time that has no stored jobs. */
export function mayReplaceFiring(view: ClusterView, run: ScheduledRun): boolean {
  const backfill = backfillOver(view, run);
  if (backfill === undefined || !mayDiffer(backfill, run)) return false;
  return isOwnTime(backfill, run.at) || hasDeletedRuns(view, historyKey(run), backfill);
}

/** The same for `run`, the newest of the `stored` runs of its time. */
export function mayReplaceStored(
  view: ClusterView,
  run: ScheduledRun,
  stored: readonly StoredRun[],
): boolean {
  const backfill = backfillOver(view, run);
  if (backfill === undefined || rerunsSteps(backfill) || !mayDiffer(backfill, run)) return false;
  if (run.cause === "backfill") return isOwnTime(backfill, run.at) && isUncounted(backfill, run);
  return (
    stored.every(({ cause = "backfill" }) => cause !== "backfill") &&
    hasDeletedRuns(view, historyKey(run), backfill)
  );
}

/** The end of the range that the latest backfill has passed, or 0. */
export function backfilledUntil(view: ClusterView, key: HistoryKey): number {
  const backfill = latestBackfill(view, key);
  return backfill === undefined || backfill.nextAt === backfill.from ? 0 : passedUntil(backfill);
}

const latestBackfill = (view: ClusterView, key: HistoryKey): Backfill | undefined =>
  presentSchedule(view, key) && view.records(BACKFILL).get(key.id);

const passedUntil = ({ nextAt, to }: Backfill): number => (nextAt === null ? to : nextAt - 1);

function backfillOver(view: ClusterView, run: ScheduledRun): Backfill | undefined {
  const backfill = latestBackfill(view, historyKey(run));
  if (backfill === undefined || run.cause === "manual" || run.cause === "webhook") return undefined;
  return backfill.from <= run.at && run.at <= passedUntil(backfill) ? backfill : undefined;
}

/** A time of an earlier definition can lie between those of the backfill. */
const isOwnTime = ({ from, to, startsAt }: Backfill, at: UnixMillis): boolean =>
  at === from || at === to || at >= startsAt;

/** Its last runs were never counted. */
const wasInterrupted = ({ state }: Backfill): boolean =>
  state === "cancelled" || state === "stopped";

function mayDiffer(backfill: Backfill, { state }: ScheduledRun): boolean {
  if (state !== "completed") return state !== "running" && state !== "unknown";
  return backfill.rerun && (backfill.failed > 0 || wasInterrupted(backfill));
}

/** Whether the backfill had no run with this result, which is then that of an earlier one. */
function isUncounted(backfill: Backfill, { state, runId, rerunId }: ScheduledRun): boolean {
  if (rerunId !== undefined || wasInterrupted(backfill)) return false;
  if (backfill.running.some((run) => run.runId === runId)) return false;
  return (state === "completed" ? backfill.completed : backfill.failed) === 0;
}

const storedCounts = perState(() => new Map<string, number>());

function hasDeletedRuns(view: ClusterView, key: HistoryKey, backfill: Backfill): boolean {
  const { completed, failed, running } = backfill;
  const stored = storedCounts(view).get(key.id) ?? countStoredRuns(view, key, backfill);
  storedCounts(view).set(key.id, stored);
  const uncounted = backfill.state === "cancelled" && stored === 0 ? 1 : running.length;
  return stored < completed + failed + uncounted;
}

function countStoredRuns(view: ClusterView, key: HistoryKey, backfill: Backfill): number {
  const { times, byTime } = view.scheduledJobs(key);
  let count = 0;
  let at = times.before(passedUntil(backfill) + 1);
  for (; at !== undefined && at >= backfill.from; at = times.before(at)) {
    const ids = [...(byTime.get(at) ?? [])];
    if (ids.some((id) => view.jobs.get(id)?.runCause === "backfill")) count += 1;
  }
  return count;
}
