import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import type { Remark } from "../../model/run-remarks.ts";
import { valueId, valueText } from "./carried-value.ts";
import { canStoreResult } from "./carry.ts";
import { followsFoundWork, isEmptyPoll, type Steps } from "./flow-work.ts";
import { runAt } from "./read-runs.ts";
import { historyKey, historyOf } from "./run-history.ts";
import { type HistoryKey, SCHEDULED_RUN, type ScheduledRun } from "./scheduled-run.ts";

type Work = {
  readonly carrier: Job | undefined;
  readonly steps: Steps;
  readonly polls: Steps;
  readonly partial: Remark | undefined;
};

/** The first and the last of the runs whose range the cursor has not passed. Undefined if it is not held. */
export function heldCursor(
  view: ClusterView,
  key: HistoryKey,
): { readonly oldest: ScheduledRun; readonly newest: ScheduledRun } | undefined {
  const { holding, succeeded } = view.index(SCHEDULED_RUN).of(key);
  const last = holding.fromEnd(0);
  if (last === undefined || last < (succeeded.fromEnd(0) ?? 0)) return undefined;
  const first = holding.after((historyOf(view, key)?.carried?.at ?? 0) - 1);
  const [oldest, newest] = [first && runAt(view, key, first), runAt(view, key, last)];
  return oldest && newest && canStoreResult(view, newest) ? { oldest, newest } : undefined;
}

/** Whether the run has found work beyond the cursor, and could have stored its result. */
export function wouldMoveCursor(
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
