import { isStepFinished, isUnsuccessful, type Step, stepDependencies } from "./flow-progress.ts";

/** Steps in topological order, with `isStopped` and `isNotNeeded` for each. */
export type Outcomes = {
  readonly steps: readonly Step[];
  readonly stopped: readonly boolean[];
  readonly notNeeded: readonly boolean[];
};

/** Callers check each step or dependency of a flow in turn. */
const known = new WeakMap<readonly Step[], Outcomes>();

export function stepOutcomes(steps: readonly Step[]): Outcomes {
  return known.getOrInsertComputed(steps, () => {
    const outcomes = { steps, stopped: [] as boolean[], notNeeded: [] as boolean[] };
    for (const step of steps) {
      outcomes.stopped.push(isStopped(step, outcomes));
      outcomes.notNeeded.push(isNotNeeded(step, outcomes));
    }
    return outcomes;
  });
}

/** They must equal what `stepOutcomes` would compute. */
export function rememberOutcomes(outcomes: Outcomes): void {
  known.set(outcomes.steps, outcomes);
}

/** Whether the step and everything upstream of it have finished. */
export const isStopped = (step: Step, outcomes: Outcomes): boolean =>
  isStepFinished(step) && isUpstreamStopped(step, outcomes);

export const isUpstreamStopped = (step: Step, { stopped }: Outcomes): boolean =>
  stepDependencies(step).every((position) => stopped[position]);

/** Also true if only allowed failures held the step back: it is the branch of a false condition. */
export function isNotNeeded(step: Step, outcomes: Outcomes): boolean {
  if (step.status !== "upstream-failed") return step.status === "skipped";
  const isAllowed = (position: number): boolean => {
    const { status, allowFailure } = outcomes.steps[position] as Step;
    return status === "failed" ? allowFailure : outcomes.notNeeded[position] === true;
  };
  const failed = failedDependencies(step, outcomes);
  return failed.length > 0 && failed.every(isAllowed);
}

/** The positions of the dependencies whose failure keeps a step from running. */
export const failedDependencies = (
  { after }: Step,
  { steps, notNeeded }: Outcomes,
): readonly number[] =>
  [...after.success, ...after.not_failed.filter((position) => !notNeeded[position])].filter(
    (position) => isUnsuccessful(steps[position] as Step),
  );
