type Step = { readonly isFinally: boolean; readonly job?: { readonly state: string } | undefined };

const UNFINISHED: readonly string[] = ["pending", "assigned", "running"];

export const isUnfinishedStep = ({ job }: Step): boolean => UNFINISHED.includes(job?.state ?? "");

/** In reverse order, or cancelling one job could start its dependents. `finally` steps still run. */
export const stepsToCancel = <S extends Step>(steps: readonly S[]): readonly S[] =>
  steps.filter((step) => isUnfinishedStep(step) && !step.isFinally).toReversed();
