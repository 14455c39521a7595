import { formatBytes } from "../../lib/text/format-bytes.ts";
import type { ClusterView } from "../cluster-state.ts";
import {
  BUDGET_SHARES,
  excessBytes,
  isConfirmed,
  type MemoryBudget,
  memoryBudget,
} from "./memory-budget.ts";

export const budgetText = ({ bytes, nodeId, serverBytes }: MemoryBudget): string =>
  `memory budget of ${formatBytes(bytes)} (server ${nodeId} has ${formatBytes(serverBytes)})`;

/** For a rejection. Finished jobs may fill the budget only because they are still too new to delete. */
export function rejectionRemedy(view: ClusterView, budget: MemoryBudget): string {
  const remedy = budgetRemedy(view, budget);
  if (awaitsOperator(view, budget)) return remedy;
  return `try again in a few minutes, when nl has deleted finished jobs; if that is not enough, ${remedy}`;
}

function budgetRemedy(view: ClusterView, budget: MemoryBudget): string {
  const action = awaitsOperator(view, budget)
    ? "run nl cluster confirm-budget to let nl delete finished jobs"
    : "cancel waiting jobs, lower the keep of schedules";
  return `${action}, or give ${budget.nodeId} more memory (nl help limits)`;
}

/** For the status of the cluster. */
export function budgetWarnings(view: ClusterView): readonly string[] {
  const budget = memoryBudget(view);
  if (budget === null || view.storedBytes < BUDGET_SHARES.warning * budget.bytes) return [];
  const percent = Math.floor((100 * view.storedBytes) / budget.bytes);
  const deletion = awaitsOperator(view, budget)
    ? "nothing is deleted for it yet"
    : `finished jobs are deleted early from ${100 * BUDGET_SHARES.deletion}%`;
  return [
    `the cluster uses ${percent}% of its ${budgetText(budget)}: ${deletion}, and submissions are ` +
      `rejected from 100%; ${budgetRemedy(view, budget)}`,
  ];
}

export const awaitsOperator = (view: ClusterView, budget: MemoryBudget): boolean =>
  excessBytes(view, budget) > 0 && !isConfirmed(view, budget);
