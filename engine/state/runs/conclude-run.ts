import type { JobId } from "../../model/ids.ts";
import { newestWithin } from "../../model/limits.ts";
import {
  isAboutKilled,
  isAboutResumed,
  type Remark,
  remark,
} from "../../model/notes/run-remarks.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { flowById } from "../flows/flow.ts";
import { specOf } from "../jobs/spec-of.ts";
import { flowOutcome, type StepOutcome } from "../lineage/flow-outcome.ts";
import { isVisibleFrom } from "../lineage/latest-runs.ts";
import { valueId, valueText } from "./carried-value.ts";
import { canStoreResult, finishCarrying } from "./carry.ts";
import { receivedRemarks, storedRemarks } from "./cursor-remarks.ts";
import { pollsOf } from "./empty-flow.ts";
import { fileRemarks, possibleOmissions, withPassedFiles } from "./file-remarks.ts";
import {
  emptyAfterWork,
  firstOutOfDate,
  firstUnblocked,
  firstWithOlderInput,
  followsFoundWork,
  isEmptyPoll,
  leftOutSteps,
  partialInput,
} from "./flow-work.ts";
import { changedStep } from "./own-definition.ts";
import { mayBelongToRun, withRepeatedFiles } from "./repeated-files.ts";
import { attemptFacts } from "./run-attempts.ts";
import { historyKey, historyOf } from "./run-history.ts";
import { isCarrier, type RunResult } from "./run-result.ts";
import { EARLIER_SUCCESS, type ScheduledRun } from "./scheduled-run.ts";

/**
 * Decides what a run's result means for its cursor and its record (ADR-0119).
 *
 * - The cursor advances only with a success that has no obstacle: it left out no step, has none that is
 *   out of date, kept no file of a failed attempt, and ran the schedule's own definition.
 * - Every obstacle is a remark. If the cursor would have moved without it, the cursor is held.
 * - A remark never changes the state of a run, or its dependents.
 * - A killed background process is a remark with any result, and never an obstacle.
 * - A rerun that had nothing to do restores the success that it replaced.
 *
 * Example: `extract` returns 20 after receiving 10, `fetch` has no items, and so `load` is skipped. The
 * run is a success with the remark `empty-array`. Its cursor is held, so the next run receives 10 again.
 */

/** These limit the size of a record. The first remarks are the most important ones. */
const [REMARKS_MAX, NAMES_MAX] = [8, 16];

const PERSISTENT_KINDS: readonly Remark["kind"][] = [
  "earlier-need",
  "partial-rerun",
  "retried-rerun",
];

type Steps = readonly StepOutcome[];

/** `run` has the result already. Stores the cursor if it may, and returns the record. */
export function concludeRun(
  applying: Applying,
  run: ScheduledRun,
  result: RunResult,
): ScheduledRun {
  const { retries, killed } = attemptFacts(applying.state, result);
  const concluded = concludeWork(applying, { ...run, retries: retries || undefined }, result);
  if (killed === undefined) return concluded;
  // The first remark is the reason for held work, and a backfill needs the last one.
  const others = (concluded.remarks ?? []).filter((one) => !isAboutKilled(one));
  const kept = others.length < REMARKS_MAX ? others : others.toSpliced(-2, 1);
  return withRemarks(concluded, [...kept, killed]);
}

function concludeWork(applying: Applying, run: ScheduledRun, result: RunResult): ScheduledRun {
  const { state } = applying;
  const received = startRemarks(state, run);
  if (run.state !== "completed") return withRemarks({ ...run, isCursorHeld: undefined }, received);
  const flow = flowById(state, run.flowId);
  const steps = flow === undefined ? [] : flowOutcome(state, flow).steps;
  const polls = flow === undefined ? [] : pollsOf(state, flow, steps);
  const partial = partialInput(steps, polls);
  const success = state.records(EARLIER_SUCCESS).get(run.id);
  if (run.isEmpty && success !== undefined) {
    const partly = listOf(partial).map(({ step }) => remark("partial-rerun", step, run.flowId));
    return restored(success, run, [...partly, ...retriedReruns(state, steps)]);
  }
  const afterWork = emptyAfterWork(steps, run.isEmpty === true);
  const possible = possibleOmissions(state, result);
  const found = [...fileRemarks(state, result), ...possible];
  const repetition = { run, jobs: result.jobs };
  const files = withRepeatedFiles(state, repetition, found);
  const ofOtherTimes = possible.filter((one) => !mayBelongToRun(state, repetition, one));
  const resumed = files.filter((one) => run.carry !== undefined && isAboutResumed(one));
  const obstacles = run.isEmpty
    ? listOf(partial ?? afterWork)
    : [...obstaclesOf(state, run, steps), ...resumed];
  const isClear = obstacles.length === 0;
  const carried = isClear ? finishCarrying(applying, run, result) : run;
  const carrier = result.carrier ?? steps.map(({ settled }) => settled.full.job).find(isCarrier);
  const isCursorHeld = !isClear && wouldMoveCursor(state, run, { carrier, steps, polls, partial });
  return withRemarks({ ...carried, isCursorHeld: isCursorHeld || undefined }, [
    ...(isClear ? listOf(afterWork) : obstacles),
    ...emptyRepetitions(state, run, steps),
    ...retriedReruns(
      state,
      steps.filter(({ status }) => status === "completed"),
    ),
    ...storedRemarks(state, carried, { carrier, steps }),
    // Files of other times are reported only if one of the two checks has replaced their remark.
    ...withPassedFiles(state, carried, files).filter((one) => !ofOtherTimes.includes(one)),
    ...received,
  ]);
}

