import { formatBytes } from "../../lib/text/format-bytes.ts";
import { MEMORY_BUDGET_LEVEL } from "../../model/feature-level.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { CONFIRMED, CONFIRMED_BUDGET, confirmedBytes } from "./memory-budget.ts";

type ConfirmBudget = { readonly kind: "confirm-budget"; readonly bytes: number };

export const CONFIRM_BUDGET: LogCommand<ConfirmBudget, "confirmBudget"> = {
  kind: "confirm-budget",
  level: MEMORY_BUDGET_LEVEL,
  describe: ({ bytes }) => `confirm the memory budget of ${formatBytes(bytes)}`,
  apply: applyConfirmBudget,
};

function applyConfirmBudget(applying: Applying, { bytes }: ConfirmBudget): Outcome {
  if (confirmedBytes(applying.state) === bytes) return applying.done(true);
  applying.put(CONFIRMED_BUDGET, { id: CONFIRMED, bytes });
  return applying.done();
}
