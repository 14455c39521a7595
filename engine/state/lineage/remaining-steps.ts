import { isStepFinished, isUnsuccessful, type Step } from "../flows/flow-progress.ts";
import { followedSteps } from "./flow-outcome.ts";

type Known = Step & { readonly name: string; readonly outOfDate: readonly string[] };

export type RemainingSteps = { readonly steps: string[]; readonly outOfDate: string[] };

/** What `--failed` would still run once the steps in `rerun` have run again and completed. */
export function remainingSteps(
  steps: readonly Known[],
  rerun: ReadonlySet<string>,
): RemainingSteps {
  const remaining = new Set<Known>();
  for (const step of steps) {
    const before = followedSteps(step, steps).map((position) => steps[position] as Known);
    const isOpen =
      isUnsuccessful(step) ||
      step.outOfDate.length > 0 ||
      before.some(({ name }) => rerun.has(name));
    const remains = rerun.has(step.name) ? false : isStepFinished(step) && isOpen;
    if (remains || before.some((one) => remaining.has(one))) remaining.add(step);
  }
  const hasCompleted = ({ name, status }: Known) => status === "completed" || rerun.has(name);
  const names = (some: readonly Known[]): string[] => some.map(({ name }) => name);
  return { steps: names([...remaining]), outOfDate: names([...remaining].filter(hasCompleted)) };
}