export function withRemarks(run: ScheduledRun, all: readonly Remark[]): ScheduledRun {
  const remarks = all
    .filter((one, index) => index === all.findIndex((other) => isSameRemark(one, other)))
    .slice(0, REMARKS_MAX)
    .map((one) => ({ ...one, others: one.others.slice(0, NAMES_MAX) }));
  return { ...run, remarks: remarks.length === 0 ? undefined : remarks };
}

const isSameRemark = (a: Remark, b: Remark): boolean =>
  a.kind === b.kind && a.step === b.step && a.cause === b.cause;

/** What was known when the run started, and what a rerun has consumed, stay true whatever its result. */
const startRemarks = (view: ClusterView, run: ScheduledRun): readonly Remark[] => [
  ...receivedRemarks(view, run),
  ...(run.remarks ?? []).filter(({ kind }) => PERSISTENT_KINDS.includes(kind)),
];

function restored(
  success: ScheduledRun,
  empty: ScheduledRun,
  consumed: readonly Remark[],
): ScheduledRun {
  const { runId, state, missed, rerunId = runId } = empty;
  const others = [...(empty.replaced ?? []), { runId, state }].filter(
    (one) => one.runId !== success.runId,
  );
  const replaced = others.length === 0 ? undefined : newestWithin("replacedRuns", others);
  const remarks = [
    ...(success.remarks ?? []).filter(({ kind }) => kind !== "empty-rerun"),
    ...consumed,
  ];
  // A backfill finds its run by this remark, so it must not be cut off.
  const rerun = { ...remark("empty-rerun", "", rerunId), others: [runId, empty.flowId] };
  return withRemarks({ ...success, missed, replaced }, [
    ...remarks.slice(0, REMARKS_MAX - 1),
    rerun,
  ]);
}

function obstaclesOf(view: ClusterView, run: ScheduledRun, steps: Steps): readonly Remark[] {
  const leftOut = leftOutSteps(steps);
  if (run.carry === undefined) {
    const unblocked = firstUnblocked(steps);
    return [...leftOut, ...listOf(unblocked && remark("still-skipped", unblocked.name))];
  }
  const changed = changedStep(view, run);
  const behind = firstOutOfDate(steps) ?? firstWithOlderInput(steps);
  return [
    ...leftOut,
    ...(changed === undefined ? [] : [remark("changed-step", changed)]),
    ...(behind === undefined ? [] : [remark("out-of-date", behind.name)]),
  ];
}

type Work = {
  readonly carrier: Job | undefined;
  readonly steps: Steps;
  readonly polls: Steps;
  readonly partial: Remark | undefined;
};

/** Whether the run has found work beyond the cursor, and could have stored its result. */
function wouldMoveCursor(
  view: ClusterView,
  run: ScheduledRun,
  { carrier, steps, polls, partial }: Work,
): boolean {
  if (!canStoreResult(view, run)) return false;
  const present = valueText(view, historyOf(view, historyKey(run))?.carried?.valueId);
  if (carrier !== undefined) return valueText(view, valueId(carrier)) !== present;
  const hasFoundNothing = steps
    .filter((step) => isEmptyPoll(step) && !followsFoundWork(step, steps, polls))
    .some(({ settled: { job } }) => job && specOf(job.spec).carry);
  return !hasFoundNothing && (!run.isEmpty || partial !== undefined);
}

/** The polls that had nothing to do when they were repeated, after a failure or after a success. */
function emptyRepetitions(view: ClusterView, run: ScheduledRun, steps: Steps): readonly Remark[] {
  const failure = steps.some(isEmptyPoll) ? earlierFailure(view, run, steps) : undefined;
  return steps.flatMap((step) => {
    const { name, own, settled } = step;
    if (isEmptyPoll(step)) {
      const failed = wasRetried(view, settled.full.id) ? settled.full.id : failure;
      return failed === undefined ? [] : remark("empty-retry", name, failed);
    }
    const last = own.lineage.runs.findLast((one) => isVisibleFrom(own, one));
    return last?.isEmpty ? remark("empty-rerun", name, last.id) : [];
  });
}

/** Such a rerun replaces no success, so nothing else would show its first attempt. */
const retriedReruns = (view: ClusterView, steps: Steps): readonly Remark[] =>
  steps.flatMap(({ name, own }) => {
    const last = own.lineage.runs.findLast((one) => isVisibleFrom(own, one));
    return last?.isEmpty && wasRetried(view, last.id) ? remark("retried-rerun", name, last.id) : [];
  });

/** A job of this time that failed, and whose step has not completed since. */
function earlierFailure(view: ClusterView, run: ScheduledRun, steps: Steps): JobId | undefined {
  const done = steps.filter(({ status }) => status === "completed");
  const repaired = new Set(done.flatMap(({ own }) => own.lineage.runs.map(({ id }) => id)));
  const ids = view.scheduledJobs(historyKey(run)).byTime.get(run.at) ?? [];
  return [...ids].find((id) => {
    const job = view.jobs.get(id);
    return job?.state === "failed" && !specOf(job.spec).allowFailure && !repaired.has(id);
  });
}

/** A lost attempt may have run without reporting its start. */
const wasRetried = (view: ClusterView, id: JobId): boolean =>
  view
    .attemptsOf(id)
    .slice(0, -1)
    .some(({ state }) => state !== "declined");

const listOf = (one: Remark | undefined): readonly Remark[] => (one === undefined ? [] : [one]);
