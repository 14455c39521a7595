import { assert } from "../../../lib/assert.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { isFull } from "../../../model/limits.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { healthOf, SCHEDULE_HEALTH } from "../alerts/schedule-health.ts";
import { SCHEDULE_CHANGE } from "../changes/schedule-change.ts";
import { importRecentFirings } from "../legacy/import-runs.ts";
import type { Schedule } from "../schedule.ts";
import { releaseValues } from "./carried-value.ts";
import { removeRun } from "./put-run.ts";
import { lastCompletion, runsBefore, timeBefore } from "./read-runs.ts";
import { recordDropped } from "./record-firing.ts";
import {
  emptyHistory,
  historyKey,
  historyOf,
  RUN_HISTORY,
  type RunHistory,
} from "./run-history.ts";
import type { HistoryKey } from "./scheduled-run.ts";

/** Call after a schedule was stored. Its history is created, returns, or gets a new owner. */
export function openHistory(applying: Applying, key: HistoryKey): void {
  const { state, principal, at } = applying;
  const history = historyOf(state, key) ?? emptyHistory(key, principal);
  applying.put(RUN_HISTORY, { ...history, principal, removedAt: null });
  if (history.removedAt === null) return;
  const lastSuccessAt = (lastCompletion(state, key)?.finishedAt ?? null) as UnixMillis | null;
  applying.put(SCHEDULE_HEALTH, { ...healthOf(state, key.id, at), lastSuccessAt });
}

/** Call before a schedule is removed. */
export function closeHistory(applying: Applying, schedule: Schedule): void {
  const { state, at: removedAt } = applying;
  importRecentFirings(applying, schedule);
  const times = [...schedule.waiting, ...(schedule.blocked ?? []).map(({ at }) => at)];
  recordDropped(applying, schedule, { times, detail: "the schedule was removed", drop: "waived" });
  const history = historyOf(state, schedule);
  assert(history !== undefined, "every schedule has a history");
  const hasRuns = timeBefore(state, schedule, Number.POSITIVE_INFINITY) !== undefined;
  const hasChanges = state.index(SCHEDULE_CHANGE).of(history.id).length > 0;
  if (hasRuns || hasChanges) applying.put(RUN_HISTORY, { ...history, removedAt });
  else applying.remove(RUN_HISTORY, history.id);
}

/** The histories of removed schedules that are too old or too many, in the order of deletion. */
export function* expiredHistories(
  view: ClusterView,
  now: number,
  removedMax = Infinity,
): Generator<RunHistory> {
  const unused = [...view.records(RUN_HISTORY).values()]
    .filter(({ removedAt, importBefore }) => removedAt !== null && importBefore === 0)
    .filter((one) => view.scheduledJobs(historyKey(one)).byTime.size === 0)
    .sort((a, b) => (b.removedAt ?? 0) - (a.removedAt ?? 0));
  const isOld = ({ removedAt }: RunHistory): boolean =>
    isFull("removedScheduleMillis", now - (removedAt ?? now));
  yield* unused.filter(isOld);
  const recent = unused.filter((one) => !isOld(one));
  const byOwner = [...Map.groupBy(recent, ({ principal }) => principal).values()];
  for (
    let count = recent.length;
    count > removedMax || isFull("removedSchedules", count - 1);
    count--
  ) {
    yield* byOwner.reduce((most, one) => (one.length > most.length ? one : most)).splice(-1);
  }
}

export function deleteHistory(applying: Applying, history: RunHistory): void {
  for (const run of runsBefore(applying.state, historyKey(history))) removeRun(applying, run);
  for (const { id } of applying.state.index(SCHEDULE_CHANGE).of(history.id))
    applying.remove(SCHEDULE_CHANGE, id);
  applying.remove(RUN_HISTORY, history.id);
  releaseValues(applying, historyKey(history), [history.carried?.valueId]);
}
