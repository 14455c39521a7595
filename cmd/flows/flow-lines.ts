import type { FlowInfo, FlowStep } from "../../engine/client/client.ts";
import { cleanLine } from "../../engine/lib/clean-text.ts";
import { flowCounts, stepRows, stepTexts } from "../../engine/ui/view/flow-steps.ts";

/** `nightly 01j9xk5a2b3c: running, 3 completed, 1 running`. */
export const flowLine = (flow: FlowInfo): string =>
  `${cleanLine(flow.name)} ${flow.id}: ${flow.state}, ${flowCounts(flow)}`;

/** One line per job, with each job below its dependencies. */
export const flowLines = (steps: readonly FlowStep[], now: number): readonly string[] =>
  stepTexts(stepRows(steps, now));
