import { type Remark, remark } from "../../../model/notes/run-remarks.ts";
import type { Applying } from "../../applying.ts";
import type { ClusterView } from "../../cluster-state.ts";
import { flowById } from "../../flows/flow.ts";
import { flowOutcome, type StepOutcome } from "../../lineage/flow-outcome.ts";
import { finishCarrying } from "../../runs/carry.ts";
import { pollsOf } from "../../runs/empty-flow.ts";
import {
  emptyAfterWork,
  firstUnblocked,
  firstWithOlderInput,
  leftOutSteps,
  partialInput,
  regularSteps,
} from "../../runs/flow-work.ts";
import { wouldMoveCursor } from "../../runs/held-cursor.ts";
import { changedStep } from "../../runs/own-definition.ts";
import {
  emptyRepetitions,
  listOf,
  restored,
  retriedReruns,
  startRemarks,
  storedRemarks,
  withRemarks,
} from "../../runs/run-notes.ts";
import { isCarrier, type RunResult } from "../../runs/run-result.ts";
import { EARLIER_SUCCESS, type ScheduledRun } from "../../runs/scheduled-run.ts";
import { fileRemarks, possibleOmissions, withPassedFiles } from "./file-remarks.ts";
import { hasSpec } from "./has-spec.ts";
import { mayBelongToRun, withRepeatedFiles } from "./repeated-files.ts";

type Steps = readonly StepOutcome[];

/** As `concludeWork`, but files are remarks, and those of a failed attempt hold the cursor (ADR-0119). */
export function concludeWorkBefore12(
  applying: Applying,
  run: ScheduledRun,
  result: RunResult,
): ScheduledRun {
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
  const resumed = files.filter((one) => run.carry !== undefined && one.kind === "resumed-files");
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

function obstaclesOf(view: ClusterView, run: ScheduledRun, steps: Steps): readonly Remark[] {
  const leftOut = leftOutSteps(steps);
  if (run.carry === undefined) {
    const unblocked = firstUnblocked(steps);
    return [...leftOut, ...listOf(unblocked && remark("still-skipped", unblocked.name))];
  }
  const changed = changedStep(view, run, hasSpec);
  const behind = firstOutOfDate(steps) ?? firstWithOlderInput(steps);
  return [
    ...leftOut,
    ...(changed === undefined ? [] : [remark("changed-step", changed)]),
    ...(behind === undefined ? [] : [remark("out-of-date", behind.name)]),
  ];
}

/** A skipped step counts too: with the newer work before it, it might have run. */
function firstOutOfDate(steps: Steps): StepOutcome | undefined {
  const regular = new Set(regularSteps(steps));
  return steps.find(
    (step) => step.outOfDate.length > 0 && (step.status === "completed" || regular.has(step)),
  );
}
