import { EARLY_RUNS_LEVEL } from "../../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { StartingRun } from "../../../state/jobs/schedule-link.ts";
import { numberIn } from "../../../state/jobs/spec-wire-fields.ts";
import type { Schedule } from "../schedule.ts";
import { type BackfillCursor, backfillCursor } from "./backfill-cursor.ts";
import { CARRIED_VALUE, releaseValues, valueId, valueText } from "./carried-value.ts";
import { previousTime, runAt, runForJob, runsBefore } from "./read-runs.ts";
import { historyKey, historyOf, RUN_HISTORY, type RunHistory } from "./run-history.ts";
import type { RunResult } from "./run-result.ts";
import { endValueId, isEarly, isSuccess } from "./run-state.ts";
import type { HistoryKey, ScheduledRun } from "./scheduled-run.ts";

/**
 * What one run of a schedule passes to the next. A stored value is the result of a successful run
 * that began from an earlier stored value, so a range may be processed twice but is never skipped.
 */

export type Start = {
  readonly definition: Schedule;
  readonly link: StartingRun;
  /** The record of this time from before the jobs were submitted. */
  readonly earlier: ScheduledRun | undefined;
  /** The value of `--previous-result`; empty to unset it. */
  readonly previousResult?: string | undefined;
};

export const carries = ({ jobs }: Pick<Schedule, "jobs">): boolean =>
  jobs.some(({ spec }) => numberIn(spec, "carry") > 0);

/** What a starting run receives, as fields of its record. Stores the value that its user has set. */
export function startCarrying(applying: Applying, start: Start): Partial<ScheduledRun> {
  const { state, index } = applying;
  const { definition, link, earlier, previousResult } = start;
  const previousAt = startOfRange(state, start);
  if (!carries(definition)) return { previousAt };
  if (link.cause !== "backfill") takeBackEarlyCursor(applying, definition);
  if (previousResult !== undefined) setValue(applying, start, previousResult);
  const cursor: BackfillCursor =
    link.cause === "backfill"
      ? backfillCursor(state, definition, link.at)
      : { kind: "present", valueId: historyOf(state, definition)?.carried?.valueId };
  const mayStore = cursor.kind === "present" && link.hasOwnValues !== true;
  const started = {
    previousAt,
    receivedId: cursor.valueId,
    carry: { startedIndex: index, mayStore },
  };
  return { ...started, resultId: endValueId(earlier) };
}

/**
 * A manual run during a pause has covered the range of the time that catches up after it, which is
 * then empty. A time that has waited for its needs keeps its range, because its input came later.
 */
function startOfRange(view: ClusterView, { definition, link }: Start): UnixMillis | undefined {
  const isCovered = link.cause === "time" && lastAdvanced(view, definition) > link.at;
  return isCovered ? link.at : previousTime(view, definition, link.at);
}

/** A run that wrong clocks have started early could not cover its range. */
function lastAdvanced(view: ClusterView, definition: Schedule): number {
  for (
    let at = previousTime(view, definition, Infinity);
    at;
    at = previousTime(view, definition, at)
  ) {
    const run = runAt(view, definition, at);
    if (run === undefined || !isEarly(definition, run)) return at;
  }
  return 0;
}

/**
 * The result of a run that wrong clocks have started early can name rows that did not exist yet.
 * Call only when the schedule continues from an earlier time: until then, the clocks may be behind.
 */
export function takeBackEarlyCursor(applying: Applying, definition: Schedule): void {
  const { state, index } = applying;
  const carried = historyOf(state, definition)?.carried;
  let first = carried && runAt(state, definition, carried.at);
  if (state.featureLevel < EARLY_RUNS_LEVEL || !first || !isEarly(definition, first)) return;
  if (first.storedId !== carried?.valueId) return;
  for (const run of runsBefore(state, definition, first.at)) {
    if (run.at <= definition.lastAt) break;
    if (isEarly(definition, run) && run.storedId !== undefined) first = run;
  }
  const valueId = first.receivedId ?? `${index}`;
  store(applying, definition, { valueId, at: definition.lastAt, startedIndex: index });
}

/** An unset cursor is an id without a value, so that no run that started earlier can store one. */
function setValue(applying: Applying, { definition, link }: Start, text: string): void {
  const { index } = applying;
  if (text !== "") applying.put(CARRIED_VALUE, { id: `${index}`, jobId: "", text });
  store(applying, definition, { valueId: `${index}`, at: link.at, startedIndex: index });
}

/**
 * Keeps a job's result until its run has finished. If a restore runs the job again, some later steps
 * have only processed its first result, so that one stands.
 */
export function recordResult(applying: Applying, jobId: JobId, text: string): void {
  const { state } = applying;
  const job = state.jobs.get(jobId);
  const carry = job && runForJob(state, job)?.carry;
  if (job?.state !== "completed" || carry === undefined) return;
  const id = valueId(job);
  if (!state.records(CARRIED_VALUE).has(id)) applying.put(CARRIED_VALUE, { id, jobId, text });
}

/** Whether a success of this run would become the value: no run that started later has stored one. */
export const canStoreResult = (view: ClusterView, run: ScheduledRun): boolean =>
  run.carry?.mayStore === true &&
  !isPassedBackfill(view, run) &&
  run.carry.startedIndex >= (historyOf(view, historyKey(run))?.carried?.startedIndex ?? 0);

/** The repair of a later time can move the cursor after a backfill has started. */
const isPassedBackfill = (view: ClusterView, run: ScheduledRun): boolean =>
  run.cause === "backfill" && run.at < (historyOf(view, historyKey(run))?.carried?.at ?? 0);

/** Makes the result of a finished run the schedule's value, if it may. Returns the run's record. */
export function finishCarrying(
  applying: Applying,
  run: ScheduledRun,
  { carrier }: RunResult,
): ScheduledRun {
  const { state } = applying;
  const history = historyOf(state, historyKey(run));
  if (carrier === undefined || !run.carry || !isSuccess(run)) return run;
  const { startedIndex } = run.carry;
  const storedId = valueId(carrier);
  if (carrier.principal !== history?.principal) return run;
  if (!state.records(CARRIED_VALUE).has(storedId)) return run;
  if (!canStoreResult(state, run)) {
    // The backfill of the next time continues from this result.
    const isFirst = endValueId(run) === undefined;
    return isFirst ? { ...run, resultId: storedId } : run;
  }
  store(applying, historyKey(run), { valueId: storedId, at: run.at, startedIndex });
  return { ...run, storedId };
}

/** The value of `NL_PREVIOUS_RESULT` for a job of this run. */
export function receivedValue(view: ClusterView, job: Job, run: ScheduledRun): string | undefined {
  // A new owner may have replaced the job's run.
  const mayReceive =
    run.runId === job.scheduled?.runId ||
    job.principal === historyOf(view, historyKey(run))?.principal;
  return mayReceive ? valueText(view, run.receivedId) : undefined;
}

function store(applying: Applying, key: HistoryKey, carried: RunHistory["carried"]): void {
  const history = historyOf(applying.state, key);
  if (history === undefined) return;
  applying.put(RUN_HISTORY, { ...history, carried });
  releaseValues(applying, key, [history.carried?.valueId]);
}
