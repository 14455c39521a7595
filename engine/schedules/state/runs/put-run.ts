import type { UnixMillis } from "../../../model/ids.ts";
import { isFull, LIMITS } from "../../../model/limits.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { BACKFILL, type Backfill } from "../backfill.ts";
import { dependents } from "../needs-graph.ts";
import type { BlockedRun } from "../schedule.ts";
import { releaseValues } from "./carried-value.ts";
import { heldCursor } from "./held-cursor.ts";
import { firstWithoutNeed } from "./read-runs.ts";
import { historyKey, historyOf, presentSchedule, RUN_HISTORY } from "./run-history.ts";
import { outcomeOf } from "./run-outcome.ts";
import { advances, hasDoneWork, isSuccess, valueIdsOf } from "./run-state.ts";
import {
  compactRun,
  EARLIER_SUCCESS,
  type HistoryKey,
  runRecordId,
  SCHEDULED_RUN,
  type ScheduledRun,
} from "./scheduled-run.ts";

/** Stores a record, and deletes those that the schedule no longer keeps. */
export function putRun(applying: Applying, run: ScheduledRun): void {
  const known = applying.state.records(SCHEDULED_RUN).get(run.id);
  const isReopened = known !== undefined && hasDoneWork(known) && !hasDoneWork(run);
  if (isReopened) applying.put(EARLIER_SUCCESS, known);
  const standing = standingFacts(run, known);
  // The table keeps the string of the first id as its key.
  applying.put(SCHEDULED_RUN, compactRun({ ...run, ...standing, id: known?.id ?? run.id }));
  releaseValues(applying, historyKey(run), valueIdsOf(known));
  if (hasDoneWork(run)) forgetEarlierSuccess(applying, run);
  trimRuns(applying, historyKey(run), [run.at]);
}

/** An outcome stands until a rerun of its time ends, and no rerun takes `NL_PREVIOUS_AT` back. */
function standingFacts(run: ScheduledRun, known: ScheduledRun | undefined): Partial<ScheduledRun> {
  const isOpen = run.state === "running";
  const hadAdvanced = run.hadAdvanced || (known !== undefined && advances(known));
  // A plain success advances by itself.
  const staysAdvanced = !isSuccess(run) || run.heldBy !== undefined;
  return {
    standing: isOpen ? outcomeOf(known) : undefined,
    hadAdvanced: (hadAdvanced && staysAdvanced) || undefined,
  };
}

export function removeRun(applying: Applying, run: ScheduledRun): void {
  applying.remove(SCHEDULED_RUN, run.id);
  releaseValues(applying, historyKey(run), valueIdsOf(run));
  forgetEarlierSuccess(applying, run);
}

function forgetEarlierSuccess(applying: Applying, { id }: ScheduledRun): void {
  const earlier = applying.state.records(EARLIER_SUCCESS).get(id);
  if (earlier === undefined) return;
  applying.remove(EARLIER_SUCCESS, id);
  releaseValues(applying, historyKey(earlier), valueIdsOf(earlier));
}

/**
 * Examines the records that can have lost their reason to stay: the `changed` ones, the one that
 * has just passed the limit, and the held ones. The time does not depend on the number of records.
 */
export function trimRuns(
  applying: Applying,
  key: HistoryKey,
  changed: readonly UnixMillis[],
): void {
  const { state } = applying;
  const { all } = state.index(SCHEDULED_RUN).of(key);
  const history = historyOf(state, key);
  const newestBeyond = isFull("runRecords", all.size - 1) && all.fromEnd(LIMITS.runRecords);
  if (history === undefined || !newestBeyond) return;
  const { byTime } = state.scheduledJobs(key);
  const candidates = [...new Set([...history.held, ...changed, newestBeyond])]
    .filter((at) => at <= newestBeyond && at >= history.importBefore && !byTime.has(at))
    .flatMap((at) => state.records(SCHEDULED_RUN).get(runRecordId(key, at)) ?? []);
  if (candidates.length === 0) return;
  const held: UnixMillis[] = [];
  const timezones = new Set(history.expiredTimezones);
  let { unknownUntil } = history;
  for (const run of candidates) {
    if (isHeld(state, run)) held.push(run.at);
    else {
      removeRun(applying, run);
      timezones.add(run.timezone);
      unknownUntil = Math.max(unknownUntil, run.missed?.until ?? run.at);
    }
  }
  applying.put(RUN_HISTORY, { ...history, held, unknownUntil, expiredTimezones: [...timezones] });
}

function isHeld(view: ClusterView, run: ScheduledRun): boolean {
  const { at, state } = run;
  const { completed, succeeded, followed } = view.index(SCHEDULED_RUN).of(historyKey(run));
  if (state === "waiting" || at === followed.fromEnd(0)) return true;
  if ([completed, succeeded].some((times) => at === times.fromEnd(0))) return true;
  if (startsRange(view, run)) return true;
  const schedule = presentSchedule(view, historyKey(run));
  if (schedule === undefined) return false;
  const { id, waiting, blocked = [] } = schedule;
  const backfill = view.records(BACKFILL).get(id);
  if (backfill !== undefined && willSkip(backfill, run)) return true;
  const uncounted = backfill?.running ?? [];
  if (waiting.includes(at) || [...blocked, ...uncounted].some((one) => one.at === at)) return true;
  const mayFollow = (one: BlockedRun): boolean =>
    at <= one.at && one.needs.some((needed) => needed.schedule === id && (needed.at ?? 0) <= at);
  return dependents(view, schedule).some((dependent) => dependent.blocked?.some(mayFollow));
}

/** Whether `NL_PREVIOUS_AT` or the alert `stuck` counts from this record. */
function startsRange(view: ClusterView, run: ScheduledRun): boolean {
  const key = historyKey(run);
  const previousAt = view.index(SCHEDULED_RUN).of(key).advanced.fromEnd(0);
  return [previousAt, heldCursor(view, key)?.oldest.at, firstWithoutNeed(view, key)?.at].includes(
    run.at,
  );
}

/** Without the record, the backfill would repeat a time that its preview listed as skipped. */
const willSkip = ({ state, rerun, nextAt, to }: Backfill, run: ScheduledRun): boolean =>
  state === "running" &&
  !rerun &&
  hasDoneWork(run) &&
  nextAt !== null &&
  nextAt <= run.at &&
  run.at <= to;
