import { err } from "../../lib/result.ts";
import { failWith } from "../../model/error-code.ts";
import { MEMORY_BUDGET_LEVEL } from "../../model/feature-level.ts";
import { memoryBudget } from "../../state/memory/memory-budget.ts";
import { needsLevel } from "../access/errors.ts";
import type { Handler } from "../operations/handler.ts";
import { proposeOne } from "../pipeline/propose.ts";

export const confirmBudget: Handler<"confirmBudget"> = async (context, caller) => {
  const { view } = context.replica;
  const subject = "confirming the memory budget";
  const tooOld = needsLevel(view, subject, { level: MEMORY_BUDGET_LEVEL });
  if (tooOld !== null) return err(tooOld);
  const budget = memoryBudget(view);
  if (budget === null) {
    return failWith("wrong_state", "no server has reported its memory yet", "try again");
  }
  const body = { kind: "confirm-budget", bytes: budget.bytes } as const;
  return proposeOne(context, caller, { body, subject });
};
