import { keepsFiles } from "../../model/files/outputs.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { skipsEarlierFiles } from "../../state/deprecated/skips-earlier-files.ts";
import { canStoreResult } from "../../state/runs/carry.ts";
import { runForJob } from "../../state/runs/read-runs.ts";
import { historyKey, historyOf } from "../../state/runs/run-history.ts";
import { type Choice, chooseSteps, type StepSelection, type WantedStep } from "./choose-steps.ts";

/**
 * Like `chooseSteps`. If a later run has moved the cursor, `--failed` also repeats the steps whose
 * stored files it would use, as running the whole script again would.
 *
 * For example, Monday's `extract` stores an order as open, and `load` fails. Tuesday's run loads it as
 * paid. A repair of Monday's `load` alone would make it open again, and no later run would correct that.
 */
export function chooseRepair(
  view: ClusterView,
  steps: readonly WantedStep[],
  selection: StepSelection,
): ReadonlyMap<string, Choice> {
  let chosen = chooseSteps(steps, selection);
  if (!selection.onlyFailed || selection.onlyStep !== "" || !isOvertaken(view, steps))
    return chosen;
  const stale = new Set<string>();
  const findStale = (): readonly string[] =>
    usedSteps(steps, chosen)
      .filter((step) => mayRepeat(view, step))
      .map(({ name }) => name);
  // The other dependents of a repeated step run too, and may use further files.
  for (let found = findStale(); found.length > 0; found = findStale()) {
    for (const name of found) stale.add(name);
    chosen = chooseSteps(steps, selection, stale);
  }
  return chosen;
}

/** Whether the run has not stored its cursor, and a later one has. */
function isOvertaken(view: ClusterView, steps: readonly WantedStep[]): boolean {
  const job = steps.find(({ earlier }) => earlier?.job)?.earlier?.job;
  const run = job && runForJob(view, job);
  if (!run?.carry || run.storedId !== undefined) return false;
  // A backfill of a time that the cursor had passed stores none, but its files age too.
  const movedIndex = historyOf(view, historyKey(run))?.carried?.startedIndex ?? 0;
  return movedIndex > run.carry.startedIndex || (run.carry.mayStore && !canStoreResult(view, run));
}

/** The stored files may be the only copy. The step with `carry` can always read its rows again. */
function mayRepeat(view: ClusterView, { definition, earlier }: WantedStep): boolean {
  if (definition?.once && !definition.carry) return false;
  return earlier?.job === undefined || !skipsEarlierFiles(view, earlier.job);
}

/** The steps that do not run, but whose files a chosen one receives. */
function usedSteps(
  steps: readonly WantedStep[],
  chosen: ReadonlyMap<string, Choice>,
): readonly WantedStep[] {
  const receivers = steps.filter(({ name, spec }) => chosen.has(name) && !spec.isFinally);
  const needed = new Set(receivers.flatMap(({ spec }) => spec.after.map(({ job }) => job)));
  return steps
    .filter(
      ({ name, earlier }) =>
        needed.has(name) && !chosen.has(name) && earlier?.status === "completed",
    )
    .filter(({ definition }) => definition !== null && keepsFiles(definition));
}
