import type { Leadership } from "../../leader/leadership.ts";
import { MEMORY_BUDGET_LEVEL } from "../../model/feature-level.ts";
import { LIMITS } from "../../model/limits.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import {
  BUDGET_SHARES,
  excessBytes,
  isConfirmed,
  memoryBudget,
} from "../../state/memory/memory-budget.ts";
import { RUN_RECORD_BYTES } from "../../state/store/record-costs.ts";
import { needsMaintenance } from "../state/runs/maintain-runs.ts";

const POLL_MILLIS = 10_000;
/** Between two entries, so that a follower need not apply several in one turn. */
const PAUSE_MILLIS = 20;

/** Builds the run records after an upgrade, and deletes expired ones, one entry at a time. */
export function maintainRunRecords(leadership: Leadership): void {
  const { replica } = leadership.options;
  const check = (): void => {
    const removedMax = fittingHistories(replica.view);
    if (!needsMaintenance(replica.view, replica.time(), removedMax)) {
      leadership.poll(POLL_MILLIS, check);
      return;
    }
    leadership.propose({ kind: "maintain-runs", removedMax }, ({ ok }) => {
      leadership.after(ok ? PAUSE_MILLIS : POLL_MILLIS, check);
    });
  };
  leadership.poll(POLL_MILLIS, check);
}

/** How many histories of removed schedules may stay. Undefined unless the memory budget limits them. */
function fittingHistories(view: ClusterView): number | undefined {
  const budget = view.featureLevel < MEMORY_BUDGET_LEVEL ? null : memoryBudget(view);
  if (budget === null || excessBytes(view, budget) <= 0 || !isConfirmed(view, budget))
    return undefined;
  // With its cursors, a history can be ten times as large as its records.
  if (view.storedBytes > BUDGET_SHARES.outgrown * budget.bytes) return 0;
  return Math.floor(
    (BUDGET_SHARES.removedSchedules * budget.bytes) / (LIMITS.runRecords * RUN_RECORD_BYTES),
  );
}
