import { Interrupted } from "../cli/interrupted.ts";
import type { CommandContext } from "../cli/world.ts";
import { REQUESTS_AT_ONCE, type Step } from "./plan.ts";
import { printSteps } from "./print-steps.ts";

/**
 * Takes the steps in order, and neighbours that are independent at once, so that they share a call
 * and a commit. After a failure, it starts no other step, and throws that of the earliest one.
 *
 * It prints only what has happened: the cluster may still reject a step that it accepted in the plan.
 */
export async function takeSteps(steps: readonly Step[], context: CommandContext): Promise<void> {
  const taken: Step[] = [];
  try {
    for (const wave of waves(steps)) {
      if (context.world.interrupted.aborted) throw new Interrupted("apply again to continue");
      const outcomes = await Promise.allSettled(wave.map(take));
      taken.push(...outcomes.flatMap((one) => (one.status === "fulfilled" ? [one.value] : [])));
      const failed = outcomes.find((one) => one.status === "rejected");
      if (failed !== undefined) throw failed.reason;
    }
  } catch (failure) {
    if (taken.length > 0) printSteps(taken, context);
    throw failure;
  }
  printSteps(taken, context);
}

function waves(steps: readonly Step[]): readonly (readonly Step[])[] {
  const all: Step[][] = [];
  for (const step of steps) {
    const last = all.at(-1) ?? [];
    const [first] = last;
    // A removal must not happen unless every change before it has.
    const mayJoin =
      step.isIndependent &&
      first?.isIndependent &&
      (first.change === "removed") === (step.change === "removed");
    if (mayJoin && last.length < REQUESTS_AT_ONCE) last.push(step);
    else all.push([step]);
  }
  return all;
}

async function take(step: Step): Promise<Step> {
  if (step.change !== "same") return { ...step, effects: await step.take() };
  if (step.hasNewOrigin) await step.take();
  return step;
}
