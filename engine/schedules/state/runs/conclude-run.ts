import { OWN_WORK_LEVEL } from "../../../model/feature-level.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { flowOutcome } from "../../../state/lineage/flow-outcome.ts";
import { type Remark, remark } from "../../model/run-remarks.ts";
import { leftoverRemarks } from "../deprecated/leftover-remarks.ts";
import { finishCarrying } from "./carry.ts";
import { pollsOf } from "./empty-flow.ts";
import {
  emptyAfterWork,
  firstOutOfDate,
  firstUnblocked,
  firstWithOlderInput,
  leftOutSteps,
  partialInput,
  type Steps,
} from "./flow-work.ts";
import { wouldMoveCursor } from "./held-cursor.ts";
import { changedSteps } from "./own-definition.ts";
import { attemptFacts } from "./run-attempts.ts";
import {
  emptyRepetitions,
  listOf,
  restored,
  retriedReruns,
  startRemarks,
  storedRemarks,
  withKilled,
  withRemarks,
} from "./run-notes.ts";
import { isCarrier, type RunResult } from "./run-result.ts";
import { EARLIER_SUCCESS, type ScheduledRun } from "./scheduled-run.ts";

/**
 * Decides whether a run that has completed is held (ADR-0131).
 *
 * - It is held if a step is out of date or, with `carry`, was left out. At level 14, also if it was rerun as other work.
 * - The first such obstacle is its reason. Every other remark is a note, which changes no outcome.
 * - A rerun that had nothing to do restores the success that it replaced.
 *
 * Example: `extract` returns 20 after receiving 10, `fetch` has no items, and so `load` is skipped. The
 * run is held for the reason `empty-array`, and the next run receives 10 again.
 */

/** `run` has the result already. Stores the cursor if it may, and returns the record. */
export function concludeRun(
  applying: Applying,
  run: ScheduledRun,
  result: RunResult,
): ScheduledRun {
  const { retries, killed } = attemptFacts(applying.state, result);
  const concluded = concludeWork(applying, { ...run, retries: retries || undefined }, result);
  return killed === undefined ? concluded : withKilled(concluded, killed);
}

function concludeWork(applying: Applying, ended: ScheduledRun, result: RunResult): ScheduledRun {
  const { state } = applying;
  const run = { ...ended, heldBy: undefined, isCursorHeld: undefined };
  const received = startRemarks(state, run);
  if (run.state !== "completed") return withRemarks(run, received);
  const flow = flowById(state, run.flowId);
  const steps = flow === undefined ? [] : flowOutcome(state, flow).steps;
  const polls = flow === undefined ? [] : pollsOf(state, flow, steps);
  const partial = partialInput(steps, polls);
  const success = state.records(EARLIER_SUCCESS).get(run.id);
  if (run.isEmpty && success !== undefined) {
    const partly = listOf(partial).map(({ step }) => remark("partial-rerun", step, run.flowId));
    return restored(success, run, [...partly, ...retriedReruns(state, steps)]);
  }
  const { obstacles, notes } = run.isEmpty
    ? { obstacles: listOf(partial ?? emptyAfterWork(steps, true)), notes: [] }
    : undoneWork(state, run, steps);
  const [heldBy] = obstacles;
  const carried = heldBy ? run : finishCarrying(applying, run, result);
  const carrier = result.carrier ?? steps.map(({ settled }) => settled.full.job).find(isCarrier);
  const isCursorHeld = heldBy && wouldMoveCursor(state, run, { carrier, steps, polls, partial });
  const completed = steps.filter(({ status }) => status === "completed");
  return withRemarks({ ...carried, heldBy, isCursorHeld: isCursorHeld || undefined }, [
    ...obstacles,
    ...notes,
    ...leftoverRemarks(state, result),
    ...emptyRepetitions(state, run, steps),
    ...retriedReruns(state, completed),
    ...storedRemarks(state, carried, { carrier, steps }),
    ...received,
  ]);
}

/** Without `carry`, a step that was left out holds nothing: the steps before it would repeat their rows. */
function undoneWork(
  view: ClusterView,
  run: ScheduledRun,
  steps: Steps,
): Readonly<Record<"obstacles" | "notes", readonly Remark[]>> {
  const leftOut = leftOutSteps(steps);
  const obstacles = [...(run.carry ? leftOut : []), ...rerunObstacles(view, run, steps)];
  const isClear = obstacles.length + leftOut.length === 0;
  return { obstacles, notes: isClear ? listOf(emptyAfterWork(steps, false)) : leftOut };
}

function rerunObstacles(view: ClusterView, run: ScheduledRun, steps: Steps): readonly Remark[] {
  const [changed] = view.featureLevel < OWN_WORK_LEVEL ? changedSteps(view, run) : [];
  // Without a cursor, no later run does the work of a step that stays skipped.
  const unblocked = run.carry ? undefined : firstUnblocked(steps);
  const stays = run.carry ? "" : "NL_PREVIOUS_AT";
  const behind = unblocked ?? firstOutOfDate(steps) ?? firstWithOlderInput(steps);
  return [
    ...(changed === undefined ? [] : [remark("changed-step", changed, stays)]),
    ...listOf(behind && remark(unblocked ? "still-skipped" : "out-of-date", behind.name, stays)),
  ];
}
